"""The results of Database.hold and Database.statements."""

from __future__ import annotations

from dataclasses import dataclass
from urllib.parse import parse_qs

from ._server import Server


class Hold:
    """A barrier for one statement."""

    def __init__(self, server: Server, number: str) -> None:
        self._server, self._name = server, f"hold={number}"

    def wait(self, seconds: float = 10) -> None:
        """Return when a statement is held. Raise HelenusError if none has arrived in the given time."""
        self._server.ask("wait", self._name, f"timeout={seconds:f}s")

    def release(self) -> None:
        """Let the statement run. If none has arrived yet, none will be held."""
        self._server.ask("release", self._name)


@dataclass(frozen=True)
class Statement:
    """A statement, a batch or the request for a further page, as a client has sent it.

    Attributes:
        text: The text without bound values, cut after 4 KiB.
        tables: The statement's tables, as keyspace.table.
        level: The consistency level, such as "QUORUM". It is empty if the statement could not be prepared.
        rows_read: The rows that the replicas have read, including those that a filter has rejected.
        rows_returned: The rows that the client has got.
        error: The message of the error, if the statement has failed.
    """

    text: str
    tables: tuple[str, ...]
    level: str
    rows_read: int
    rows_returned: int
    error: str | None


def parse_statement(word: str) -> Statement:
    """Decode one word of the answer to the request "statements"."""
    fields = parse_qs(word, keep_blank_values=True)
    text, level, read, returned, error = (fields[name][0] for name in ("text", "level", "read", "returned", "error"))
    return Statement(text, tuple(fields.get("table", ())), level, int(read), int(returned), error or None)
