"""Each passes on a plain endpoint, and has one finding."""

import time
import unittest

import app

import stormglass_dynamodb as storm


def test_index():
    app.put("a", tag="new")
    assert app.count_tagged("new") == 1


def test_pages(table):
    for name in "bc":
        table.put_item(Item={"id": name, "tag": "old"})
    assert app.count_tagged("old") == 2


def test_batch_order(table):
    for name in "de":
        table.put_item(Item={"id": name})
    assert app.get_many("de") == ["d", "e"]


def test_second_batch():
    app.put_many_resending_once("fghijk")


def test_no_assertion():
    app.count_view()


def test_own_condition():
    app.register("ada")


def test_transaction(table):
    app.order("order-1")
    assert "Item" in table.get_item(Key={"id": "order-1"})


def test_no_retry():
    app.put_without_retry("l")


def test_new_table():
    app.put("a", app.create("new"))


def test_marked_block(table):
    with storm.faults():
        table.put_item(Item={"id": "m"})
        assert "Item" in table.get_item(Key={"id": "m"})


class Subtests(unittest.TestCase):
    def test_subtest(self):
        app.put("n")
        with self.subTest():
            self.assertTrue(app.get("n"))


def test_expiry(table):
    table.put_item(Item={"id": "session", "until": int(time.time()) - 60})
    assert app.has_expired("session")
