"""Scheduled backups to a real S3-compatible store: faults, the loss of all machines, damage, and memory."""

import base64
import http.client
import json
import os
import random
import re
import shutil
import signal
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

from procedures import runbook
from seaweed import SECRET, Seaweed
from servers import HOST, Cluster, Node, find, wait_until

ACCOUNTS = 20
BALANCE = 1000
KEEP = 3


def call(node: Node, path: str, body: object = None) -> tuple[int, str]:
    with closing(http.client.HTTPConnection(HOST, node.http_port, timeout=30)) as connection:
        if body is None:
            connection.request("GET", path)
        else:
            connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
        response = connection.getresponse()
        return response.status, response.read().decode()


def metric(node: Node, name: str) -> float:
    return float(find(rf"\nstormglass_{re.escape(name)} (\S+)", call(node, "/metrics")[1]))


def form(cluster: Cluster, store: Seaweed, count: int = 3, secured: bool = False) -> list[Node]:
    nodes = cluster.plan(count, secured)
    for node in nodes:
        node.settings.update(backup_store=store.url, backup_interval="4s", backup_keep=KEEP)
    cluster.start(*nodes)
    cluster.wait_until_well()
    return nodes


def load(cluster: Cluster, mebibytes: int) -> None:
    """Writes values that do not compress."""
    with (cluster.folder / "rows.jsonl").open("w") as file:
        for _ in range(mebibytes * 16):
            row = {"key": random.randbytes(8).hex(), "value": base64.b64encode(random.randbytes(48 << 10)).decode()}
            print(json.dumps(row), file=file)
    cluster.run("import rows.jsonl")


def wait_for_backup(store: Seaweed, nodes: int) -> None:
    """Waits for a backup that began after this call: the second that ended after it."""
    now_micros = time.time() * 1e6

    def look() -> bool:
        later = [backup for backup in store.complete() if backup["created_micros"] > now_micros]
        time.sleep(1)
        return len(later) >= 2 and later[-1]["nodes"] == nodes

    wait_until(f"the bucket has a new backup of {nodes} nodes", look)


def transfer(nodes: list[Node], outcomes: Counter[str], stop: threading.Event) -> None:
    while not stop.wait(0.02):
        source, target = random.sample(range(ACCOUNTS), 2)
        amount = random.randint(1, 50)
        changes = {f"account{source}": -amount, f"account{target}": amount, "transfers": 1}
        items = [{"keyspace": "bank", "key": key, "increment": {"by": by}} for key, by in changes.items()]
        try:
            status, text = call(random.choice(nodes), "/v1/transactions", {"items": items})
        except (OSError, http.client.HTTPException):
            outcomes["unanswered"] += 1
            continue
        assert status in (200, 429, 503, 504), text
        outcomes["applied" if status == 200 else "failed"] += 1


def check_bank(cluster: Cluster, keyspace: str, transfers_min: int) -> None:
    rows = {row["key"]: int(row["value"]) for row in cluster.run(f"scan --keyspace {keyspace} --json").values}
    transfers = rows.pop("transfers")
    print(f"        {keyspace}: sum {sum(rows.values())} after {transfers} transfers (at least {transfers_min})")
    assert len(rows) == ACCOUNTS and sum(rows.values()) == ACCOUNTS * BALANCE, rows
    assert transfers >= transfers_min > 0


def stop_during_upload(cluster: Cluster, store: Seaweed, node: Node) -> None:
    """Returns with the node stopped by SIGSTOP, between the index and the marker of a part."""
    parts = f"parts/{cluster.identity()}"

    def is_uploading() -> bool:
        own = sorted(name for name in store.names(parts) if f"-{node.name}-" in name)
        return own[-1].replace(".json", ".done") not in own

    for _ in range(5):
        load(cluster, 8)
        deadline = time.monotonic() + 20
        while not is_uploading() and time.monotonic() < deadline:
            time.sleep(0.02)
        node.send(signal.SIGSTOP)
        time.sleep(0.5)
        if is_uploading():
            return
        node.send(signal.SIGCONT)
    raise AssertionError(f"{node.name} was never caught uploading")


