"""Takes a ring through the faults, and lets it recover before each one."""

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager

from cassandra import ConsistencyLevel, DriverException
from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile, NoHostAvailable, Session
from cassandra.policies import WhiteListRoundRobinPolicy
from cassandra.query import SimpleStatement

from . import firewall, workload
from .faults import Fault
from .load import Load
from .report import Result
from .servers import NODES, Ring, address

RECOVERY_SECONDS = 180
# The load must run for so long without a failure before a fault begins.
CALM_SECONDS = 3
STRICT_SECONDS = 30


@contextmanager
def connected(nodes: Sequence[int] = NODES, level: str = "QUORUM") -> Iterator[Session]:
    """Opens a session with the driver's default policies for retrying, reconnecting and timing out, and for balancing if it uses all nodes."""
    addresses = [address(n) for n in nodes]
    balancing = {} if nodes == NODES else {"load_balancing_policy": WhiteListRoundRobinPolicy(addresses)}
    profile = ExecutionProfile(consistency_level=ConsistencyLevel.name_to_value[level], **balancing)
    with Cluster(addresses, protocol_version=5, execution_profiles={EXEC_PROFILE_DEFAULT: profile}) as cluster:
        yield cluster.connect(wait_for_all_pools=True)


def wait_until(what: str, holds: Callable[[], bool]) -> None:
    deadline, cause = time.monotonic() + RECOVERY_SECONDS, None
    while time.monotonic() < deadline:
        try:
            if holds():
                return
        except (DriverException, NoHostAvailable) as error:
            cause = error
        time.sleep(1)
    raise RuntimeError(f"waited {RECOVERY_SECONDS} s in vain until {what}") from cause


def all_nodes_serve(*statements: str) -> bool:
    """Runs statements at ALL through each node."""
    with connected() as session:
        hosts = session.cluster.metadata.all_hosts()
        for host in hosts:
            for statement in statements:
                session.execute(SimpleStatement(statement, consistency_level=ConsistencyLevel.ALL), host=host, timeout=1)
        return len(hosts) == len(NODES)


def wait_for_recovery() -> None:
    write = f"UPDATE sick.hot SET v = 0x{'ab' * workload.VALUE_BYTES} WHERE k = 0"
    # The read also repairs the rows that the last fault has left different.
    read = f"SELECT * FROM sick.hot WHERE k IN {tuple(range(workload.HOT_ROWS))}"
    wait_until("each node reaches all others", lambda: all_nodes_serve(write, read))


@contextmanager
def running(ring: Ring) -> Iterator[None]:
    """Starts the ring and fills its tables."""
    firewall.reset()
    with ExitStack() as stack:
        for node in NODES:
            stack.callback(ring.stop, node)
            ring.start(node)
        wait_until("the ring has three nodes", lambda: all_nodes_serve("SELECT key FROM system.local"))
        with connected() as session:
            workload.create_tables(session)
            wait_for_recovery()
            workload.fill_tables(session)
        yield


def measure(ring: Ring, node: int, fault: Fault, seconds: int) -> Result:
    """Counts requests for so many seconds after the fault's grace. The fault lasts until the last of them has ended."""
    wait_for_recovery()
    sickness = fault.prepare(ring, node)
    wait_for_recovery()
    if fault.strict:
        seconds = max(seconds, STRICT_SECONDS)
    nodes, kinds = ((node,), workload.PLAIN_KINDS) if fault.sole_level else (NODES, workload.KINDS)
    # An earlier session might still avoid the node because of the last fault.
    with connected(nodes, fault.sole_level or "QUORUM") as session, closing(Load(session, kinds)) as load:
        wait_until("the driver uses its nodes", lambda: len(session.get_pool_state()) == len(nodes))
        wait_until("no node counts as sick", lambda: not any(ring.remembers_sickness(n) for n in NODES))
        wait_until("no request fails", lambda: load.result(time.monotonic(), time.monotonic() + CALM_SECONDS).failed == 0)
        start = time.monotonic() + fault.grace_seconds
        with sickness:
            return load.result(start, max(start + seconds, time.monotonic()))
