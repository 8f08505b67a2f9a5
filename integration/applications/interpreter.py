"""Executes the steps of package applications through the Python driver. The argument is the host of a node."""

import functools
import json
import sys
from collections.abc import Callable
from typing import Any, TypedDict

from cassandra import ConsistencyLevel
from cassandra.cluster import Cluster
from cassandra.query import SimpleStatement


class Call(TypedDict):
    text: str
    values: list[int]
    take: str
    pageSize: int
    prepared: bool


Outcome = dict[str, str | list[str]]

session = Cluster([sys.argv[1]]).connect()
prepare = functools.cache(session.prepare)


def take(result: Any, shortcut: str) -> list[str]:
    match shortcut:
        case "applied":
            return [json.dumps(result.was_applied)]
        case "first":
            row = result.one()
            return [] if row is None else [row[0]]
        case "page":
            return [row[0] for row in result.current_rows]
        case "all":
            return [row[0] for row in result]
    return []


def send(call: Call) -> Callable[[], Outcome]:
    """Sends a call, and returns the function that waits for its outcome."""
    try:
        statement = prepare(call["text"]).bind(call["values"]) if call["prepared"] else SimpleStatement(call["text"])
        statement.consistency_level = ConsistencyLevel.QUORUM
        if call["pageSize"]:
            statement.fetch_size = call["pageSize"]
        future = session.execute_async(statement)
    except Exception as error:  # noqa: BLE001 (the driver's errors have no common base)
        failure: Outcome = {"error": repr(error)}
        return lambda: failure

    def wait() -> Outcome:
        try:
            return {"rows": take(future.result(), call["take"])}
        except Exception as error:  # noqa: BLE001 (the driver's errors have no common base)
            return {"error": repr(error)}

    return wait


for line in sys.stdin:
    step = json.loads(line)
    sent = map(send, step["calls"])
    print(json.dumps([wait() for wait in (list(sent) if step["pipelined"] else sent)]), flush=True)
