"""Keeps the results, compares them with the goals, and prints them."""

import json
from dataclasses import asdict, dataclass
from pathlib import Path

from .faults import Fault

STRICT_SHARE = 0.001
STRICT_REQUESTS = 2000


@dataclass(frozen=True)
class Result:
    sent: int
    # failures counts the failed requests by their kind and the driver's error.
    failures: dict[str, int]

    @property
    def failed(self) -> int:
        return sum(self.failures.values())

    @property
    def share(self) -> float:
        return self.failed / self.sent

    def __str__(self) -> str:
        return f"{100 * self.share:.2f} % ({self.failed:,} of {self.sent:,})"


# Results has the results of one server by the name of the fault.
Results = dict[str, Result]


def read(file: Path) -> Results:
    return {fault: Result(**fields) for fault, fields in json.loads(file.read_text()).items()} if file.exists() else {}


def write(file: Path, results: Results) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(json.dumps(results, default=asdict, indent=1, sort_keys=True) + "\n")


def verdict(fault: Fault, helenus: Result | None, cassandra: Result | None) -> str:
    if helenus and fault.strict and helenus.sent >= STRICT_REQUESTS:
        return "met" if helenus.share <= STRICT_SHARE else "missed"
    if helenus and cassandra and not fault.strict:
        return "met" if helenus.share <= cassandra.share else "missed"
    return "not judged"


def print_table(faults: list[Fault], helenus: Results, cassandra: Results) -> bool:
    """Prints the failed shares in Markdown, and reports whether a goal was missed."""
    print("| Fault | What happens | Helenus fails | Cassandra fails | Goal |\n|---|---|---|---|---|")
    missed = False
    for fault in faults:
        ours, theirs = helenus.get(fault.name), cassandra.get(fault.name)
        goal, outcome = f"{100 * STRICT_SHARE} %" if fault.strict else "no worse", verdict(fault, ours, theirs)
        print(f"| `{fault.name}` | {fault.description} | {ours or 'not run'} | {theirs or 'not run'} | {goal}: {outcome} |")
        missed |= outcome == "missed"
    return missed
