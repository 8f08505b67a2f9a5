"""Reads the head of a queue with the Python driver: head.py HOST LEVEL KEY TIMES. The head of the queue KEY is the entry KEY."""

import sys

from cassandra import ConsistencyLevel
from cassandra.cluster import Cluster
from cassandra.query import SimpleStatement


def main(host: str, level: str, key: str, times: str) -> None:
    with Cluster([host]) as cluster:
        session = cluster.connect()
        head = SimpleStatement(f"SELECT c FROM q.queue WHERE k = {key} LIMIT 1", consistency_level=getattr(ConsistencyLevel, level))
        for _ in range(int(times)):
            found = session.execute(head, timeout=300).one()
            if found is None or found.c != int(key):
                sys.exit(f"the head of the queue {key} is {found}")


if __name__ == "__main__":
    main(*sys.argv[1:])
