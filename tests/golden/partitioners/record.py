"""Ask the real programs where they put our keys, and write keys.json and a file of answers for each.

    python tests/golden/partitioners/record.py [PROGRAM ...]

It needs java, mvn, go, nginx, haproxy, nutcracker and PostgreSQL's programs on PATH, and the package confluent-kafka.
Run it on Linux. Its servers listen on 127.0.35.x. It does not use scalemodel.
"""

import ctypes
import http.client
import json
import os
import random
import shutil
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
import time
import uuid
from contextlib import ExitStack, chdir, contextmanager, suppress
from itertools import product
from pathlib import Path

import confluent_kafka

HERE = Path(__file__).resolve().parent
COUNTS = [3, 12, 16, 31]
FRONT = ("127.0.35.100", 18035)

KAFKA = "org.apache.kafka:kafka-clients:4.4.0"
SPARK = "org.apache.spark:spark-sql_2.13:4.3.0"
ELASTICSEARCH = "org.elasticsearch:elasticsearch:8.19.0"
NEWEST_ELASTICSEARCH = "org.elasticsearch:elasticsearch:9.6.0"
OPENSEARCH = "org.opensearch:opensearch:3.10.1"
SARAMA = "github.com/IBM/sarama@v1.63.0"


def made_keys():
    """Return texts of every length up to 60 and of up to 1,000 bytes, and integers of every width and both signs."""
    draw = random.Random(0)
    ascii_letters = "abcXYZ019:/_-.{}"
    alphabets = [ascii_letters + "éßж", ascii_letters + "東京€😀𝄞", "éж東€😀"]
    texts = [f"{prefix}{number}" for prefix in ("user:", "tenant-") for number in range(200)]
    texts += [str(uuid.UUID(int=draw.getrandbits(128))) for _ in range(100)]
    texts += ["".join(draw.choices(ascii_letters, k=length)) for length in [*range(1, 61), 255, 256, 1000] * 3]
    texts += ["".join(draw.choices(letters, k=length)) for letters in alphabets for length in [*range(1, 21)] * 7]
    texts += ["".join(draw.choices(letters, k=250)) for letters in alphabets]
    integers = [0, -(2**63), 2**63 - 1, -(2**31), 2**31, 2**32]
    integers += [sign * draw.getrandbits(bits) for bits in range(1, 64) for sign in (1, 1, -1)]
    return {"texts": list(dict.fromkeys(texts)), "integers": list(dict.fromkeys(integers))}


KEYS = made_keys()
KEY_TYPES = list(KEYS)


def run(*command, **options):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, encoding="utf-8", **options).stdout


def version_of(*command):
    return run(*command, stderr=subprocess.STDOUT).splitlines()[0]


def case(version, nodes, key_type, answers, **options):
    """Return one row of a file. `options` are those of `placement.build`."""
    answers = " ".join(map(str, answers))
    return {"version": version, "nodes": nodes, "options": options, "keys": key_type, "answers": answers}


# --- clients and libraries --------------------------------------------------------------------------------------------


def ask(command, counts=COUNTS, key_types=KEY_TYPES):
    """Yield the count, the key type and the partitions for each question to one of the small programs here."""
    questions = list(product(key_types, counts))
    lines = run(*command, *(str(part) for question in questions for part in question)).splitlines()
    for (key_type, count), line in zip(questions, lines, strict=True):
        yield count, key_type, line.split()


def java(source, artifact, *first_jars):
    """Return the command that runs a source file with an artifact and its dependencies."""
    group, name, version = artifact.split(":")
    Path("pom.xml").write_text(
        "<project><modelVersion>4.0.0</modelVersion><groupId>ask</groupId><artifactId>ask</artifactId>"
        f"<version>1</version><dependencies><dependency><groupId>{group}</groupId><artifactId>{name}</artifactId>"
        f"<version>{version}</version></dependency></dependencies></project>",
        encoding="utf-8",
    )
    run("mvn", "-q", "-B", "dependency:copy-dependencies", f"-DoutputDirectory={name}")
    return ["java", "-cp", os.pathsep.join([*first_jars, f"{name}/*"]), str(HERE / source)]


def kafka():
    for answer in ask(java("AskKafka.java", KAFKA), key_types=[*KEY_TYPES, "longs"]):
        yield case(KAFKA, *answer)


def spark():
    for answer in ask(java("AskSpark.java", SPARK)):
        yield case(SPARK, *answer)


