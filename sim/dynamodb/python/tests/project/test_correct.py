"""None has a finding."""

import itertools
import time
from concurrent.futures import ThreadPoolExecutor

import app
import pytest

import stormglass_dynamodb as storm

runs = itertools.count(1)


def test_own_read(table):
    app.put("a")
    assert "Item" in table.get_item(Key={"id": "a"})


def test_needs_the_previous_test():
    assert app.get("a")


@pytest.mark.parametrize("_", [1, 2])
def test_needs_no_leftovers(_):
    app.put("a", app.create_and_wait("same"))


@pytest.mark.parametrize("_", [1, 2])
def test_remembers_its_table(_):
    app.put("a", app.create_once("remembered"))


def test_flaky():
    app.put("b")
    assert next(runs) % 3


def test_clock():
    app.put("c", until=int(time.time()) + 60)
    storm.settle()
    assert app.get("c")
    storm.advance(120)
    storm.settle()
    assert not app.get("c")


def test_optimistic_locking(table):
    table.put_item(Item={"id": "club", "members": {"a"}})
    with ThreadPoolExecutor() as pool:
        list(pool.map(app.join_carefully, ["club"] * 2, "bc"))
    assert table.get_item(Key={"id": "club"})["Item"]["members"] == set("abc")


class TestInstance:
    def test_is_new_in_each_run(self):
        assert not vars(self)
        self.has_run = True
        app.put("d")
