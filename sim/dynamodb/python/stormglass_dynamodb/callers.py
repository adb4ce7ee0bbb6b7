"""Says who makes a call: which line of whose code, in which thread or task.

A thread, a task or a job of a thread pool is an actor. It is named by the order in which its parent has started it,
which is the same in every run, and it remembers the stack that started it.
"""

from __future__ import annotations

import asyncio
import itertools
import os
import re
import sys
import sysconfig
import threading
import traceback
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, field
from functools import lru_cache
from pathlib import Path
from types import FrameType
from typing import Any, Callable, Iterator, NamedTuple
from weakref import WeakKeyDictionary

import pytest

CLIENTS = {"aioboto3", "aiobotocore", "aiodynamo", "boto3", "botocore", "pynamodb"}
# A project may vendor these.
HTTP_CLIENTS = {"aiohttp", "httpcore", "httpx", "requests", "urllib3"}
TEST_FILE = re.compile(r"(^|/)(tests?/|(conftest|tests|test_[^/]*|[^/]*_test)\.py$)")
FIXTURES = {"setUp", "tearDown", "asyncSetUp", "asyncTearDown", "doCleanups", "pytest_fixture_setup"}
INHERITED_FRAMES_MAX = 200
NAME_LENGTH_MAX = 100


class Frame(NamedTuple):
    path: str
    line: int
    function: str
    module: str


@dataclass(eq=False)
class Actor:
    name: str = "0"
    inherited: list[Frame] = field(default_factory=list)
    children: Iterator[int] = field(default_factory=lambda: itertools.count(1))
    # A pool or an HTTP client starts threads and tasks as it needs them. Those are no actors.
    is_in_machinery: bool = False
    was_struck: bool = False

    @contextmanager
    def machinery(self) -> Iterator[None]:
        self.is_in_machinery = True
        try:
            yield
        finally:
            self.is_in_machinery = False

    def sending(self) -> AbstractContextManager[None]:
        """A request counts as struck until its response says otherwise, because a reset connection has none."""
        self.was_struck = True
        return self.machinery()

    def spawn(self) -> Actor:
        name = str(next(self.children)) if self.name == "0" else f"{self.name}.{next(self.children)}"
        return Actor(name[-NAME_LENGTH_MAX:], [*stack(), *self.inherited][:INHERITED_FRAMES_MAX])


@dataclass
class State:
    root: Path = Path()
    applications: list[str] = field(default_factory=list)
    libraries: list[str] = field(default_factory=list)
    # The file of the test whose body is running.
    test_path: str | None = None
    marked_blocks: list[None] = field(default_factory=list)
    main: Actor = field(default_factory=Actor)
    threads: list[threading.Thread] = field(default_factory=list)
    actors: WeakKeyDictionary[object, Actor] = field(default_factory=WeakKeyDictionary)


state = State()


@contextmanager
def body_of_test(path: Path) -> Iterator[None]:
    state.test_path = str(path)
    state.main = Actor()
    try:
        yield
    finally:
        state.test_path = None
        state.threads.clear()


def stack() -> list[Frame]:
    """The innermost frame comes first."""
    return frames_of(traceback.walk_stack(sys._getframe(1)))


def frames_of(walk: Iterator[tuple[FrameType, int]]) -> list[Frame]:
    return [
        Frame(frame.f_code.co_filename, line or 0, frame.f_code.co_name, frame.f_globals.get("__name__") or "")
        for frame, line in walk
    ]


def current_task() -> object:
    try:
        return asyncio.current_task()
    except RuntimeError:
        return None


def current_actor() -> Actor:
    thread = threading.current_thread()
    return state.actors.get(current_task() or thread) or state.actors.get(thread) or state.main


@lru_cache(maxsize=None)
def locate(path: str, root: Path) -> tuple[str, bool]:
    """The short name of a file, and whether it belongs to the project."""
    installed = re.split(r"/(?:site|dist)-packages/", path)
    if len(installed) > 1 or not path.endswith(".py") or path.startswith(sysconfig.get_path("stdlib") + os.sep):
        return installed[-1], False
    return os.path.relpath(path, root), True


def is_within(module: str, packages: list[str]) -> bool:
    return any(f"{module}.".startswith(f"{package}.") for package in packages)


def owner(frame: Frame) -> str | None:
    """`None` for the code of others."""
    name, is_in_project = locate(frame.path, state.root)
    if frame.path == state.test_path or (is_in_project and TEST_FILE.search(name)):
        return "test"
    if is_within(frame.module, state.applications):
        return "application"
    if is_within(frame.module, state.libraries):
        return "library"
    is_known = frame.module.partition(".")[0] in (*CLIENTS, *HTTP_CLIENTS, __package__, "__main__")
    return "application" if is_in_project and not is_known else None


def attribute(frames: list[Frame]) -> tuple[str, Frame | None]:
    """The origin and the site of a call. A library's site is in the function that the test has called."""
    entry = None
    for frame in frames:
        origin = owner(frame)
        if origin == "library":
            entry = frame
        elif origin == "application" or (origin and not entry):
            return origin, frame
        elif origin:
            break
    return ("library", entry) if entry else ("test", None)


def describe_call() -> dict[str, object]:
    frames = stack()
    actor = current_actor()
    if not any(owner(frame) == "application" for frame in frames):
        frames += actor.inherited
    if state.test_path is None or any(frame.function in FIXTURES for frame in frames):
        return {"origin": "fixture"}
    origin, site = attribute(frames)
    has_threads = any(thread.is_alive() for thread in state.threads)
    has_tasks = current_task() is not None and len(asyncio.all_tasks()) > 1
    return {
        "origin": "application" if state.marked_blocks else origin,
        "site": site and {"file": locate(site.path, state.root)[0], "line": site.line, "function": site.function},
        "actor": actor.name,
        "concurrent": has_threads or has_tasks or threading.current_thread() is not threading.main_thread(),
    }


def track_actors(patch: pytest.MonkeyPatch) -> None:
    start = threading.Thread.start
    submit = ThreadPoolExecutor.submit
    create_task = asyncio.BaseEventLoop.create_task

    def is_tracking() -> bool:
        return state.test_path is not None and not current_actor().is_in_machinery

    def start_actor(thread: threading.Thread) -> None:
        if is_tracking():
            state.actors[thread] = current_actor().spawn()
            state.threads.append(thread)
        start(thread)

    def submit_actor(pool: ThreadPoolExecutor, function: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
        if not is_tracking():
            return submit(pool, function, *args, **kwargs)
        actor = current_actor().spawn()

        def run() -> Any:
            state.actors[threading.current_thread()] = actor
            return function(*args, **kwargs)

        with current_actor().machinery():
            return submit(pool, run)

    def create_actor(loop: asyncio.BaseEventLoop, *args: Any, **kwargs: Any) -> Any:
        task = create_task(loop, *args, **kwargs)
        if is_tracking():
            state.actors[task] = current_actor().spawn()
        return task

    patch.setattr(threading.Thread, "start", start_actor)
    patch.setattr(ThreadPoolExecutor, "submit", submit_actor)
    patch.setattr(asyncio.BaseEventLoop, "create_task", create_actor)
