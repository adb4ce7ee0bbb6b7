"""The runbooks that begin with an alert. Each causes a fault, sees its alert fire in Prometheus, and sees it end."""

import contextlib
import http.client
import json
import random
import signal
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

import buckets
from faults import Faults
from procedures import runbook
from prometheus import Prometheus
from seaweed import Seaweed
from servers import HOST, Cluster, Node, free_port, wait_until


@contextlib.contextmanager
def repeating(action: Callable[[], object], threads: int = 1) -> Iterator[None]:
    stop = threading.Event()

    def repeat() -> None:
        while not stop.wait(0.05):
            action()

    with ThreadPoolExecutor(threads) as pool:
        running = [pool.submit(repeat) for _ in range(threads)]
        try:
            yield
        finally:
            stop.set()
        for thread in running:
            thread.result()


@contextlib.contextmanager
def paused(*nodes: Node) -> Iterator[None]:
    for node in nodes:
        node.send(signal.SIGSTOP)
    yield
    for node in nodes:
        node.send(signal.SIGCONT)


def post(port: int, path: str, body: object, headers: dict[str, str]) -> http.client.HTTPResponse:
    with contextlib.closing(http.client.HTTPConnection(HOST, port, timeout=60)) as connection:
        connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json", **headers})
        response = connection.getresponse()
        text = response.read()
        assert response.status in (200, 429, 500, 503, 504), text
        return response


def transfer(node: Node, accounts: int) -> http.client.HTTPResponse:
    keys = random.sample(range(accounts), 3)
    items = [{"keyspace": "bank", "key": str(key), "increment": {"by": 1}} for key in keys]
    return post(node.http_port, "/v1/transactions", {"items": items}, {})


def open_bank(cluster: Cluster) -> Prometheus:
    cluster.start(*cluster.nodes)
    cluster.wait_until_well()
    cluster.run("keyspace create bank --conflict linearizable")
    cluster.run("keyspace feed enable bank")
    return Prometheus(cluster)


@runbook("Slow disk or link")
def alert_on_a_slow_node(cluster: Cluster) -> None:
    n1, _, n3 = cluster.plan()
    faults = Faults(cluster, n3)
    prometheus = open_bank(cluster)
    with faults.during("slow", 200), repeating(lambda: cluster.run("put key value --consistency all --timeout 10s")):
        prometheus.wait_for("SyncsSlow")
        assert n1.has_logged(": put: ok after")
        assert "n3 responded after" in cluster.run("system requests --all --json").text
    prometheus.wait_for_silence()

    def starve() -> None:
        with paused(n3):
            time.sleep(1.7)

    with repeating(starve):
        prometheus.wait_for("PeerSlow")
        assert "n3" in prometheus.labels('ALERTS{alertname="StormglassPeerSlow"}', "peer")
    prometheus.wait_for_silence()


@runbook("Overload")
def alert_on_shedding(cluster: Cluster) -> None:
    (n1,) = cluster.plan(1)
    faults = Faults(cluster, n1)
    prometheus = open_bank(cluster)
    with faults.during("slow", 400):
        load = "bench --clients 100 --value-bytes 100000 --reads 0 --keys 100 --time 5s"
        with repeating(lambda: cluster.attempt(load)):
            prometheus.wait_for("Shedding")
    prometheus.wait_for_silence()


@runbook("Stuck transactions and feeds")
def alert_on_stuck_transactions(cluster: Cluster) -> None:
    n1, n2, n3 = cluster.plan()
    prometheus = open_bank(cluster)

    def put() -> None:
        result = cluster.attempt(f"put key{random.randrange(16)} value --keyspace bank")
        assert result.code in (0, 3, 4), result.text

    def strands_a_transaction() -> bool:
        """A transaction that has no intent yet times out, and leaves no record. Then nothing is stuck."""
        cluster.wait_until_well()
        time.sleep(2)
        with paused(n2, n3):
            time.sleep(15)
            if buckets.metric(n1, "transactions_open") == 0:
                return False
            prometheus.wait_for("FeedBehind", "TransactionStuck")
            assert "n2" in cluster.refused("health").text
            return True

    with repeating(lambda: transfer(n1, 1000), 4), repeating(put, 4):
        prometheus.check_silence(minutes=16)
        assert any(strands_a_transaction() for _ in range(8)), "no transaction stayed open without a quorum"
    prometheus.wait_for_silence()
    wait_until("all are finished", lambda: buckets.metric(n1, "transactions_open") == 0)


@runbook("Competing transactions")
def alert_on_aborts(cluster: Cluster) -> None:
    nodes = cluster.plan()
    prometheus = open_bank(cluster)
    with repeating(lambda: transfer(random.choice(nodes), 4), 16):
        prometheus.wait_for("TransactionsAborting")
        cluster.wait_for_text("hot", "bank")
        assert sum(buckets.metric(node, "intents_met_total") for node in nodes) > 0
    prometheus.wait_for_silence()


@runbook("DynamoDB errors")
def alert_on_endpoint_errors(cluster: Cluster) -> None:
    n1, n2, n3 = cluster.plan()
    port = free_port()
    n1.settings["dynamodb"] = f"{HOST}:{port}"
    prometheus = open_bank(cluster)

    def call(operation: str, **members: object) -> http.client.HTTPResponse:
        return post(port, "/", {"TableName": "items", **members}, {"X-Amz-Target": f"DynamoDB_20120810.{operation}"})

    def put() -> http.client.HTTPResponse:
        return call("PutItem", Item={"id": {"S": "1"}})

    call(
        "CreateTable",
        KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
        BillingMode="PAY_PER_REQUEST",
    )
    with repeating(put):
        prometheus.check_silence(minutes=8)
    with paused(n2, n3), repeating(put):
        assert n1.has_logged(f"slow request {put().headers['x-amzn-requestid']}:")
        prometheus.wait_for("EndpointErrors")
    prometheus.wait_for_silence()


@runbook("Failing backups")
def alert_on_failing_backups(cluster: Cluster) -> None:
    store = Seaweed(cluster)
    buckets.form(cluster, store, 1)
    prometheus = Prometheus(cluster)
    prometheus.check_silence(minutes=20)
    store.kill()
    prometheus.wait_for("BackupFailing", "StoredBackupOld")
    store.start()
    prometheus.wait_for_silence()
