"""The options of `pytest --storm`. It starts before any conftest.py is imported, because that may create a client."""

from __future__ import annotations

import os

import pytest

from .endpoint import HOST, Server, StormError, World

# These become options of `storm dynamodb --plugin`, which validates them.
FORWARDED = {
    "faults": ("LIST", "the kinds of faults to try (default: all)"),
    "seed": ("N", "chooses the combinations of faults and the orders of requests (default: 1)"),
    "runs": ("N", "the most runs with new faults for each test (default: 200)"),
    "replay": ("PLAN", "run each test once, with the plan of a finding"),
    "accepted": ("FILE", "the findings that fail no test (default: storm-accepted.txt)"),
    "out": ("DIR", "write findings.json and junit.xml there"),
}
PORT_VARIABLE = "STORM_PYTEST_PORT"


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("storm", "DynamoDB's faults")
    group.addoption(
        "--storm", action="store_true", help="run each test again with the faults that DynamoDB may produce"
    )
    for name, (metavar, description) in FORWARDED.items():
        group.addoption(f"--storm-{name}", metavar=metavar, help=description)
    group.addoption("--storm-accept", action="store_true", help="add all findings to the accepted ones")
    for name, description in [
        ("app", "an installed package that is part of the application"),
        ("library", "a client library under test: faults hit the tests' calls of it, but no read is stale"),
    ]:
        group.addoption(f"--storm-{name}", metavar="PACKAGE", action="append", help=description)


def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    early_config.addinivalue_line("markers", "storm_skip: with --storm, run this test once and without faults")
    options = vars(early_config.known_args_namespace)
    names = ["storm", *(f"storm_{name}" for name in [*FORWARDED, "accept", "app", "library"])]
    if all(options[name] in (None, False) for name in names):
        return
    try:
        activate(early_config)
    except StormError as error:
        raise pytest.UsageError(f"--storm: {error}") from error


def start_server(config: pytest.Config) -> Server:
    options = vars(config.known_args_namespace)
    arguments = ["--accept"] if options["storm_accept"] else []
    for name, (metavar, _) in FORWARDED.items():
        value = options[f"storm_{name}"]
        if value is not None:
            arguments.append(f"--{name}={os.path.abspath(value) if metavar in ('FILE', 'DIR') else value}")
    server = Server(arguments, config.rootpath)
    config.add_cleanup(server.close)
    return server


def activate(config: pytest.Config) -> None:
    # A run without --storm does not pay for these imports.
    from . import callers
    from .runner import Runner, Summary
    from .transport import Transport

    patch = pytest.MonkeyPatch()
    config.add_cleanup(patch.undo)
    if "PYTEST_XDIST_WORKER" in os.environ and PORT_VARIABLE in os.environ:
        world = World(int(os.environ.pop(PORT_VARIABLE)), os.environ["PYTEST_XDIST_WORKER"])
        world.call("checkpoint")
    else:
        server = start_server(config)
        config.pluginmanager.register(Summary(server))
        patch.setenv(PORT_VARIABLE, str(server.port))
        world = World(server.port, "storm")
    for name, value in world.environment().items():
        patch.setenv(name, value)
    for name in ["AWS_PROFILE", "AWS_DEFAULT_PROFILE", "AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN"]:
        patch.delenv(name, raising=False)
    direct = os.environ.get("no_proxy") or os.environ.get("NO_PROXY")
    if direct != "*":
        patch.setenv("no_proxy", f"{direct},{HOST}" if direct else HOST)
    patch.setattr(World, "active", world)
    options = config.known_args_namespace
    patch.setattr(
        callers, "state", callers.State(config.rootpath, options.storm_app or [], options.storm_library or [])
    )
    callers.track_actors(patch)
    config.pluginmanager.register(Runner(world, Transport(world, patch)))
