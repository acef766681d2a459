apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: shop}
spec: {replicas: 1}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: api, namespace: shop}
spec: {scaleTargetRef: {kind: Deployment, name: api}, minReplicas: 3, maxReplicas: 9}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker, namespace: shop}
spec: {replicas: 1}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: {name: worker, namespace: shop}
spec:
  scaleTargetRef: {name: worker}
  minReplicaCount: 2
  maxReplicaCount: 6
  triggers: [{type: kafka, metadata: {lagThreshold: "50"}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: ring, namespace: shop}
spec:
  replicas: 5
  template:
    spec:
      containers: [{name: cassandra, resources: {requests: {cpu: 3500m, memory: 16Gi}}}]
  volumeClaimTemplates: [{metadata: {name: data}, spec: {resources: {requests: {storage: 200Gi}}}}]
---
apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata: {name: events, namespace: shop}
spec:
  kafka:
    config: {default.replication.factor: 3, min.insync.replicas: 2, log.retention.hours: 48}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaNodePool
metadata: {name: brokers, namespace: shop, labels: {strimzi.io/cluster: events}}
spec:
  replicas: 3
  roles: [broker, controller]
  resources: {requests: {cpu: "4", memory: 8Gi}}
  storage: {type: jbod, volumes: [{id: 0, size: 250Gi}, {id: 1, size: 250Gi}]}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata: {name: orders, namespace: shop, labels: {strimzi.io/cluster: events}}
spec: {partitions: 12, replicas: 3, config: {retention.ms: 86400000}}
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: ledger, namespace: shop}
spec:
  instances: 3
  resources: {limits: {cpu: "2", memory: 8Gi}}
  storage: {size: 100Gi}
  postgresql: {synchronous: {method: any, number: 1}}
---
apiVersion: k8ssandra.io/v1alpha1
kind: K8ssandraCluster
metadata: {name: profiles, namespace: shop}
spec:
  cassandra:
    resources: {requests: {cpu: "8", memory: 32Gi}}
    storageConfig: {cassandraDataVolumeClaimSpec: {resources: {requests: {storage: 1Ti}}}}
    datacenters: [{metadata: {name: dc1}, size: 6, racks: [{name: a}, {name: b}, {name: c}]}]
---
apiVersion: elasticsearch.k8s.elastic.co/v1
kind: Elasticsearch
metadata: {name: search, namespace: shop}
spec:
  nodeSets:
    - {name: masters, count: 3, config: {node.roles: [master]}}
    - name: data
      count: 4
      config: {node.roles: [data]}
      podTemplate:
        spec:
          containers: [{name: elasticsearch, resources: {requests: {cpu: "4", memory: 16Gi}}}]
      volumeClaimTemplates: [{metadata: {name: elasticsearch-data}, spec: {resources: {requests: {storage: 300Gi}}}}]
