"""`pytest --storm` runs each test again with the faults that DynamoDB may produce.

plugin     pytest's options          runner      reruns a test and reports it
endpoint   the program and its API   transport   sends DynamoDB's requests there
callers    who makes a call

Without `--storm`, the functions here do nothing.
"""

from __future__ import annotations

from contextlib import contextmanager
from typing import Iterator

from . import endpoint

__all__ = ["advance", "faults", "settle"]


@contextmanager
def faults() -> Iterator[None]:
    """Lets faults hit the calls that the test makes itself in this block."""
    from .callers import state

    state.marked_blocks.append(None)
    try:
        yield
    finally:
        state.marked_blocks.pop()


def settle() -> None:
    """Makes all earlier writes visible and all tables active, and deletes the expired items."""
    if endpoint.World.active:
        endpoint.World.active.call("settle")


def advance(seconds: float) -> None:
    """Moves DynamoDB's clock forward for the rest of the test."""
    if endpoint.World.active:
        endpoint.World.active.call("advance", seconds=seconds)
