"""The faults that make a node sick."""

import os
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass
from functools import cache

from .firewall import between, divert, dropping, established, inbound, links, outbound
from .relay import Relay
from .servers import NODES, Ring

Sickness = AbstractContextManager[None]

# Cassandra maps its commit log into memory. So it syncs the log with msync, and no fault here can delay its writes to the log.
SYNCS = "fsync,fdatasync,msync"
FOREVER = 600


@dataclass(frozen=True)
class Fault:
    name: str
    description: str
    # prepare runs before the load starts. The node is sick inside the context that it returns.
    prepare: Callable[[Ring, int], Sickness]
    # Under a strict fault, Helenus has a fixed goal. Under the other faults, it must do as well as Cassandra.
    strict: bool = False
    # The requests of the first seconds do not count, because a server needs time to notice a fault.
    grace_seconds: int = 10
    # Under a mild fault, the client uses only the sick node, and sends plain reads and writes at this level.
    sole_level: str | None = None


def mild(name: str, description: str, prepare: Callable[[Ring, int], Sickness], level: str) -> Fault:
    return Fault(name, f"{description} The client uses only this node, at `{level}`.", prepare, strict=True, grace_seconds=0, sole_level=level)


@contextmanager
def forgotten(ring: Ring, node: int) -> Iterator[None]:
    with dropping(*established(node, ring.pid(node))):
        yield


@cache
def relay_of(ring: Ring, node: int) -> Relay:
    """Diverts the node's links through a relay for the rest of the run. The restart ends the connections that go around the relay."""
    relay = Relay()
    divert(node, relay.port)
    ring.restart(node)
    return relay


@contextmanager
def delayed(pid: int, calls: str, seconds: float) -> Iterator[None]:
    """Delays some system calls of a process."""
    inject = f"inject={calls}:delay_enter={round(seconds * 1e6)}"
    with subprocess.Popen(["strace", "-fqq", "-o", os.devnull, "-p", str(pid), "-e", f"trace={calls}", "-e", inject]) as tracer:
        try:
            yield
            if tracer.poll() is not None:
                raise RuntimeError("strace could not attach to the node, or the node has ended")
        finally:
            tracer.kill()


def slow_disk(calls: str, seconds: float) -> Callable[[Ring, int], Sickness]:
    def prepare(ring: Ring, node: int) -> Sickness:
        if "pread64" in calls:
            ring.empty_cache(node)
        return delayed(ring.pid(node), calls, seconds)

    return prepare


@contextmanager
def paused(pid: int, stopped_seconds: float, running_seconds: float) -> Iterator[None]:
    healed = threading.Event()

    def alternate() -> None:
        while not healed.is_set():
            os.kill(pid, signal.SIGSTOP)
            healed.wait(stopped_seconds)
            os.kill(pid, signal.SIGCONT)
            healed.wait(running_seconds)

    thread = threading.Thread(target=alternate)
    thread.start()
    try:
        yield
    finally:
        healed.set()
        thread.join()


@contextmanager
def restarted(ring: Ring, *nodes: int) -> Iterator[None]:
    for node in nodes:
        ring.restart(node)
        time.sleep(6)
    yield


FAULTS = (
    Fault("none", "All nodes are well.", lambda ring, n: nullcontext()),
    Fault("sync-hangs", "The disk's syncs hang.", slow_disk(SYNCS, FOREVER), strict=True),
    Fault("large-packets", "The node's links drop large packets.", lambda ring, n: dropping(*links(n, "meta length > 1400")), strict=True),
    Fault("no-inbound", "The other nodes' connections to the node are dropped.", lambda ring, n: dropping(inbound(n)), strict=True),
    Fault("frozen", "The process is stopped.", lambda ring, n: paused(ring.pid(n), FOREVER, 0)),
    Fault("stutter", "The process is stopped for 2 s of every 5 s.", lambda ring, n: paused(ring.pid(n), 2, 3)),
    Fault("traced", "strace is attached, as for the disk's faults, but delays nothing.", slow_disk(SYNCS, 1e-6)),
    Fault("sync-slow", "Each sync takes 3 s.", slow_disk(SYNCS, 3)),
    Fault("read-slow", "Each read from the disk takes 1 s.", slow_disk("pread64", 1)),
    Fault("read-hangs", "The disk's reads hang.", slow_disk("pread64", FOREVER)),
    Fault("write-slow", "Each `pwrite` takes 1 s.", slow_disk("pwrite64", 1)),
    Fault("disk-hangs", "The disk's reads, syncs and `pwrite` calls hang.", slow_disk(SYNCS + ",pread64,pwrite64", FOREVER)),
    Fault("lossy", "The node's links lose 20 % of the packets.", lambda ring, n: dropping(*links(n, "numgen random mod 100 < 20"))),
    Fault(
        "deaf",
        "The node receives no TCP packet from other nodes.",
        lambda ring, n: dropping(outbound(n) + " ct direction reply", inbound(n) + " ct direction original"),
    ),
    Fault("no-outbound", "The node's connections to other nodes are dropped.", lambda ring, n: dropping(outbound(n))),
    Fault("one-peer", "The node's link to one other node is cut.", lambda ring, n: dropping(between(n, 2 if n == 1 else 1))),
    Fault("no-tcp", "The node's links drop all TCP packets.", lambda ring, n: dropping(*links(n))),
    Fault("no-udp", "The network drops all UDP packets.", lambda ring, n: dropping("meta l4proto udp")),
    Fault("forgotten", "A firewall forgets the node's open connections.", forgotten),
    Fault("restart", "The node restarts (counted from second 0).", restarted, grace_seconds=0),
    Fault("rolling", "All nodes restart in turn (counted from second 0).", lambda ring, n: restarted(ring, *NODES), grace_seconds=0),
    mild("sync-7s", "Each sync takes 7 s.", slow_disk(SYNCS, 7), "QUORUM"),
    mild("sync-9s", "Each sync takes 9 s.", slow_disk(SYNCS, 9), "ONE"),
    mild("last-node", "The other two nodes fall silent.", lambda ring, n: dropping(*(m for x in NODES if x != n for m in links(x))), "ONE"),
    # These faults come last, because their relay stays.
    mild("link-150ms", "The node's links take 150 ms each way.", lambda ring, n: relay_of(ring, n).delaying(0.15), "QUORUM"),
    Fault("link-slow", "The node's links take 400 ms each way.", lambda ring, n: relay_of(ring, n).delaying(0.4)),
)
