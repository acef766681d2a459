"""Traces, load tests and metrics agree on what a read is, and a log's line is not taken for a key."""

import re

import pytest

from scalemodel import measured
from scalemodel.errors import InputError
from scalemodel.measured.load import MeasuredLoad
from scalemodel.workload import Trace
from scalemodel.workload.operations import REDIS_READS, side_of

# The commands whose first argument is a key, by their flag in the reply of Redis 7.0.15 to COMMAND.
READONLY = """
bitcount bitfield_ro bitpos dump exists expiretime geodist geohash geopos georadius_ro georadiusbymember_ro geosearch
get getbit getrange hexists hget hgetall hkeys hlen hmget hrandfield hscan hstrlen hvals lcs lindex llen lpos lrange
mget pexpiretime pfcount pttl scard sdiff sinter sismember smembers smismember sort_ro srandmember sscan strlen substr
sunion touch ttl type xlen xpending xrange xrevrange zcard zcount zlexcount zmscore zrandmember zrange zrangebylex
zrangebyscore zrank zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore
"""
WRITE = """
append bitfield blmove blpop brpop brpoplpush bzpopmax bzpopmin copy decr decrby del expire expireat geoadd georadius
georadiusbymember geosearchstore getdel getex getset hdel hincrby hincrbyfloat hmset hset hsetnx incr incrby
incrbyfloat linsert lmove lpop lpush lpushx lrem lset ltrim move mset msetnx persist pexpire pexpireat pfadd pfmerge
psetex rename renamenx restore restore-asking rpop rpoplpush rpush rpushx sadd sdiffstore set setbit setex setnx
setrange sinterstore smove sort spop srem sunionstore unlink xack xadd xautoclaim xclaim xdel xsetid xtrim zadd
zdiffstore zincrby zinterstore zpopmax zpopmin zrangestore zrem zremrangebylex zremrangebyrank zremrangebyscore
zunionstore
"""


def saved(folder, name, lines):
    (folder / name).write_text("\n".join(lines) + "\n", encoding="utf-8")
    return folder / name


@pytest.mark.parametrize(("commands", "side"), [(READONLY, "read"), (WRITE, "write")], ids=["readonly", "write"])
def test_every_command_of_redis(commands, side):
    for command in commands.split():
        assert side_of(command) == side_of(command.upper()) == side, command
        assert bool(re.fullmatch(REDIS_READS, command)) == (side == "read"), command


@pytest.mark.parametrize(
    ("side", "labels"),
    [
        ("read", "gets, gat, mg, GetItem, BatchGetItem, GET /update, LRANGE_100, Search and filter, user_lookup"),
        ("write", "cas, prepend, ms, PutItem, TransactWriteItems, findOneAndUpdate, get_or_create, POST /a_ro"),
        ("", "Checkout, Place order, Settings, Type password"),
    ],
)
def test_other_commands_and_labels(side, labels):
    assert [label for label in labels.split(", ") if side_of(label) != side] == []


def test_a_trace_and_a_fit_have_the_same_share_of_reads(tmp_path):
    commands = ["ZREVRANGEBYSCORE", "XREVRANGE", "HGETALL", "LPUSH"] * 30
    lines = [f'{1773478800 + i}.000000 [0 127.0.0.1:50000] "{command}" "k"' for i, command in enumerate(commands)]
    monitor = saved(tmp_path, "monitor.txt", lines)
    table = saved(tmp_path, "table.csv", ["key,op", "a,GetItem", "b,GetItem", "a,Query", "b,PutItem"])
    assert Trace.read(monitor).writes.mean() == Trace.read(table).writes.mean() == 0.25
    assert MeasuredLoad(measured.read(monitor)).read_fraction.value == pytest.approx(0.75)


def test_unknown_labels_leave_the_share_of_reads_open(tmp_path):
    def read_fraction(labels):
        rows = [f"{1773478800 + i},{label},5" for i, label in enumerate(labels * 50)]
        return MeasuredLoad(
            measured.read(saved(tmp_path, "t.csv", ["timestamp,label,latency_ms", *rows]))
        ).read_fraction

    assert read_fraction(["Search", "Checkout", "Place order"]) is None
    assert read_fraction(["Search"] * 9 + ["Checkout"]).low < 0.9


@pytest.mark.parametrize(
    ("line", "column"),
    [("17734788{:02},user:{},8,120,1,get,0", "2"), ("ts=2026-03-14T09:00:{:02}Z op=get key=user:{}", "3")],
)
def test_a_log_needs_its_key_field(tmp_path, line, column):
    path = saved(tmp_path, "requests.txt", [line.format(second, second % 10) for second in range(60)])
    with pytest.raises(ValueError, match=r"is a log, .*--key"):
        Trace.read(path)
    with pytest.raises(InputError, match="no column 'user'"):
        Trace.read(path, key="user")
    assert Trace.read(path, key=column).objects == 10
    assert Trace.read(path, "txt").objects == 60


@pytest.mark.parametrize("key", ["Smith, Ann {}", "report 2026-03-1{}", "bucket:177347880{}", "order 100000000{}"])
def test_a_key_may_have_spaces_commas_and_dates(tmp_path, key):
    assert Trace.read(saved(tmp_path, "keys.txt", [key.format(i % 5) for i in range(60)])).objects == 5
