"""The tables and the kinds of request of the mixed load."""

from collections.abc import Callable
from dataclasses import dataclass
from itertools import count
from random import Random

from cassandra.cluster import Session
from cassandra.concurrent import execute_concurrent_with_args

ROWS = 2000
HOT_ROWS = 50
# A value of this size does not fit into one packet.
VALUE_BYTES = 2000

SCHEMA = (
    "KEYSPACE sick WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 3}",
    "TABLE sick.rows (k int PRIMARY KEY, g int, v blob)",
    "INDEX ON sick.rows (g) USING 'sai'",
    "TABLE sick.hot (k int PRIMARY KEY, v blob)",
    "TABLE sick.locks (k int PRIMARY KEY, v int)",
    "TABLE sick.counts (k int PRIMARY KEY, n counter)",
)


@dataclass(frozen=True)
class Kind:
    name: str
    per_second: int
    statement: str
    values: Callable[[Random], list[object]]


fresh_keys = count(10**6)

KINDS = (
    Kind("read", 20, "SELECT * FROM sick.rows WHERE k = ?", lambda r: [r.randrange(ROWS)]),
    Kind("write", 20, "UPDATE sick.hot SET v = ? WHERE k = ?", lambda r: [r.randbytes(VALUE_BYTES), r.randrange(HOT_ROWS)]),
    Kind("reread", 10, "SELECT * FROM sick.hot WHERE k = ?", lambda r: [r.randrange(HOT_ROWS)]),
    Kind("in", 4, "SELECT * FROM sick.rows WHERE k IN ?", lambda r: [r.sample(range(ROWS), 5)]),
    Kind("scan", 4, "SELECT k FROM sick.rows WHERE token(k) > token(?) LIMIT 10", lambda r: [r.randrange(ROWS)]),
    Kind("index", 4, "SELECT k FROM sick.rows WHERE g = ?", lambda r: [r.randrange(ROWS) // 2]),
    Kind("lwt", 6, "INSERT INTO sick.locks (k, v) VALUES (?, 1) IF NOT EXISTS", lambda r: [next(fresh_keys)]),
    Kind("counter", 6, "UPDATE sick.counts SET n = n + 1 WHERE k = ?", lambda r: [r.randrange(ROWS)]),
    Kind(
        "batch",
        6,
        "BEGIN BATCH UPDATE sick.hot SET v = 0x00 WHERE k = ?; UPDATE sick.hot SET v = 0x00 WHERE k = ?; APPLY BATCH",
        lambda r: [next(fresh_keys), next(fresh_keys)],
    ),
)
PLAIN_KINDS = tuple(kind for kind in KINDS if kind.name in ("read", "write", "reread"))


def create_tables(session: Session) -> None:
    for definition in SCHEMA:
        session.execute("CREATE " + definition, timeout=60)


def fill_tables(session: Session) -> None:
    random = Random(1)
    insert = session.prepare("INSERT INTO sick.rows (k, g, v) VALUES (?, ?, ?)")
    execute_concurrent_with_args(session, insert, [(k, k // 2, random.randbytes(2 * VALUE_BYTES)) for k in range(ROWS)], concurrency=8)
