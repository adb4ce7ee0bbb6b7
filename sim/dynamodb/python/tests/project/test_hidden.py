"""Mistakes that a search could pass over in silence."""

import functools

import app
import pytest

put_once = functools.lru_cache(app.put)


def test_leaves_items(table):
    for name in ["left", "over"]:
        table.put_item(Item={"id": name, "tag": "left"})


def test_writes_the_same_item():
    app.put("left", tag="left")
    assert app.get("left")


def test_has_pages_only_with_leftovers(table):
    assert app.count_tagged("left") == table.scan()["Count"]


@pytest.mark.xfail(False, reason="on another platform")
def test_expected_to_pass():
    app.count_view()


def test_cached():
    put_once("cached")