@runbook("Failing backups")
def bucket_outlives_all_machines(cluster: Cluster) -> None:
    store = Seaweed(cluster)
    nodes = form(cluster, store)
    original = cluster.identity()
    cluster.run("keyspace create bank --conflict linearizable")
    for number in range(ACCOUNTS):
        cluster.run(f"put account{number} {BALANCE} --keyspace bank")
    outcomes: Counter[str] = Counter()
    stop = threading.Event()
    with ThreadPoolExecutor() as pool:
        transfers = pool.submit(transfer, nodes, outcomes, stop)
        try:
            wait_for_backup(store, 3)
            stop_during_upload(cluster, store, nodes[0])
            store.kill()
            nodes[0].send(signal.SIGCONT)
            wait_until("uploads fail", lambda: metric(nodes[0], 'backup_failing{task="upload"}') == 1)
            wait_until("the stored backup ages", lambda: metric(nodes[0], "stored_backup_age_seconds") > 20)
            wait_until("local backups go on", lambda: metric(nodes[0], "backup_age_seconds") < 5)
            assert nodes[0].has_logged("the backup task `upload` failed")
            for command in ("top --once", "system backups --all"):
                shown = cluster.execute([cluster.program, *command.split(), "--json", "--node", nodes[0].address]).text
                assert "the backup task `upload` failed" in shown, shown
            assert "Connection refused" in cluster.local("serve", "--config", "n1.yaml", "--check").text
            store.start()
            wait_for_backup(store, 3)
            wait_until("uploads work", lambda: metric(nodes[0], 'backup_failing{task="upload"}') == 0)

            leader = cluster.leader()
            stop_during_upload(cluster, store, leader)
            leader.kill()
            wait_for_backup(store, 2)
            cluster.start(leader)
            applied = outcomes["applied"]
            wait_for_backup(store, 3)
            wait_until("the retention holds", lambda: len(store.complete()) == KEEP)
            for node in nodes:
                node.kill()
        finally:
            stop.set()
        transfers.result()

    # This folder has the data and the local backups.
    shutil.rmtree(cluster.folder / "data")
    (cluster.folder / "data").mkdir()
    cluster.local("backups", store.url, "--verify")
    for node in nodes:
        restored = cluster.local("cluster", "restore", f"{node.name}.yaml", "--backups", store.url)
        assert "taken at 20" in restored.text, restored.text
    assert sorted(os.listdir(cluster.folder / "data")) == [node.name for node in nodes]
    kept = store.complete()
    # The new cluster's retention must not apply to the original's backups.
    for node in nodes:
        node.settings["backup_keep"] = KEEP - 1
    cluster.start(*nodes)
    cluster.wait_until_well()
    check_bank(cluster, "bank", applied)

    wait_for_backup(store, 3)
    assert [backup for backup in store.complete() if backup["cluster"] == original] == kept
    online = ["cluster", "restore", "--into", nodes[0].address, "--backups", store.url, "--keyspace=bank", "--as=copy"]
    assert "several clusters" in cluster.execute([cluster.program, *online]).text
    cluster.local(*online, "--cluster", original)
    check_bank(cluster, "copy", applied)


@runbook("Failing backups")
def bucket_with_wrong_settings_and_damage(cluster: Cluster) -> None:
    store = Seaweed(cluster)
    nodes = form(cluster, store, secured=True)
    check = [cluster.program, "serve", "--config", "n1.yaml", "--check"]
    assert "warning" not in cluster.execute(check).text
    for variable, phrase in {
        "AWS_SECRET_ACCESS_KEY=wrong": "SignatureDoesNotMatch",
        "SSL_CERT_FILE=certs/ca.crt": "invalid peer certificate",
    }.items():
        assert phrase in cluster.execute(["env", variable, *check]).text
    wait_for_backup(store, 3)
    assert not any(node.has_logged(SECRET) for node in nodes)

    chunks = f"chunks/{cluster.identity()}/n1"
    for node in nodes:
        node.stop()
    damaged = store.names(chunks)
    assert all(store.request("PUT", name, "damaged") for name in damaged)
    (cluster.folder / "spare.yaml").write_text(f"node: n1\ndata: spare\nlisten: {nodes[0].address}\n")
    verify = ["backups", store.url, "--verify"]
    for words in (verify, ["cluster", "restore", "spare.yaml", "--backups", store.url]):
        result = cluster.execute([cluster.program, *words])
        assert result.code == 1 and chunks in result.text, result.text
    assert not (cluster.folder / "spare").exists()
    assert all(store.request("DELETE", name) for name in damaged)
    cluster.start(*nodes)
    wait_until("the backups are intact", lambda: cluster.execute([cluster.program, *verify]).code == 0)


@runbook("Failing backups")
def bucket_restore_warns_of_a_newer_incomplete_backup(cluster: Cluster) -> None:
    store = Seaweed(cluster)
    nodes = form(cluster, store)
    parts = f"parts/{cluster.identity()}"
    wait_for_backup(store, 3)
    for node in nodes:
        node.kill()
    older, newest = (backup["number"] for backup in store.complete()[-2:])
    markers = [name for name in store.names(parts) if name.endswith(".done")]
    unfinished = [name for name in markers if int(name.rsplit("/", 1)[1].split("-")[0]) == newest]
    assert unfinished and all(store.request("DELETE", name) for name in unfinished)

    listed = cluster.local("backups", store.url).text
    assert "incomplete: none of 3 nodes" in listed and " 0 B" not in listed, listed
    (cluster.folder / "spare.yaml").write_text(f"node: n1\ndata: spare\nlisten: {nodes[0].address}\n")
    restored = cluster.local("cluster", "restore", "spare.yaml", "--backups", store.url).text
    assert f"warning: restoring backup {older}, because the newer ones" in restored, restored


