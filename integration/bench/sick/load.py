"""Sends requests at a fixed rate, whether or not the earlier ones were answered."""

import threading
import time
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import count
from random import Random

from cassandra.cluster import Session

from .report import Result
from .workload import KINDS, Kind

PER_SECOND = sum(kind.per_second for kind in KINDS)
# The driver gives up after 10 s. A request of which it has said nothing after this time counts as failed.
PATIENCE_SECONDS = 15


@dataclass
class Request:
    kind: str
    due: float
    error: str | None = "no answer"
    ended: threading.Event = field(default_factory=threading.Event)

    def succeed(self, _rows: object) -> None:
        self.error = None
        self.ended.set()

    def fail(self, error: Exception) -> None:
        self.error = type(error).__name__
        self.ended.set()


class Load:
    """A load that runs until it is closed. All times come from time.monotonic."""

    def __init__(self, session: Session, kinds: Sequence[Kind]) -> None:
        self.session = session
        self.kinds = kinds
        self.statements = {kind.name: session.prepare(kind.statement) for kind in kinds}
        self.requests: list[Request] = []
        self.closed = threading.Event()
        self.sender = threading.Thread(target=self.send)
        self.sender.start()

    def close(self) -> None:
        self.closed.set()
        self.sender.join()

    def send(self) -> None:
        random, weights = Random(1), [kind.per_second for kind in self.kinds]
        for due in count(time.monotonic(), 1 / PER_SECOND):
            if self.closed.wait(due - time.monotonic()):
                return
            kind = random.choices(self.kinds, weights)[0]
            request = Request(kind.name, due)
            self.requests.append(request)
            self.session.execute_async(self.statements[kind.name], kind.values(random)).add_callbacks(request.succeed, request.fail)

    def result(self, start: float, end: float) -> Result:
        """Waits for all requests that are due in a span of time, and counts their failures."""
        while not self.requests or self.requests[-1].due < end:
            if time.monotonic() > end + PATIENCE_SECONDS:
                raise RuntimeError("the client cannot send at the load's rate")
            time.sleep(0.1)
        counted = [r for r in self.requests if start <= r.due < end]
        for request in counted:
            request.ended.wait(end + PATIENCE_SECONDS - time.monotonic())
        return Result(len(counted), dict(Counter(f"{r.kind}: {r.error}" for r in counted if r.error)))
