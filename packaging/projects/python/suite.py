"""A suite of 100 tests on 50 tables, which run.sh times. If SUITE_CASSANDRA names a host, the tests truncate that server's tables."""

import os
import statistics
import time
from collections.abc import Callable, Iterator
from typing import Any

import helenus
import pytest
from cassandra.cluster import Cluster, Session

CASSANDRA = os.environ.get("SUITE_CASSANDRA")
TABLES = 50


@pytest.fixture(scope="session")
def helenus_options() -> dict[str, Any]:
    return {"cql": "suite.cql", "keyspace": "shop"}


@pytest.fixture(scope="session")
def session(helenus_shared: helenus.Database) -> Iterator[Session]:
    elsewhere = {"contact_points": [CASSANDRA], "port": 9042} if CASSANDRA else {}
    with Cluster(**{**helenus_shared.cluster_options, **elsewhere}) as cluster:
        yield cluster.connect(helenus_shared.keyspace)


def write_and_read(session: Session, first: int, tables: int) -> None:
    for table in (f"t{(first + i) % TABLES}" for i in range(tables)):
        insert = session.prepare(f"INSERT INTO {table} (owner, id) VALUES (?, ?)")
        for item in range(5):
            session.execute(insert, [first, item])
        assert len(list(session.execute(f"SELECT * FROM {table}"))) == 5


def truncate(session: Session) -> None:
    for table in range(TABLES):
        session.execute(f"TRUNCATE t{table}")


@pytest.mark.parametrize("number", range(100))
def test_items(session: Session, number: int) -> None:
    write_and_read(session, number, 3)
    if CASSANDRA:
        truncate(session)


def test_costs(helenus_shared: helenus.Database, session: Session) -> None:
    def milliseconds(tables: int, clean: Callable[[], None]) -> float:
        helenus_shared.reset()
        write_and_read(session, 0, tables)
        began = time.perf_counter()
        clean()
        return (time.perf_counter() - began) * 1000

    helenus_shared.checkpoint()
    for tables in (3, TABLES):
        rounds = [(milliseconds(tables, helenus_shared.reset), milliseconds(tables, lambda: truncate(session))) for _ in range(21)]
        reset, truncation = map(statistics.median, zip(*rounds))
        print(f"Python, {tables} tables written: reset {reset:.2f} ms, truncation {truncation:.2f} ms, ratio {reset / truncation:.3f}")
