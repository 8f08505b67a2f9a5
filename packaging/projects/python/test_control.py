"""Tests that share one database and one session, as docs/testing.md shows."""

from collections.abc import Iterator
from datetime import timedelta
from typing import Any

import helenus
import pytest
from cassandra import WriteTimeout
from cassandra.cluster import Cluster, Session

VISIT = "UPDATE visits SET n = n + 1 WHERE id = 1"


@pytest.fixture(scope="session")
def helenus_options() -> dict[str, Any]:
    return {"cql": ["migrations", "INSERT INTO carts (id, owner) VALUES (0, 'ann')"], "keyspace": "shop", "datacenters": {"dc1": 1}}


@pytest.fixture(scope="session")
def session(helenus_shared: helenus.Database) -> Iterator[Session]:
    with Cluster(**helenus_shared.cluster_options, connect_timeout=60, control_connection_timeout=60) as cluster:
        yield cluster.connect(helenus_shared.keyspace)


def test_retried_counter_counts_twice(helenus_shared: helenus.Database, session: Session) -> None:
    helenus_shared.fail("write_timeout", table="visits", applied=True)
    with pytest.raises(WriteTimeout):
        session.execute(VISIT)
    session.execute(VISIT)
    assert session.execute("SELECT n FROM visits").one().n == 2


def test_row_expires_after_a_day(helenus_shared: helenus.Database, session: Session) -> None:
    session.execute("INSERT INTO carts (id) VALUES (1) USING TTL 86400")
    assert session.execute("SELECT * FROM carts WHERE id = 1").one()
    helenus_shared.advance(timedelta(days=1))
    assert not session.execute("SELECT * FROM carts WHERE id = 1").one()


def test_read_overtakes_a_write(helenus_shared: helenus.Database, session: Session) -> None:
    hold = helenus_shared.hold(text="update")
    write = session.execute_async(VISIT)
    hold.wait(60)
    assert not session.execute("SELECT n FROM visits").one()
    hold.release()
    write.result()
    assert session.execute("SELECT n FROM visits").one().n == 1
    assert helenus_shared.statements()[2:] == [helenus.Statement("SELECT n FROM visits", ("shop.visits",), "LOCAL_ONE", 1, 1, None)]


def test_prepared_statement_survives_a_reset(helenus_shared: helenus.Database, session: Session) -> None:
    read = session.prepare("SELECT * FROM carts")
    helenus_shared.checkpoint()
    session.execute("DROP KEYSPACE shop")
    helenus_shared.reset()
    assert list(session.execute(read)) == [(0, "ann")]
