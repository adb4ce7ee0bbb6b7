"""Carries a change feed, its cursors and unfinished transactions through a rolling upgrade.

    feeds.py OLD_STORMGLASS NEW_STORMGLASS

Each old node is killed during transfers, so that it leaves records and intents. Every transfer must be applied once.
"""

import http.client
import json
import random
import shutil
import sys
import tempfile
import threading
import time
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from nodes import Cluster

ACCOUNTS = [f"account-{number}" for number in range(12)]
CLIENTS = 4
STEP_SECONDS = 3


class Bank:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.stopping = threading.Event()
        self.retries: Counter[str] = Counter()

    def request(self, method: str, path: str, body: str | None = None) -> dict[str, Any]:
        """Repeats a request on any node until it succeeds."""
        headers = {"Idempotency-Key": str(uuid.uuid4())} if body else {}
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline:
            node = random.choice([node for node in self.cluster.nodes if node.is_in_service])
            connection = self.cluster.connect(node)
            try:
                connection.request(method, f"/v1/{path}", body, headers)
                response = connection.getresponse()
                reply: dict[str, Any] = json.loads(response.read())
                if response.status == 200:
                    return reply
                if reply["code"] not in ("timeout", "unavailable", "overloaded", "conflict"):
                    raise RuntimeError(f"{path}: {reply}")
                self.retries[reply["code"]] += 1
            except (OSError, http.client.HTTPException) as error:
                self.retries[type(error).__name__] += 1
            finally:
                connection.close()
            time.sleep(0.05)
        raise TimeoutError(f"{path} keeps failing: {self.retries}")

    def transfer_until_stopped(self) -> int:
        count = 0
        while not self.stopping.is_set():
            sides = zip(random.sample(ACCOUNTS, 2), (1, -1), strict=True)
            items = [{"keyspace": "bank", "key": key, "increment": {"path": "n", "by": by}} for key, by in sides]
            self.request("POST", "transactions", json.dumps({"items": items}))
            count += 1
        return count

    def read_page(self, cursor: str) -> dict[str, Any]:
        return self.request("GET", f"changes/bank?json_values&limit=1000&after={cursor}")

    def read_rest(self, cursor: str) -> list[dict[str, Any]]:
        changes = []
        while True:
            page = self.read_page(cursor)
            changes += page["changes"]
            cursor = page["after"]
            if page["is_at_end"]:
                return changes

    def check(self, changes: list[dict[str, Any]], transfers: int) -> None:
        copy: dict[str, Any] = {}
        for change in changes:
            assert change.get("old", {}).get("document") == copy.get(change["key"]), f"a gap before {change}"
            copy[change["key"]] = change["document"]
        assert copy == {key: self.request("GET", f"documents/bank/{key}") for key in ACCOUNTS}, copy
        assert sum(document["n"] for document in copy.values()) == 0, copy
        sizes = Counter(Counter(change["transaction"] for change in changes).values())
        assert sizes == {2: transfers}, f"{transfers} transfers, but transactions by their changes: {sizes}"
        assert {change.get("transaction_changes") for change in changes} == {2}


def run(cluster: Cluster, old: str, new: str) -> None:
    for node in cluster.nodes:
        cluster.start(node, old)
    for node in cluster.nodes:
        cluster.put_in_service(node)
    cluster.must("keyspace", "create", "bank", "--kind", "document", program=old)
    cluster.must("keyspace", "feed", "enable", "bank", program=old)
    bank = Bank(cluster)
    first_cursor = cursor = bank.request("GET", "changes/bank")["after"]
    changes = []
    with ThreadPoolExecutor(CLIENTS) as pool:
        clients = [pool.submit(bank.transfer_until_stopped) for _ in range(CLIENTS)]
        try:
            for node in cluster.nodes:
                time.sleep(STEP_SECONDS)
                page = bank.read_page(cursor)
                changes += page["changes"]
                cursor = page["after"]
                print(f"{len(changes):>6} changes read; next: kill and upgrade {node.name}", flush=True)
                assert node.process is not None
                node.process.kill()
                cluster.stop(node)
                cluster.start(node, new)
                cluster.put_in_service(node)
            time.sleep(STEP_SECONDS)
            cluster.must("cluster", "upgrade")
            cluster.must("keyspace", "feed", "enable", "bank", "--max-size", "1GiB")
            time.sleep(STEP_SECONDS)
        finally:
            bank.stopping.set()
        transfers = sum(client.result() for client in clients)
    bank.check(changes + bank.read_rest(cursor), transfers)
    bank.check(bank.read_rest(first_cursor), transfers)
    lines = cluster.must("watch", "--keyspace", "bank", "--after", first_cursor, "--no-follow", program=old)
    assert len(lines.splitlines()) == 2 * transfers, "the old program misses changes"
    print(f"passed: {transfers} transfers, each once in the feed; retries: {dict(bank.retries)}")


def main() -> None:
    old, new = (str(Path(program).resolve()) for program in sys.argv[1:3])
    folder = Path(tempfile.mkdtemp(prefix="upgrade-"))
    cluster = Cluster(folder, new)
    print(f"data and logs: {folder}")
    try:
        run(cluster, old, new)
    finally:
        for node in cluster.nodes:
            cluster.stop(node)
    shutil.rmtree(folder)


if __name__ == "__main__":
    main()
