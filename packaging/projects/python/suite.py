"""Times a suite of 20 tests on Helenus and on a real Cassandra, in alternation. The argument is the script that starts Cassandra.

With Helenus, each test starts a database. Cassandra starts only once, and each test creates a keyspace there.
"""

import os
import statistics
import subprocess
import sys
import time

import pytest
from cassandra.cluster import Cluster

CASSANDRA_HOST = "127.0.8.83"
ROUNDS = 3


@pytest.fixture
def address(request: pytest.FixtureRequest) -> tuple[str, int]:
    if os.environ["SUITE_SERVER"] == "cassandra":
        return CASSANDRA_HOST, 9042
    db = request.getfixturevalue("helenus_db")
    return db.host, db.port


@pytest.mark.parametrize("number", range(20))
def test_items(address: tuple[str, int], number: int) -> None:
    with Cluster([address[0]], port=address[1], protocol_version=5) as cluster:
        session = cluster.connect()
        session.execute(f"CREATE KEYSPACE shop{number} WITH replication = {{'class': 'SimpleStrategy', 'replication_factor': 1}}")
        session.set_keyspace(f"shop{number}")
        session.execute("CREATE TABLE items (category text, id int, PRIMARY KEY (category, id))")
        insert = session.prepare("INSERT INTO items (category, id) VALUES ('tools', ?)")
        for item in range(20):
            session.execute(insert, [item])
        assert [row.id for row in session.execute("SELECT id FROM items WHERE category = 'tools'")] == list(range(20))


def timed(*command: str, **variables: str) -> float:
    began = time.perf_counter()
    subprocess.run(command, env={**os.environ, "JUDGE_HOST": CASSANDRA_HOST, "JUDGE_PORT": "9042", **variables}, check=True)
    return time.perf_counter() - began


def one_round(cassandra: str) -> tuple[float, float, float]:
    on_helenus = timed("pytest", "-q", __file__, SUITE_SERVER="helenus")
    try:
        return on_helenus, timed(cassandra, "start"), timed("pytest", "-q", __file__, SUITE_SERVER="cassandra")
    finally:
        timed(cassandra, "clean")


def main(cassandra: str) -> None:
    timed(cassandra, "java", "-version")  # fetches the jars, which must not count as part of a start
    timed(cassandra, "clean")
    helenus, start, tests = (statistics.median(times) for times in zip(*[one_round(cassandra) for _ in range(ROUNDS)]))
    print(f"Helenus {helenus:.1f} s; Cassandra {start:.1f} s to start and {tests:.1f} s for the tests; ratio {helenus / (start + tests):.2f}")


if __name__ == "__main__":
    main(sys.argv[1])
