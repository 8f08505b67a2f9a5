"""Starts and stops the nodes of both servers, which keep their default settings."""

import os
import re
import subprocess
import time
from abc import ABC, abstractmethod
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path

NODES = (1, 2, 3)
JUDGE = Path(__file__).resolve().parents[2] / "oracle" / "cassandra"


def address(node: int) -> str:
    return f"127.0.43.{node}"


def group(node: int) -> int:
    """Returns the group id of a node's process, by which the firewall knows who has opened a connection."""
    return 60000 + node


class Ring(ABC):
    """Three nodes of one server. Node 1 is the seed."""

    @abstractmethod
    def start(self, node: int) -> None:
        """Starts a node, and returns when it listens for clients."""

    @abstractmethod
    def stop(self, node: int) -> None:
        """Stops a node in an orderly way, if it runs."""

    @abstractmethod
    def pid(self, node: int) -> int:
        """Returns the id of a node's process."""

    @abstractmethod
    def empty_cache(self, node: int) -> None:
        """Makes the node read the table sick.rows from its disk."""

    def remembers_sickness(self, node: int) -> bool:
        """Reports whether a node still takes itself or a peer for sick. That would give it a head start on the next fault."""
        return False

    def restart(self, node: int) -> None:
        self.stop(node)
        self.start(node)


class Helenus(Ring):
    def __init__(self, program: Path, folder: Path) -> None:
        self.program, self.folder = program.resolve(), folder
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def start(self, node: int) -> None:
        data = self.folder / f"helenus{node}"
        ready, log = data.with_suffix(".ready"), data.with_suffix(".log")
        ready.unlink(missing_ok=True)
        command = [str(self.program), "start", "--data-dir", str(data), "--ready-file", str(ready), "--seeds", address(1)]
        for flag in ("--listen-address", "--internode-address", "--admin-address"):
            command += [flag, address(node)]
        # Go reads its processor quota with pread64. That file is not on the disk, but strace would delay the call.
        env = {**os.environ, "HELENUS_MEMORY_LIMIT": "1GiB", "GODEBUG": "updatemaxprocs=0"}
        with log.open("ab") as out:
            self.processes[node] = subprocess.Popen(command, stdout=out, stderr=out, env=env, group=group(node))
        deadline = time.monotonic() + 120
        while not ready.exists():
            if self.processes[node].poll() is not None or time.monotonic() > deadline:
                raise RuntimeError(f"node {node} does not start: see {log}")
            time.sleep(0.05)

    def stop(self, node: int) -> None:
        if process := self.processes.pop(node, None):
            process.terminate()
            process.wait(150)

    def pid(self, node: int) -> int:
        return self.processes[node].pid

    def empty_cache(self, node: int) -> None:
        # The cache holds no page of a file that has just been rewritten.
        for verb in (["flush"], ["upgradesstables", "-a"]):
            subprocess.run([str(self.program), "nodetool", "-h", address(node), *verb, "sick", "rows"], check=True, stdout=subprocess.DEVNULL, timeout=120)

    def remembers_sickness(self, node: int) -> bool:
        with closing(HTTPConnection(address(node), 7199, timeout=60)) as admin:
            admin.request("GET", "/metrics")
            gauges = re.findall(r"^helenus_sick(?:_peers)?\b.* (\S+)$", admin.getresponse().read().decode(), re.MULTILINE)
        if len(gauges) != 2:
            raise RuntimeError(f"node {node} lacks the metrics helenus_sick and helenus_sick_peers")
        return any(float(value) for value in gauges)


def cassandra_jars() -> Path:
    """Returns the folder of Cassandra's jars. The first call fetches them, so it needs the machine's own network."""
    env = {**os.environ, "JUDGE_HOST": address(1)}
    subprocess.run([JUDGE, "java", "--version"], env=env, check=True, stdout=subprocess.DEVNULL)
    return Path(subprocess.check_output([JUDGE, "data"], env=env, text=True).strip()).parents[1] / "lib"


class Cassandra(Ring):
    def __init__(self, jars: Path, folder: Path) -> None:
        self.folder = folder
        (folder / "lib").symlink_to(jars)

    def judge(self, node: int, *arguments: str) -> str:
        env = {**os.environ, "JUDGE_CACHE": str(self.folder), "JUDGE_HOST": address(node), "JUDGE_SEED": address(1), "JUDGE_YAML": "auto_bootstrap: false"}
        # This is Cassandra's default. With the judge's shorter delay, a restarted node gives up before its seed has answered.
        env["JUDGE_FLAGS"] = "-Dcassandra.ring_delay_ms=30000"
        return subprocess.check_output([str(JUDGE), *arguments], env=env, group=group(node), text=True, timeout=180).strip()

    def start(self, node: int) -> None:
        self.judge(node, "start")

    def stop(self, node: int) -> None:
        self.judge(node, "stop")

    def pid(self, node: int) -> int:
        return int(self.judge(node, "pid"))

    def empty_cache(self, node: int) -> None:
        # By default Cassandra has no cache for the rows of its files.
        self.judge(node, "java", "org.apache.cassandra.tools.NodeTool", "-h", "127.0.0.1", "-p", self.judge(node, "jmx"), "flush", "sick", "rows")
