"""Runs each test for as long as the simulator asks for another run, and reports it once."""

from __future__ import annotations

import os
import traceback
from typing import Any, Iterator, cast

import pytest
from _pytest.junitxml import xml_key
from _pytest.runner import runtestprotocol
from _pytest.skipping import evaluate_xfail_marks

from . import callers
from .endpoint import Server, StormError, World, post
from .transport import Transport

MESSAGE_LENGTH_MAX = 2_000
EXIT_CODES = {"holds": 0, "fails": 1, "vacuous": 1, "undecided": 4}


class Runner:
    def __init__(self, world: World, transport: Transport) -> None:
        self.world = world
        self.transport = transport
        self.failure: dict[str, object] | None = None

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_protocol(self, item: pytest.Item, nextitem: pytest.Item | None) -> bool | None:
        if not isinstance(item, pytest.Function) or item.get_closest_marker("storm_skip") or is_expected_to_fail(item):
            return None
        item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
        try:
            reports = self.search(item)
        except StormError as error:
            pytest.exit(f"--storm: {error}", pytest.ExitCode.INTERNAL_ERROR)
        shared = pytest.CallInfo.from_call(
            lambda: item.session._setupstate.teardown_exact(nextitem), "teardown", reraise=KeyboardInterrupt
        )
        if shared.excinfo:
            reports[-1] = item.ihook.pytest_runtest_makereport(item=item, call=shared)
        for report in reports:
            item.ihook.pytest_runtest_logreport(report=report)
        item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)
        return True

    def search(self, item: pytest.Function) -> list[pytest.TestReport]:
        path = os.path.relpath(item.path, item.config.invocation_params.dir)
        command = ["pytest", f"{path}::{item.nodeid.partition('::')[2]}"]
        command += [f"--storm-app={name}" for name in callers.state.applications]
        command += [f"--storm-library={name}" for name in callers.state.libraries]
        runs = []
        answer = self.world.call("search", name=item.nodeid, command=command)
        while answer["again"]:
            runs.append(self.run_once(item))
            answer = self.world.call("next", failure=self.failure)
        reports: list[pytest.TestReport] = runs[answer["shown_run"]]
        if answer["failure"] and not any(report.failed for report in reports):
            reports[-2].outcome = "failed"
            reports[-2].longrepr = answer["failure"]
        return reports

    def run_once(self, item: pytest.Function) -> list[pytest.TestReport]:
        """Returns the reports of the subtests, the setup, the body and the teardown."""
        self.failure = None
        subtests: list[pytest.TestReport] = []
        with pytest.MonkeyPatch.context() as patch:
            # Subtests report at once, and would do so in every run.
            hook = HeldReports(item.ihook, subtests)
            original = item.session.gethookproxy
            patch.setattr(item.session, "gethookproxy", lambda path: hook if path == item.path else original(path))
            # With its parent as the next item, only the test's own fixtures are torn down.
            reports = runtestprotocol(item, log=False, nextitem=cast(pytest.Item, item.parent))
        item._report_sections.clear()
        if isinstance(item.parent, pytest.Class):
            # The next run gets a new instance of the class.
            vars(item).pop("_instance", None)
            item._obj = None
        return subtests + reports

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_runtest_call(self, item: pytest.Item) -> Iterator[None]:
        with callers.body_of_test(item.path):
            yield

    @pytest.hookimpl(hookwrapper=True)
    def pytest_fixture_setup(self, fixturedef: Any) -> Iterator[None]:
        """A shared fixture does not run again, so its writes must stay."""
        before = self.transport.requests
        yield
        if fixturedef.scope != "function" and self.transport.requests != before:
            self.world.call("checkpoint")

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtest_makereport(self, call: pytest.CallInfo[None]) -> Any:
        report = (yield).get_result()
        if report.failed and self.failure is None:
            self.failure = describe(call.excinfo) if call.excinfo else {"message": str(report.longrepr)}


class HeldReports:
    """pytest's hooks, except that reports go to a list."""

    def __init__(self, hooks: object, reports: list[pytest.TestReport]) -> None:
        self.hooks = hooks
        self.reports = reports

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self.reports.append(report)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.hooks, name)


def is_expected_to_fail(item: pytest.Item) -> bool:
    try:
        return not item.config.getoption("runxfail") and evaluate_xfail_marks(item) is not None
    except pytest.fail.Exception:
        # The condition is invalid, which pytest reports in the test's setup.
        return False


def describe(error: pytest.ExceptionInfo[BaseException]) -> dict[str, object]:
    _, frame = callers.attribute(callers.frames_of(traceback.walk_tb(error.tb))[::-1])
    return {
        "message": error.exconly()[:MESSAGE_LENGTH_MAX],
        "location": f"{callers.locate(frame.path, callers.state.root)[0]}:{frame.line}" if frame else "",
        "assertion": error.errisinstance((AssertionError, pytest.fail.Exception)),
    }


class Summary:
    """Prints the findings of all workers."""

    def __init__(self, server: Server) -> None:
        self.server = server
        self.text = ""

    @pytest.hookimpl(tryfirst=True, specname="pytest_sessionfinish")
    def pytest_fail_own_junit(self, session: pytest.Session) -> None:
        """pytest writes its own JUnit report before the simulator ends."""
        junit = session.config.stash.get(xml_key, None)
        if junit is None or session.exitstatus != pytest.ExitCode.OK or session.config.getoption("collectonly"):
            return
        try:
            failure = post(self.server.port, "report", {})["run_failure"]
        except StormError as error:
            failure = str(error)
        if failure:
            junit.pytest_runtest_logreport(
                pytest.TestReport("storm::run", ("", None, ""), {}, "failed", failure, "call")
            )

    @pytest.hookimpl(trylast=True)
    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if session.config.getoption("collectonly"):
            return
        try:
            if session.exitstatus not in (pytest.ExitCode.OK, pytest.ExitCode.NO_TESTS_COLLECTED):
                post(self.server.port, "fail", {})
            report = self.server.finish()
        except StormError as error:
            self.text = str(error)
            session.exitstatus = pytest.ExitCode.INTERNAL_ERROR
            return
        self.text = report["text"]
        if session.exitstatus == pytest.ExitCode.OK:
            session.exitstatus = EXIT_CODES[report["verdict"]]

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        if self.text:
            terminalreporter.section("storm")
            terminalreporter.line(self.text)