@runbook("Failing backups")
def bucket_restore_can_leave_out_a_damaged_part(cluster: Cluster) -> None:
    store = Seaweed(cluster)
    nodes = form(cluster, store)
    cluster.run("keyspace create users")
    cluster.run("put name Ada --keyspace users --consistency all")
    wait_for_backup(store, 3)
    for node in nodes:
        node.stop()
        del node.settings["backup_store"]
    cluster.start(*nodes)
    cluster.wait_until_well()
    assert all(store.request("PUT", name, "damaged") for name in store.names(f"chunks/{cluster.identity()}/n1"))

    restore = ["cluster", "restore", "--into", nodes[0].address, "--backups", store.url, "--keyspace=users", "--as=old"]
    refused = cluster.execute([cluster.program, *restore])
    assert refused.code == 1 and "--allow-incomplete" in refused.text, refused.text
    assert "leaving out the part of n1" in cluster.local(*restore, "--allow-incomplete").text
    assert "Ada" in cluster.run("get name --keyspace old").text


@runbook("Failing backups")
def bucket_keeps_the_last_backup_before_two_disks_were_lost(cluster: Cluster) -> None:
    store = Seaweed(cluster)
    nodes = form(cluster, store, count=5)
    wait_for_backup(store, 5)
    for node in nodes[3:]:
        node.lose_disk()
    cluster.start(*nodes[3:])
    wait_until("degraded backups are pruned", lambda: degraded_after_a_gap(store))
    assert "DEGRADED" in cluster.run("cluster backup").text
    wait_until("the metric counts them", lambda: metric(nodes[0], "stored_degraded_backups") >= KEEP)

    (cluster.folder / "spare.yaml").write_text(f"node: n1\ndata: spare\nlisten: {nodes[0].address}\n")
    for node in nodes:
        node.kill()
    assert "DEGRADED" in cluster.local("backups", store.url, "--verify").text
    restore = [cluster.program, "cluster", "restore", "spare.yaml", "--backups"]
    refused = cluster.execute([*restore, store.url])
    assert refused.code == 2 and f"`--backup {store.complete()[0]['number']}`" in refused.text, refused.text

    listed = cluster.local("backups", "data/backups/n1", "--json").values
    sound, *later = (backup for backup in listed if "degraded" in backup)
    assert not sound["degraded"] and later and all(backup["degraded"] for backup in later), listed
    assert f"backup {later[0]['number']} is DEGRADED" in cluster.local("backups", "data/backups/n1").text
    refused = cluster.execute([*restore, "data/backups"])
    assert refused.code == 2 and f"`--backup {sound['number']}`" in refused.text, refused.text
    assert "DEGRADED" in cluster.local(*restore[1:], "data/backups", "--backup", str(later[-1]["number"])).text


def degraded_after_a_gap(store: Seaweed) -> bool:
    time.sleep(1)
    oldest, *others = store.complete()
    return not oldest["degraded"] and others[0]["degraded"] and others[0]["number"] > oldest["number"] + KEEP


@runbook("Failing backups")
def bucket_loses_the_parts_of_a_removed_node(cluster: Cluster) -> None:
    store = Seaweed(cluster)
    nodes = form(cluster, store, count=4)
    chunks = f"chunks/{cluster.identity()}/n4"
    wait_for_backup(store, 4)
    assert store.names(chunks)
    cluster.run("cluster drain n4")
    cluster.run("cluster rebalance")
    cluster.run("cluster remove n4")
    nodes[3].stop()
    wait_until("its chunks are pruned", lambda: not store.names(chunks))
    cluster.local("backups", store.url, "--verify")


def peaks_mebibytes(cluster: Cluster, store: Seaweed, mebibytes: int) -> tuple[int, int]:
    """The peak memory of a node that starts, backs up and uploads so much data, and that of its restore."""
    (node,) = cluster.plan(1)
    store.url = f"s3://backups/{mebibytes}?endpoint={store.endpoint}"
    node.settings["memory_bytes"] = "32MiB"
    cluster.start(node)
    cluster.wait_until_well()
    load(cluster, mebibytes)
    node.stop()
    cluster.local("compact", "--data", str(node.data))
    node.settings.update(backup_store=store.url, backup_interval="30s", backup_keep=KEEP)
    cluster.start(node)
    wait_until("the backup is stored", lambda: node.has_logged("is complete in the backup store"))
    assert node.process and metric(node, "backup_uploaded_bytes_total") > (mebibytes << 20) * 0.7
    serving = int(find(r"VmHWM:\s+(\d+)", Path(f"/proc/{node.process.pid}/status").read_text()))
    node.lose_disk()
    shutil.rmtree(cluster.folder / "data/backups")
    restore = [cluster.program, "cluster", "restore", "n1.yaml", "--backups", store.url]
    _, status, usage = os.wait4(cluster.spawn(restore, cluster.folder / "restore.log").pid, 0)
    assert status == 0
    shutil.rmtree(node.data)
    print(f"        {mebibytes} MiB of data: node {serving >> 10} MiB, restore {usage.ru_maxrss >> 10} MiB")
    return serving >> 10, usage.ru_maxrss >> 10


@runbook("Failing backups")
def bucket_memory_is_level_at_ten_times_the_data(cluster: Cluster) -> None:
    store = Seaweed(cluster)
    small, large = (peaks_mebibytes(cluster, store, mebibytes) for mebibytes in (50, 500))
    assert all(after < before * 1.3 for before, after in zip(small, large, strict=True)), (small, large)