def elasticsearch():
    command = java("AskElasticsearch.java", ELASTICSEARCH)
    for answer in ask(command, [*COUNTS, 24, 512, 600]):
        yield case(ELASTICSEARCH, *answer)
    for answer in ask([command[0], "-Dcreated=12", *command[1:]], [4, 24]):
        yield case(ELASTICSEARCH, *answer, routing_shards=768)
    for answer in ask(java("AskOpenSearch.java", OPENSEARCH)):
        yield case(OPENSEARCH, *answer)
    # Its two classes need only Lucene, which version 8 brings along.
    run("mvn", "-q", "-B", "dependency:copy", f"-Dartifact={NEWEST_ELASTICSEARCH}", "-DoutputDirectory=newest")
    for count, *answer in ask(java("AskNewestElasticsearch.java", ELASTICSEARCH, "newest/*")):
        yield case(NEWEST_ELASTICSEARCH, count, *answer, routing_shards=count)


def sarama():
    shutil.copy(HERE / "ask_sarama.go", ".")
    run("go", "mod", "init", "ask")
    run("go", "get", SARAMA)
    for answer in ask(["go", "run", "ask_sarama.go"]):
        yield case(SARAMA, *answer)


def librdkafka():
    (library,) = Path(confluent_kafka.__file__).parents[1].glob("confluent_kafka.libs/librdkafka*")
    partition = ctypes.CDLL(library).rd_kafka_msg_partitioner_consistent_random
    partition.argtypes = [ctypes.c_void_p, ctypes.c_char_p, ctypes.c_size_t, ctypes.c_int32, *[ctypes.c_void_p] * 2]
    for key_type, count in product(KEY_TYPES, COUNTS):
        keys = [str(key).encode() for key in KEYS[key_type]]
        answers = [partition(None, key, len(key), count, None, None) for key in keys]
        yield case(f"librdkafka {confluent_kafka.libversion()[0]}", count, key_type, answers)


# --- servers ----------------------------------------------------------------------------------------------------------


@contextmanager
def serving(*command, **options):
    """Run a server until the block ends, which begins when the server accepts connections."""
    with subprocess.Popen(command, **options) as server:
        try:
            for _ in range(600):
                if server.poll() is not None:
                    raise RuntimeError(f"{command[0]} has ended")
                with socket.socket() as probe:
                    if probe.connect_ex(FRONT) == 0:
                        break
                time.sleep(0.1)
            yield
        finally:
            server.terminate()


def postgresql():
    user = "nobody" if os.geteuid() == 0 else os.geteuid()  # PostgreSQL does not run as root
    shutil.chown(".", user)
    run("initdb", "--no-sync", "--auth=trust", "--encoding=UTF8", "--no-locale", "-U", "postgres", "data", user=user)
    host, port = FRONT
    with serving("postgres", "-D", "data", "-h", host, "-p", str(port), "-k", "", user=user):
        while subprocess.run(
            ["pg_isready", "-q", "-U", "postgres", "-h", host, "-p", str(port)], check=False
        ).returncode:
            time.sleep(0.1)
        for (key_type, column), count in product({"texts": "text", "integers": "bigint"}.items(), COUNTS):
            partitions = [
                f'CREATE TABLE "{index}" PARTITION OF keys FOR VALUES WITH (MODULUS {count}, REMAINDER {index});'
                for index in range(count)
            ]
            script = [
                f"CREATE TABLE keys (line serial, key {column}) PARTITION BY HASH (key);",
                *partitions,
                f"\\copy keys (key) FROM {key_type}.txt",
                "SELECT relname FROM keys JOIN pg_class ON keys.tableoid = pg_class.oid ORDER BY line;",
                "DROP TABLE keys;",
            ]
            answers = run("psql", "-qAtX", "-h", host, "-p", str(port), "postgres", "postgres", input="\n".join(script))
            yield case(version_of("postgres", "--version"), count, key_type, answers.split())


class Backend(socketserver.StreamRequestHandler):
    """Answers each HTTP request, and each GET of Redis's protocol, with the position of its server."""

    def handle(self):
        with suppress(ConnectionResetError):  # HAProxy closes its connections like that
            self.answer()

    def answer(self):
        position = b"%d" % self.server.position
        while first_line := self.rfile.readline():
            if first_line.startswith(b"*"):
                for _ in range(4):
                    self.rfile.readline()
                self.wfile.write(b"$%d\r\n%b\r\n" % (len(position), position))
            else:
                while self.rfile.readline().strip():
                    pass
                self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%b" % (len(position), position))


@contextmanager
def backends(addresses):
    with ExitStack() as stack:
        for position, address in enumerate(addresses):
            host, port = address.split(":")
            kind = socketserver.ThreadingUnixStreamServer if host == "unix" else socketserver.ThreadingTCPServer
            kind.allow_reuse_address = True
            server = stack.enter_context(kind(port if host == "unix" else (host, int(port)), Backend))
            server.position = position
            threading.Thread(target=server.serve_forever, args=[0.01]).start()
            stack.callback(server.shutdown)
        yield
    for path in Path().glob("*.sock"):
        path.unlink()


