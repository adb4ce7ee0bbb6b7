"""A test with two more mistakes behind the race of test_race.py."""

from threading import Thread

import app


def join_both(member):
    app.join("club", member)
    app.rename("team", member)


def test_three_mistakes(table):
    table.put_item(Item={"id": "club", "members": {"a"}})
    table.put_item(Item={"id": "team", "names": ["a"]})
    threads = [Thread(target=join_both, args=(member,)) for member in "bc"]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    club = app.get("club")
    team = table.get_item(Key={"id": "team"})["Item"]
    assert club["members"] == set(team["names"]) == set("abc")
