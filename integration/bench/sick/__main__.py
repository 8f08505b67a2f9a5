"""Prints the share of a mixed load at QUORUM that fails from second 10 of each fault, and exits with 1 if Helenus misses a goal."""

import argparse
import logging
import shutil
import sys
import tempfile
from pathlib import Path

from . import namespace, report
from .faults import FAULTS
from .measure import STRICT_SECONDS, measure, running
from .servers import NODES, Cassandra, Helenus, cassandra_jars

SERVERS = ("helenus", "cassandra")


def parse_options() -> argparse.Namespace:
    names = [fault.name for fault in FAULTS]
    parser = argparse.ArgumentParser(prog="python -m sick", description=__doc__)
    parser.add_argument("program", type=Path, help="the helenus binary")
    parser.add_argument("--servers", nargs="*", choices=SERVERS, default=SERVERS, help="the servers to run; name none to print the kept results")
    parser.add_argument("--faults", nargs="+", choices=names, default=names, metavar="FAULT", help="some of: " + " ".join(names))
    parser.add_argument("--node", type=int, choices=NODES, default=3, help="the sick node; node 1 leads Helenus's metadata log at first")
    parser.add_argument("--seconds", type=int, default=10, help=f"how long requests are counted; at least {STRICT_SECONDS} where the goal is a fixed share")
    parser.add_argument("--results", type=Path, metavar="FOLDER", help="keeps the results as JSON, and supplies the results that this run does not measure")
    parser.add_argument("--keep", action="store_true", help="keeps the nodes' data and logs, as after an error")
    options = parser.parse_args()
    if options.seconds < 1:
        parser.error("--seconds must be at least 1")
    return options


def main() -> int:
    options = parse_options()
    faults = [fault for fault in FAULTS if fault.name in options.faults]
    if "cassandra" in options.servers:
        cassandra_jars()
    if options.servers:
        namespace.enter()
    logging.getLogger("cassandra").setLevel(logging.CRITICAL)
    results = {server: report.read(options.results / f"{server}.json") if options.results else {} for server in SERVERS}
    for server in options.servers:
        folder = Path(tempfile.mkdtemp(prefix="bench-sick-"))
        print(f"{server}: the nodes' data and logs are in {folder}", file=sys.stderr)
        ring = Helenus(options.program, folder) if server == "helenus" else Cassandra(cassandra_jars(), folder)
        with running(ring):
            for fault in faults:
                result = results[server][fault.name] = measure(ring, options.node, fault, options.seconds)
                print(f"{server}, {fault.name}: {result} {result.failures or ''}", file=sys.stderr)
                if options.results:
                    report.write(options.results / f"{server}.json", results[server])
        if not options.keep:
            shutil.rmtree(folder)
    return int(report.print_table(faults, results["helenus"], results["cassandra"]))


if __name__ == "__main__":
    sys.exit(main())
