"""Amazon Kinesis Data Streams: managed shards, each with its own throughput limits.

- Shards: the hash of a record's partition key selects a shard.
- Limits per shard: 1 MB/s and 1,000 records/s for writes, and 2 MB/s for reads, shared by all consumer groups. A group
  with enhanced fan-out has its own 2 MB/s and does not count towards that limit.
- Limits per stream: 20 groups with enhanced fan-out
  (https://docs.amazonaws.cn/kinesis/latest/APIReference/API_RegisterStreamConsumer.html).
- Lag: a record waits for the consumer's next poll. The Kinesis Client Library polls once per second by default, and a
  shard allows 5 polls per second (https://docs.aws.amazon.com/streams/latest/dev/kinesis-low-latency.html). Enhanced
  fan-out pushes records in 70 ms on average (https://docs.aws.amazon.com/streams/latest/dev/enhanced-consumers.html).
- Availability: 99.9%, from the Amazon Kinesis SLA of February 2024, which covers Data Streams and Video Streams
  (served at https://aws.amazon.com/pt/kinesis/data-firehose/sla/).
- Growth: one shard at a time.

https://docs.aws.amazon.com/streams/latest/dev/service-sizes-and-limits.html
"""

from collections.abc import Sequence
from dataclasses import dataclass

from ..units import MiB
from .queues import UsedShares, VendorQueue
from .quotas import Quota, QuotaUse

LIMITS_DOCS = "https://docs.aws.amazon.com/streams/latest/dev/service-sizes-and-limits.html"
RECORD_SIZE_DOCS = "https://docs.aws.amazon.com/streams/latest/dev/large-records.html"

MAX_RECORD_SIZE = 10 * MiB
MAX_FAN_OUT_GROUPS = 20

MAX_RECORDS_IN = 1_000
MAX_BYTES_IN = 1e6
MAX_BYTES_OUT = 2e6
MAX_POLLS = 5
"""The limits per shard per second."""

DEFAULT_POLLING_INTERVAL = 1.0
MEAN_PUSH_DELAY = 0.07
"""The seconds between two polls of a consumer, and until enhanced fan-out delivers a record."""


@dataclass(frozen=True, kw_only=True)
class Kinesis(VendorQueue):
    """A stream.

    Attributes
    ----------
    shards : int
    message : float
        Bytes of a record.
    groups : int
        Consumer groups that read every record.
    max_groups : int, optional
        The maximum number of consumer groups: 5 times the polling interval in seconds.
    polling_interval : float, optional
        Seconds between two polls of a shard by a consumer group; 1 by default. 0 means enhanced fan-out.
    max_message : float, optional
        Bytes of the largest record that the stream accepts.

    Examples
    --------
    >>> Kinesis(shards=10, message=2000).through(5_000)
    {'write limit in records/s': 0.5, 'write limit in MB/s': 1.0, 'read limit in MB/s': 0.5}
    """

    system = "kinesis"
    title = "Amazon Kinesis"
    counted = "shards"
    hosted = True
    down = 0.001  # the SLA
    quotas = (
        Quota("max_groups", 5, "A shard allows 5 reads/s: poll less often, or use enhanced fan-out", LIMITS_DOCS, 5),
        Quota("max_message", MiB, "Raise the maximum record size, up to 10 MiB", RECORD_SIZE_DOCS, 10 * MiB),
    )

    shards: int
    message: float = 1000.0
    groups: int = 1
    max_groups: int | None = None
    polling_interval: float | None = None
    max_message: float | None = None

    def amounts(self, in_flight: float) -> dict[str, float]:
        """Return the consumer groups, each of which polls every shard, and the size of a record."""
        return {"max_groups": 0 if self.polling_interval == 0 else self.groups, "max_message": self.message}

    def stated_limit(self, quota: Quota) -> float | None:
        """Return a stated limit. A stated polling interval also limits the groups that may poll a shard."""
        if quota.key != "max_groups":
            return super().stated_limit(quota)
        return self.max_groups or (MAX_POLLS * self.polling_interval if self.polling_interval else None)

    def fixed_limits(self) -> list[QuotaUse]:
        """Return the size of a record, and the groups with enhanced fan-out."""
        return [
            QuotaUse("max_record", self.message, MAX_RECORD_SIZE),
            QuotaUse("max_fan_out", self.groups if self.polling_interval == 0 else 0, MAX_FAN_OUT_GROUPS),
        ]

    @property
    def max_delivery_delay(self) -> float:
        """The polling interval, or twice the mean delay of enhanced fan-out."""
        interval = DEFAULT_POLLING_INTERVAL if self.polling_interval is None else self.polling_interval
        return interval or 2 * MEAN_PUSH_DELAY

    @property
    def partitions(self) -> int:
        """Each shard is read in order by one worker."""
        return self.shards

    def through(self, rate: float, lost: Sequence[str] = ()) -> UsedShares:
        """Return the utilisation of each limit of the shards at a rate of records."""
        rate_per_shard = rate / self.shards
        sharing_groups = 1 if self.polling_interval == 0 else self.groups
        return {
            "write limit in records/s": rate_per_shard / MAX_RECORDS_IN,
            "write limit in MB/s": rate_per_shard * self.message / MAX_BYTES_IN,
            "read limit in MB/s": rate_per_shard * self.message * sharing_groups / MAX_BYTES_OUT,
        }
