"""Runs the installed plugin on a copy of `project`. `.ci/night 'dynamodb: plugins'` installs it and runs these."""

import json
import shlex
import shutil
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(Path(__file__).with_name("project"), tmp_path / "project"))


def storm(status, *arguments):
    shutil.rmtree("out", ignore_errors=True)
    assert subprocess.call([sys.executable, "-m", "pytest", "--storm-out=out", *arguments]) == status
    return json.loads(Path("out/findings.json").read_text()) if Path("out/findings.json").exists() else None


def test_each_mistake_is_one_finding_and_wrong_data_comes_first():
    report = storm(1, "test_bugs.py", "--junitxml=own.xml")
    assert [(found["severity"], found["id"]) for found in report["findings"]] == [
        ("wrong_data", "stale-read GetItem app.py get"),
        ("wrong_data", "index-lag Query app.py count_tagged"),
        ("wrong_data", "pagination Query app.py count_tagged"),
        ("wrong_data", "batch-order BatchGetItem app.py get_many"),
        ("wrong_data", "unprocessed BatchWriteItem app.py put_many_resending_once"),
        ("wrong_data", "repeated-write UpdateItem app.py count_view"),
        ("wrong_data", "stale-read GetItem test_bugs.py test_marked_block"),
        ("error", "table-not-ready CreateTable app.py create"),
        ("error", "not-retried PutItem app.py put_without_retry"),
        ("error", "repeated-write PutItem app.py register"),
        ("error", "cancelled TransactWriteItems app.py order"),
        ("error", "expiry GetItem app.py has_expired"),
    ]
    assert report["findings"][10]["kinds"] == ["capacity"]
    assert (report["tried"], report["not_repeatable"]) == (report["possible"], [])
    for path in ["out/junit.xml", "own.xml"]:
        assert len(ElementTree.parse(path).findall(".//failure")) == 12


def test_correct_code_has_no_finding():
    assert storm(0, "test_correct.py", "-k", "not flaky and not remembers")["orders"] > 0


def test_a_test_that_is_not_fully_searched_does_not_hold():
    report = storm(4, "test_correct.py", "-k", "flaky or remembers", "--junitxml=own.xml")
    assert (report["verdict"], report["findings"]) == ("undecided", [])
    assert report["not_repeatable"] == ["test_correct.py::test_flaky", "test_correct.py::test_remembers_its_table[1]"]
    for path in ["out/junit.xml", "own.xml"]:
        assert len(ElementTree.parse(path).findall(".//failure")) == 1
    assert storm(4, "test_hidden.py::test_cached", "-n1")["verdict"] == "undecided"


@pytest.mark.parametrize("workers", [[], ["-n2"]])
def test_a_lost_update_replays_every_time(workers):
    (found,) = storm(1, "test_race.py", *workers)["findings"]
    assert found["id"] == "race PutItem app.py join"
    for _ in range(20):
        (again,) = storm(1, *shlex.split(found["replay"])[1:], *workers)["findings"]
        assert again["plan"] == found["plan"]


def test_accepted_findings_fail_no_test():
    storm(0, "test_bugs.py::test_no_assertion", "--storm-accept")
    Path("app.py").write_text("\n" + Path("app.py").read_text())
    assert len(storm(0, "test_bugs.py::test_no_assertion")["accepted"]) == 1
    storm(1, "test_bugs.py::test_transaction", "--storm-faults=conflict")


def test_a_run_without_a_fault_does_not_pass_and_bad_options_are_refused():
    assert storm(1, "test_bugs.py::test_index", "--storm-faults=shuffled", "--junitxml=own.xml")["verdict"] == "vacuous"
    for path in ["out/junit.xml", "own.xml"]:
        assert len(ElementTree.parse(path).findall(".//failure")) == 1
    for option in ["--storm-faults=stale", "--storm-replay=order=?", "--storm-accepted=missing", "--storm-runs=x"]:
        assert storm(pytest.ExitCode.USAGE_ERROR, option) is None


def test_leftovers_markers_and_caches_hide_nothing():
    report = storm(1, "test_hidden.py", "--storm-faults=stale-read,short-page,lost-response")
    assert [found["cause"] for found in report["findings"]] == ["stale-read", "pagination", "repeated-write"]
    assert report["not_fully_searched"] == ["test_hidden.py::test_cached"]


def test_an_accepted_race_hides_no_other_finding():
    report = storm(0, "test_race.py", "--storm-accept")
    assert report["tried"] == report["possible"] > 0
    report = storm(1, "test_behind_race.py", "--storm-faults=stale-read")
    assert [found["id"] for found in report["findings"]] == [
        "stale-read GetItem app.py get",
        "race PutItem app.py rename",
    ]
    assert (len(report["accepted"]), report["not_fully_searched"]) == (1, [])
    for found in report["findings"]:
        (again,) = storm(1, *shlex.split(found["replay"])[1:])["findings"]
        assert again["id"] == found["id"]


def test_a_collection_error_fails_the_report():
    Path("test_broken.py").write_text("import missing")
    tests = ["test_broken.py", "test_correct.py::test_own_read"]
    assert storm(1, *tests, "--continue-on-collection-errors")["verdict"] == "fails"
    assert len(ElementTree.parse("out/junit.xml").findall(".//failure")) == 1


def test_no_request_reaches_another_endpoint():
    assert storm(0, "test_guard.py", "--storm-faults=none")["tests"] == 4
