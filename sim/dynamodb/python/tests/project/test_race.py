"""A lost update between two threads."""

from threading import Thread

import app


def test_lost_update(table):
    table.put_item(Item={"id": "club", "members": {"a"}})
    threads = [Thread(target=app.join, args=("club", member)) for member in "bc"]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert table.get_item(Key={"id": "club"})["Item"]["members"] == set("abc")
