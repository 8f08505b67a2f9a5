"""The fixtures helenus_db and helenus_shared. pytest loads this module through the package's entry point."""

from __future__ import annotations

from collections.abc import Generator, Iterator
from typing import Any

import pytest

from ._database import Database, start


def pytest_configure(config: pytest.Config) -> None:
    """Declare the marker."""
    config.addinivalue_line("markers", "helenus(**options): the arguments of helenus.start for the fixture helenus_db")


@pytest.fixture
def helenus_db(request: pytest.FixtureRequest) -> Iterator[Database]:
    """A new database for this test. The marker helenus gives the options, and the marker nearest to the test wins for each option."""
    options: dict[str, Any] = {}
    for marker in request.node.iter_markers("helenus"):
        if marker.args:
            raise TypeError("the marker helenus takes only keyword arguments, such as nodes=3")
        options = {**marker.kwargs, **options}
    with start(**options) as db:
        # pytest would record the value only after the fixtures that use it, so the report of such a fixture's failure would lack the log.
        request.node.funcargs["helenus_db"] = db
        yield db


@pytest.fixture(scope="session")
def helenus_options() -> dict[str, Any]:
    """The arguments of helenus.start for the fixture helenus_shared. Override this fixture in conftest.py."""
    return {}


@pytest.fixture(scope="session")
def helenus_shared(helenus_options: dict[str, Any]) -> Iterator[Database]:
    """One database for all tests. What a test changes is undone after it, while the work of fixtures with a wider scope stays."""
    with start(**helenus_options) as db:
        yield db


@pytest.fixture(autouse=True)
def _helenus_reset(request: pytest.FixtureRequest) -> Iterator[None]:
    """Reset the shared database after each test that uses it, directly or through another fixture."""
    if "helenus_shared" not in request.fixturenames:
        yield
        return
    if request.node.get_closest_marker("helenus") and "helenus_db" not in request.fixturenames:
        raise TypeError("the marker helenus does not apply to helenus_shared: return the options from the fixture helenus_options")
    db = request.node.funcargs["helenus_shared"] = request.getfixturevalue("helenus_shared")
    request.node.helenus_log_starts = {db: len(db.log())}
    db.checkpoint("pytest")
    yield
    db.reset("pytest")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    """Add the log of each database that a failed test has got from a fixture to the test's report."""
    report = (yield).get_result()
    if report.failed:
        for name, value in (getattr(item, "funcargs", None) or {}).items():
            if isinstance(value, Database):
                begin = getattr(item, "helenus_log_starts", {}).get(value, 0)
                report.sections.append((f"Helenus log of {name}", value.log()[begin:]))
