"""Gives the benchmark a network and a process table of its own, so that no firewall rule and no server outlives it."""

import os
import shutil
import subprocess
import sys

OUTER_NETWORK = "BENCH_SICK_OUTER_NETWORK"


def enter() -> None:
    """Runs this program again in new namespaces, and returns only inside them."""
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    if os.getuid() != 0 or not all(shutil.which(tool) for tool in ("unshare", "ip", "ss", "nft", "strace")):
        sys.exit("This benchmark needs Linux, root, unshare, iproute2, nftables and strace.")
    network = os.readlink("/proc/self/ns/net")
    if os.environ.setdefault(OUTER_NETWORK, network) == network:
        # The shell is the first process of the namespace. It collects Cassandra's nodes, whose parents have ended.
        shell = ["bash", "-c", '"$@"; exit', "bash"]
        os.execvp("unshare", ["unshare", "--net", "--pid", "--mount-proc", "--kill-child", *shell, sys.executable, *sys.orig_argv[1:]])
    subprocess.run(["ip", "link", "set", "lo", "up", "mtu", "1500"], check=True)
