"""Databases and their nodes."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING

from ._server import Server

if TYPE_CHECKING:
    from types import TracebackType

    from typing_extensions import Self


def start(
    *,
    nodes: int = 1,
    settings: Mapping[str, object] | None = None,
    cql: str | os.PathLike[str] | Iterable[str | os.PathLike[str]] = (),
    directory: str | os.PathLike[str] | None = None,
) -> Database:
    """Start a database on free ports, and return when clients can connect. It ends with this process at the latest.

    Args:
        nodes: The number of nodes, from 1 to 9.
        settings: Settings of cassandra.yaml by name. A string is read as YAML.
        cql: One or more CQL files, which a new database runs in the given order.
        directory: The folder for the data. Without a folder, the data stay in memory.

    Raises:
        HelenusError: The database could not start.
    """
    words = [f"nodes={nodes}"]
    for name, value in (settings or {}).items():
        text = value if isinstance(value, str) else json.dumps(value, default=os.fspath, ensure_ascii=False)
        words.append(f"setting={name}={text}")
    words += [f"cql={os.fspath(path)}" for path in ([cql] if isinstance(cql, (str, os.PathLike)) else cql)]
    if directory is not None:
        words.append(f"directory={os.fspath(directory)}")
    server = Server()
    try:
        return Database(server, server.ask("start", *words))
    except BaseException:
        server.end()
        raise


class Database:
    """A running database. A with block stops it, and prints its log to standard error if the block fails.

    Attributes:
        host: The IP address of the first node.
        port: The CQL port of the first node.
        datacenter: The name of the nodes' data center.
        nodes: All nodes.
    """

    def __init__(self, server: Server, started: str) -> None:
        addresses, _, datacenter = started.partition(" ")
        self._server = server
        self.nodes: tuple[Node, ...] = tuple(Node(server, index, address) for index, address in enumerate(addresses.split(",")))
        self.host: str = self.nodes[0].host
        self.port: int = self.nodes[0].port
        self.datacenter: str = datacenter

    def log(self) -> str:
        """Return what the nodes have logged so far. This also works after the database has stopped."""
        return self._server.log()

    def stop(self) -> None:
        """Stop all nodes, and wait until their process has ended. Further calls do nothing."""
        self._server.stop()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None) -> None:
        if error is not None and not isinstance(error, (GeneratorExit, KeyboardInterrupt, SystemExit)):
            print(f"Helenus log:\n{self.log()}", file=sys.stderr)
        self.stop()


class Node:
    """One node of a database. Its host and port stay the same when it is killed and revived."""

    def __init__(self, server: Server, index: int, address: str) -> None:
        host, _, port = address.rpartition(":")
        self._server, self._index = server, str(index)
        self.host: str = host
        self.port: int = int(port)

    def kill(self) -> None:
        """End the node as if its process were killed."""
        self._server.ask("kill", self._index)

    def revive(self) -> None:
        """Start a killed node again with its data, and return when clients can connect."""
        self._server.ask("revive", self._index)

    def cut_off(self) -> None:
        """Block the traffic between the node and the other nodes. Clients still reach the node."""
        self._server.ask("cut-off", self._index)

    def slow(self, seconds: float) -> None:
        """Delay everything that clients and other nodes send to the node."""
        self._server.ask("slow", self._index, f"{seconds:f}s")

    def slow_link(self, seconds: float) -> None:
        """Delay everything that other nodes send to the node."""
        self._server.ask("slow-link", self._index, f"{seconds:f}s")

    def slow_disk(self, seconds: float) -> None:
        """Delay each read, write and sync of the node's files."""
        self._server.ask("slow-disk", self._index, f"{seconds:f}s")

    def heal(self) -> None:
        """Undo cut_off, slow, slow_link and slow_disk."""
        self._server.ask("heal", self._index)