def pools(port=18036):
    """Yield addresses and weights: three sizes, 12 servers after a join and after a removal, and unequal weights."""
    addresses = [f"127.0.35.{number}:{port}" for number in range(1, 26)]
    for servers in (addresses[:3], addresses[:12], addresses, addresses[:13], addresses[:4] + addresses[5:12]):
        yield servers, [1] * len(servers)
    for weights in ([1, 2, 3, 5, 8], [30, 10, 20, 10], [100, 7, 256, 33, 1, 64], [10, 10, 10]):
        yield addresses[: len(weights)], weights


def http_cases(version, addresses, weights, consistent):
    for key_type in KEY_TYPES:
        connection = http.client.HTTPConnection(*FRONT, timeout=60)
        answers = []
        for key in KEYS[key_type]:
            connection.request("GET", "/", headers={"X-Key": str(key).encode()})
            answers.append(int(connection.getresponse().read()))
        connection.close()
        yield case(version, addresses, key_type, answers, weights=weights, consistent=consistent)


def nginx():
    sockets = ([f"unix:{name}.sock" for name in "abc"], [1, 1, 2])
    for (addresses, weights), consistent in product([*pools(), sockets], (False, True)):
        servers = [f"server {address} weight={weight};" for address, weight in zip(addresses, weights, strict=True)]
        folders = [f"{kind}_temp_path .;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")]
        Path("nginx.conf").write_text(
            f"""
            daemon off; master_process off; pid nginx.pid; events {{}}
            http {{
                access_log off; keepalive_requests 10000; {" ".join(folders)}
                upstream pool {{ hash $http_x_key {"consistent" * consistent}; {" ".join(servers)} }}
                server {{ listen {FRONT[0]}:{FRONT[1]}; location / {{ proxy_pass http://pool; }} }}
            }}
        """,
            encoding="utf-8",
        )
        with backends(addresses), serving("nginx", "-p", ".", "-e", "stderr", "-c", "nginx.conf"):
            yield from http_cases(version_of("nginx", "-v"), addresses, weights, consistent)


def haproxy():
    for (addresses, weights), consistent in product(pools(), (False, True)):
        lines = ["listen pool", "mode http", *(f"timeout {side} 60s" for side in ("connect", "client", "server"))]
        lines += [f"bind {FRONT[0]}:{FRONT[1]}", "balance hdr(X-Key)", "hash-type consistent" * consistent]
        lines += [
            f"server {address} {address} weight {weight}" for address, weight in zip(addresses, weights, strict=True)
        ]
        Path("haproxy.cfg").write_text("\n".join(lines) + "\n", encoding="utf-8")
        with backends(addresses), serving("haproxy", "-f", "haproxy.cfg"):
            yield from http_cases(version_of("haproxy", "-v").partition(" 20")[0], addresses, weights, consistent)


def twemproxy():
    unnamed_pools = [(addresses, weights, None) for addresses, weights in [*pools(), next(pools(port=11211))]]
    named_pool = (*next(pools()), ["cache-a", "cache-b", "cache-c"])
    for addresses, weights, names in [*unnamed_pools, named_pool]:
        servers = zip(addresses, weights, names or [""] * len(addresses), strict=True)
        lines = ["pool:", f"  listen: {FRONT[0]}:{FRONT[1]}", "  redis: true", "  servers:"]
        lines += [f"   - {address}:{weight} {name}".rstrip() for address, weight, name in servers]
        Path("nutcracker.yml").write_text("\n".join(lines) + "\n", encoding="utf-8")
        command = ["nutcracker", "-o", "nutcracker.log", "-c", "nutcracker.yml", "-a", FRONT[0], "-s", "18037"]
        with backends(addresses), serving(*command), socket.create_connection(FRONT, timeout=60) as connection:
            replies = connection.makefile("rb")
            for key_type in KEY_TYPES:
                answers = []
                for key in (str(key).encode() for key in KEYS[key_type]):
                    connection.sendall(b"*2\r\n$3\r\nGET\r\n$%d\r\n%b\r\n" % (len(key), key))
                    replies.readline()
                    answers.append(int(replies.readline()))
                version = version_of("nutcracker", "-V").removeprefix("This is ")
                yield case(version, names or addresses, key_type, answers, weights=weights)


PROGRAMS = [kafka, librdkafka, sarama, elasticsearch, spark, postgresql, nginx, haproxy, twemproxy]


def main():
    (HERE / "keys.json").write_text(json.dumps(KEYS, ensure_ascii=False, indent=0) + "\n", encoding="utf-8")
    for program in PROGRAMS:
        if program.__name__ in sys.argv[1:] or not sys.argv[1:]:
            with tempfile.TemporaryDirectory() as folder, chdir(folder):
                for key_type, keys in (KEYS | {"longs": KEYS["integers"]}).items():
                    Path(f"{key_type}.txt").write_text("\n".join(map(str, keys)), encoding="utf-8")
                lines = [json.dumps(row) + "\n" for row in program()]
            (HERE / f"{program.__name__}.jsonl").write_text("".join(lines), encoding="utf-8")


if __name__ == "__main__":
    main()
