"""Drops or diverts packets between the nodes with nftables. The clients' connections are never touched."""

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

from .servers import NODES, address, group


def nft(commands: str) -> None:
    subprocess.run(["nft", "-f", "-"], input=commands, text=True, check=True)


def reset() -> None:
    """Removes all faults, and gives each new connection from node a to node b the mark 0xab."""
    marks = "".join(f"meta skgid {group(a)} ip daddr {address(b)} tcp dport 7000 ct state new ct mark set 0x{a}{b};" for a in NODES for b in NODES)
    nft(f"""add table ip sick
        delete table ip sick
        table ip sick {{
            chain marks {{ type filter hook output priority -150; {marks} }}
            chain relay {{ type nat hook output priority -100; }}
            chain faults {{ type filter hook input priority 0; }}
        }}""")


def outbound(node: int) -> str:
    """Matches the packets, in both directions, of the connections that the node has opened."""
    return f"ct mark & 0xf0 == 0x{node}0"


def inbound(node: int) -> str:
    """Matches the packets, in both directions, of the connections that other nodes have opened to the node."""
    return f"ct mark & 0x0f == {node}"


def links(node: int, condition: str = "") -> list[str]:
    """Matches the packets between the node and all others that meet a condition."""
    return [f"{outbound(node)} {condition}", f"{inbound(node)} {condition}"]


def between(a: int, b: int) -> str:
    return f"ct mark {{0x{a}{b}, 0x{b}{a}}}"


def established(node: int, pid: int) -> list[str]:
    """Matches the packets of the connections that the node has with other nodes at this moment."""
    sockets = [line.split() for line in subprocess.check_output(["ss", "-Htnp", "state", "established", "dport = :7000"], text=True).splitlines()]
    ports = ",".join(s[2].rpartition(":")[2] for s in sockets if address(node) in s[3] or f"pid={pid}," in s[-1])
    return [f"tcp sport {{{ports}}} tcp dport 7000", f"tcp dport {{{ports}}} tcp sport 7000"]


@contextmanager
def dropping(*matches: str) -> Iterator[None]:
    """Drops the packets that match, until the context ends."""
    nft("".join(f"add rule ip sick faults {match} drop\n" for match in matches))
    try:
        yield
    finally:
        nft("flush chain ip sick faults")


def divert(node: int, port: int) -> None:
    """Sends the new connections between the node and all others to a local port."""
    nft("".join(f"add rule ip sick relay {match} tcp dport 7000 redirect to :{port}\n" for match in links(node)))
