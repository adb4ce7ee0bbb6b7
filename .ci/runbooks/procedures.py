"""The sections of cluster/docs/runbooks.md, each with its commands in its order."""

import shutil
import signal
from collections.abc import Callable
from pathlib import Path

from faults import Faults, SmallVolume
from rows import REPLICATED, SINGLE, Rows
from servers import Cluster, Node, find, wait_until

Procedure = Callable[[Cluster], None]

# The heading that each procedure executes.
SECTIONS: dict[Procedure, str] = {}


def runbook(heading: str) -> Callable[[Procedure], Procedure]:
    def claim(procedure: Procedure) -> Procedure:
        SECTIONS[procedure] = heading
        return procedure

    return claim


def accept_loss_when_blocked(cluster: Cluster, node: Node) -> None:
    cluster.wait_for_text("cluster status", f"accept-loss {node.name}")
    cluster.rehearse_and_run(f"cluster accept-loss {node.name}")


def back_up_and_lose(cluster: Cluster, *nodes: Node) -> None:
    cluster.run("cluster backup")
    for node in nodes:
        node.lose_disk()


@runbook("Restarting a node")
def restarting_a_node(cluster: Cluster) -> None:
    nodes = cluster.form(secured=True)
    rows = Rows(cluster)
    cluster.run("top --once")
    assert SINGLE in cluster.refused("cluster ok-to-stop n1").text
    for node, other in zip(nodes, [*nodes[1:], nodes[0]], strict=True):
        cluster.eventually(f"cluster ok-to-stop {node.name} --ignore-keyspace {SINGLE}")
        if cluster.leader() is node:
            cluster.run(f"cluster transfer-leader {other.name}")
        node.stop(signal.SIGKILL if node is nodes[-1] else signal.SIGTERM)
        cluster.refused(f"cluster ok-to-stop {other.name} --ignore-keyspace {SINGLE}")
        rows.write(single=False)
        cluster.start(node)
        cluster.wait_until_ready(node)
        assert "ready yes" in cluster.attempt("status", node).text
    rows.check_recovered()


@runbook("Dead node")
def dead_node_with_a_spare(cluster: Cluster) -> None:
    _, _, n3 = cluster.form()
    rows = Rows(cluster)
    n3.lose_disk()
    rows.write(single=False)
    cluster.refused("get 1-2 --consistency all")
    rows.give_up_unreachable()

    n4 = cluster.new_node("n4")
    n4.port = n3.port
    cluster.start(n4)
    command = f"cluster replace n3 n4 {n4.address}"
    cluster.interrupt(cluster.begin(command))
    replacement = cluster.begin(command)
    cluster.rehearse_and_run("cluster accept-loss n3")
    wait_until("the replacement ends", lambda: replacement.poll() is not None)
    assert replacement.returncode == 0
    rows.check_recovered()


def remove_without_spares(cluster: Cluster, dead: list[Node], replication: int) -> None:
    cluster.leader()
    cluster.interrupt(cluster.begin(f"cluster replication {replication}"))
    for name in REPLICATED:
        cluster.interrupt(cluster.begin(f"keyspace alter {name} --replication {replication}"))
    for node in dead:
        cluster.rehearse_and_run(f"cluster accept-loss {node.name}")
    for node in dead:
        cluster.run(f"cluster drain {node.name}")
    cluster.run("cluster rebalance")
    for node in dead:
        cluster.run(f"cluster remove {node.name}")


@runbook("Dead node")
def dead_node_without_a_spare(cluster: Cluster) -> None:
    _, _, n3 = cluster.form()
    rows = Rows(cluster)
    n3.kill()
    rows.write(single=False)
    rows.give_up_unreachable()
    cluster.refused("cluster remove n3")
    remove_without_spares(cluster, [n3], replication=2)
    rows.check_recovered()

    # A removed node that returns must stay out of the load balancer.
    cluster.start(n3)
    cluster.wait_for_text("status", "removed", n3)
    assert cluster.http_status(n3, "/ready") == 503
    rows.check()


@runbook("Dead node")
def dead_data_centre(cluster: Cluster) -> None:
    """The data centre with most of the voters is lost."""
    zones = ["eu/a", "eu/b", "us/a", "us/b", "us/c"]
    nodes = [cluster.new_node(f"n{number + 1}") for number in range(len(zones))]
    cluster.start(*nodes)
    members = [f"{node.name}={node.address} --zone {node.name}={zone}" for node, zone in zip(nodes, zones, strict=True)]
    cluster.local("cluster", "init", *" ".join(members).split(), "--replication", "4", "--partitions", "16")
    cluster.wait_until_well()
    rows = Rows(cluster)
    cluster.repair()
    for node in nodes[2:]:
        node.lose_disk()
    rows.give_up_unreachable()

    cluster.wait_for_text("cluster status", "no leader")
    survivor = recover(cluster, nodes[:2])
    rejoin(cluster, nodes[1] if survivor is nodes[0] else nodes[0], cluster.identity(survivor))
    remove_without_spares(cluster, nodes[2:], replication=2)
    rows.check_recovered()


@runbook("Lost disk")
def lost_disk(cluster: Cluster) -> None:
    _, _, n3 = cluster.form()
    rows = Rows(cluster)
    cluster.name_in_configurations()

    # The volume was only unmounted, and the node has run without it.
    n3.stop()
    volume = n3.data.rename(n3.data.with_name("unmounted"))
    cluster.start(n3)
    cluster.wait_for_text("cluster status", "too many replicas of partition")
    n3.stop()
    n3.put_back(volume)
    cluster.start(n3)
    rows.check_recovered()

    n3.lose_disk()
    rows.write(single=False)
    rows.give_up_unreachable()
    n3.change_address()
    cluster.start(n3)
    cluster.run(f"cluster move n3 {n3.address}")
    cluster.wait_for_text("cluster status", "too many replicas of partition")
    assert cluster.http_status(n3, "/ready") == 503
    cluster.refused("get 1-2 --consistency all")
    accept_loss_when_blocked(cluster, n3)
    rows.check_recovered()


@runbook("Lost disk")
def lost_disk_of_the_first_node(cluster: Cluster) -> None:
    """A node that began alone lists only itself."""
    (n1,) = cluster.form(1)
    rows = Rows(cluster, single=False)
    n2, n3 = cluster.new_node("n2"), cluster.new_node("n3")
    cluster.start(n2, n3)
    for node in (n2, n3):
        cluster.run(f"cluster add {node.name} {node.address}")
    cluster.run("cluster rebalance")
    cluster.run("cluster replication 3")
    for name in REPLICATED:
        cluster.run(f"keyspace alter {name} --replication 3")
    cluster.name_in_configurations()

    cluster.repair()
    cluster.eventually("cluster ok-to-stop n1")
    n1.lose_disk()
    for node in (n2, n3):
        node.send(signal.SIGSTOP)
    cluster.start(n1)
    cluster.refused("put second cluster --timeout 3s", n1)
    for node in (n2, n3):
        node.send(signal.SIGCONT)
    rows.check_recovered()


@runbook("Lost disk")
def lost_disk_after_a_restore(cluster: Cluster) -> None:
    nodes = cluster.form()
    rows = Rows(cluster, single=False)
    cluster.name_in_configurations()
    back_up_and_lose(cluster, *nodes)
    cluster.local("cluster", "restore", *(f"{node.name}.yaml" for node in nodes))
    cluster.start(*nodes)
    rows.check_recovered()

    nodes[-1].lose_disk()
    cluster.start(nodes[-1])
    rows.check_recovered()


@runbook("Lost metadata")
def lost_metadata(cluster: Cluster) -> None:
    n1, n2, n3 = nodes = cluster.form()
    rows = Rows(cluster)

    n3.stop()
    shutil.rmtree(n3.data / "metadata")
    cluster.start(n3)
    accept_loss_when_blocked(cluster, n3)
    rows.check_recovered()

    for node in nodes:
        node.stop()
    for node in nodes:
        (node.data / "metadata").rename(cluster.folder / f"metadata-{node.name}")
    cluster.start(*nodes)
    wait_until("n1 reports the loss", lambda: n1.has_logged("but no metadata"))
    cluster.refused("put second cluster --timeout 3s")
    for node in nodes:
        node.stop()
        shutil.rmtree(node.data / "metadata", ignore_errors=True)
        (cluster.folder / f"metadata-{node.name}").rename(node.data / "metadata")
    cluster.start(*nodes)
    rows.check_recovered()

    for node in (n2, n3):
        node.stop()
    for node in (n2, n3):
        shutil.rmtree(node.data / "metadata")
    cluster.start(n2, n3)
    recover(cluster, [n1])
    for node in (n2, n3):
        accept_loss_when_blocked(cluster, node)
    rows.check_recovered()


@runbook("Copies and snapshots")
def starting_from_a_snapshot(cluster: Cluster) -> None:
    _, _, n3 = cluster.form()
    rows = Rows(cluster)
    for moves in (False, True):
        snapshot = n3.snapshot(f"round-{rows.rounds}")
        rows.write()
        n3.kill()
        rows.give_up_unreachable(since_round=rows.rounds)

        wait_until("another node leads", lambda: cluster.leader() is not n3)
        n3.put_back(snapshot)
        if moves:
            n3.change_address()
        cluster.start(n3)
        if moves:
            wait_until("n3 knows that it is a copy", lambda: n3.has_logged("is an outdated copy"))
            cluster.run(f"cluster move n3 {n3.address}")
        else:
            wait_until("n3 notices the rollback", lambda: n3.has_logged("was rolled back", "is an old copy"))
        cluster.wait_for_text("cluster status", "blocked")
        cluster.rehearse_and_run("cluster accept-loss n3")
        cluster.wait_for_text("status", "ready yes", n3)
        rows.check_recovered()


@runbook("Copies and snapshots")
def two_processes_for_one_node(cluster: Cluster) -> None:
    n1, n2, n3 = cluster.form()
    rows = Rows(cluster)

    copy = cluster.new_node("n3", n3.snapshot("beside").name)
    cluster.start(copy)
    wait_until("the copy is ignored", lambda: any(node.has_logged("ignoring a second n3") for node in (n1, n2)))
    assert cluster.http_status(copy, "/ready") == 503
    assert n3.address in cluster.run("cluster status").text
    copy.stop()
    rows.check_recovered()

    copy = cluster.new_node("n3", n3.snapshot("instead").name)
    n3.send(signal.SIGSTOP)
    cluster.start(copy)
    wait_until("the copy asks for `cluster move`", lambda: copy.has_logged("stormglass cluster move n3"))
    assert cluster.http_status(copy, "/ready") == 503
    n3.send(signal.SIGCONT)
    assert n3.address in cluster.run("cluster status", n1).text
    copy.stop()
    wait_until("the original serves again", lambda: cluster.http_status(n3, "/ready") == 200)
    rows.check_recovered()


def recover(cluster: Cluster, survivors: list[Node]) -> Node:
    """Recovers on the first survivor whose dry run succeeds, and returns it."""
    able: list[Node] = []

    def look() -> bool:
        able.extend(node for node in survivors if cluster.attempt("cluster recover --dry-run", node).code == 0)
        return bool(able)

    wait_until("a survivor may recover", look)
    former = cluster.identity(able[0])
    cluster.run("cluster recover", able[0])
    wait_until("the cluster has a new id", lambda: cluster.identity(able[0]) != former)
    return able[0]


def rejoin(cluster: Cluster, node: Node, identity: str) -> None:
    cluster.rehearse_and_run(f"cluster rejoin {identity}", node)


@runbook("Lost quorum of voters")
def lost_quorum_of_voters(cluster: Cluster) -> None:
    n1, n2, n3 = cluster.form(secured=True)
    rows = Rows(cluster)
    token = cluster.folder / "token"
    token.touch(mode=0o600)
    token.write_text(cluster.run("access create shop --read locks --token").output)
    cluster.name_in_configurations()
    cluster.refused("cluster recover --dry-run")
    cluster.repair()
    back_up_and_lose(cluster, n2, n3)

    cluster.start(n2, n3)
    cluster.wait_for_text("cluster status", "no leader")
    cluster.refused("cluster recover", n2)
    recover(cluster, [n1])
    for node in (n2, n3):
        accept_loss_when_blocked(cluster, node)
    cluster.wait_until_well()
    cluster.repair()
    rows.check(single=False)
    _, address, *credentials = cluster.connection(n1)
    cluster.local(
        "cluster", "restore", "--into", address, "--backups", "data/backups", "--existing", "keep", *credentials
    )
    rows.check()

    cluster.name_in_configurations()
    n2.stop()
    cluster.start(n2)
    rows.check_recovered()
    cluster.run("get 1-2 --keyspace locks --token-file token", n2)
    cluster.refused("get 1-2 --keyspace users --token-file token", n2)


@runbook("Lost quorum of voters")
def lost_quorum_with_a_late_survivor(cluster: Cluster) -> None:
    """n2 is down during the recovery, and has a keyspace that n1 lacks."""
    n1, n2, *lost = cluster.form(5)
    cluster.run("cluster replication 5")
    rows = Rows(cluster, single=False)
    cluster.repair()
    n1.stop()
    cluster.leader()
    cluster.run("keyspace create late")
    cluster.wait_for_text("keyspace list", "late", n2)
    for node in lost:
        node.lose_disk()

    n2.stop()
    cluster.start(n1, *lost)
    identity = cluster.identity(recover(cluster, [n1]))
    cluster.start(n2)
    cluster.wait_for_text(f"cluster rejoin {identity} --dry-run", "late", n2)
    assert "--discard-changes" in cluster.refused(f"cluster rejoin {identity}", n2).text
    cluster.run(f"cluster rejoin {identity} --discard-changes", n2)
    accept_losses_until_well(cluster)
    rows.check_recovered()
    assert "late" not in cluster.run("keyspace list", n2).text.split()


def accept_losses_until_well(cluster: Cluster) -> None:
    """Runs each `accept-loss` that the status shows."""

    def look() -> bool:
        status = cluster.attempt("cluster status").text
        if "accept-loss" in status:
            cluster.rehearse_and_run(find(r"(cluster accept-loss n\d+)", status))
        return set(cluster.states().values()) == {"well"}

    wait_until("no rebuild waits for a lost disk", look)


def split_metadata(cluster: Cluster) -> None:
    """Only n2 and n3 get a change. Then n2 forgets it and forms a majority with n1, while n3 stays stopped."""
    n1, n2, n3 = cluster.nodes
    n1.stop()
    cluster.leader()
    snapshot = n2.snapshot()
    cluster.eventually("metadata set history outdated")
    cluster.wait_for_text("metadata history", "set history", n3)
    n3.stop()
    n2.kill()
    n2.put_back(snapshot)
    cluster.start(n1, n2)
    cluster.wait_until_ready(n1, n2)
    cluster.run("metadata set later history")


def rebuild_outdated(cluster: Cluster, node: Node, deleted: Path) -> None:
    cluster.start(node)
    cluster.wait_for_text("health", "differs from the leader's", node)
    assert cluster.refused("get 1-2 --consistency one", node).code != 1

    node.stop()
    cluster.leader()
    shutil.rmtree(deleted)
    cluster.start(node)
    accept_losses_until_well(cluster)
    cluster.repair()
    assert "outdated" not in cluster.run("metadata history", node).text
    cluster.run("metadata set history outdated")


@runbook("Diverged metadata")
def diverged_metadata(cluster: Cluster) -> None:
    _, _, n3 = cluster.form()
    rows = Rows(cluster, single=False)
    cluster.repair()
    split_metadata(cluster)
    rows.write()
    rebuild_outdated(cluster, n3, deleted=n3.data)
    rows.check_recovered()


@runbook("Diverged metadata")
def diverged_metadata_with_merged_rows(cluster: Cluster) -> None:
    """Without linearizable keyspaces, the outdated node keeps its rows."""
    _, _, n3 = cluster.form()
    cluster.run("batch put kept old replaced old deleted old --consistency all")
    split_metadata(cluster)
    cluster.run("put replaced new --timeout 10s")
    cluster.run("delete deleted --timeout 10s")
    rebuild_outdated(cluster, n3, deleted=n3.data / "metadata")
    found = cluster.run("scan --json --consistency all --timeout 10s", n3).values
    assert {row["key"]: row["value"] for row in found} == {"kept": "old", "replaced": "new"}


@runbook("Full disk")
def full_disk(cluster: Cluster) -> None:
    n1, n2, n3 = cluster.plan()
    volume = SmallVolume(cluster, n3)
    cluster.start(n1, n2, n3)
    cluster.wait_until_well()
    rows = Rows(cluster)
    cluster.run("keyspace create junk")
    cluster.run("put some junk --keyspace junk")
    cluster.run("cluster backup")

    volume.fill()
    rows.write(single=False)
    cluster.wait_for_state(n3, "full")
    cluster.refused("health", n3)
    rows.check(n3, "quorum")
    n3.stop()
    cluster.start(n3)
    cluster.wait_for_state(n3, "full")
    cluster.rehearse_and_run("keyspace truncate junk")
    cluster.rehearse_and_run("keyspace drop junk")

    backups = [*n3.launcher, cluster.program, "backups", str(volume.path / "backups/n3")]
    for arguments in (backups, [*backups, "--remove", "1"]):
        assert cluster.execute(arguments).code == 0
    volume.free()
    cluster.eventually("health", n3)

    n4 = cluster.new_node("n4")
    cluster.start(n4)
    cluster.run(f"cluster add n4 {n4.address}")
    cluster.run("cluster weigh n3 50")
    cluster.run("cluster rebalance")
    rows.check_recovered()


@runbook("Hung or failed disk")
def hung_or_failed_disk(cluster: Cluster) -> None:
    n1, n2, n3 = cluster.plan()
    faults = Faults(cluster, n3)
    cluster.start(n1, n2, n3)
    cluster.wait_until_well()
    rows = Rows(cluster)
    for fault, symptom, state in [
        ("hang", "the disk is hung", "hung"),
        ("fail", "read-only after a failure", "read-only"),
    ]:
        with faults.during(fault):
            rows.write(single=False)
            cluster.wait_for_text("health", symptom, n3)
            cluster.wait_for_state(n3, state)
            rows.check(level="quorum", single=False)
        cluster.eventually("health", n3)
        rows.check_recovered()
    assert int(cluster.run("status --json", n3).values[0]["reopenings"]) > 0


@runbook("Clock skew")
def clock_skew(cluster: Cluster) -> None:
    n1, n2, n3 = nodes = cluster.plan()
    other_faults, faults = Faults(cluster, n2), Faults(cluster, n3)

    def symptoms(node: Node) -> list[str]:
        lines = cluster.attempt("status", node).output.splitlines()
        return [
            " ".join(line.split()) for line in lines if line.startswith(("ready", "not_ready_reason", "clock_jump"))
        ]

    def verify() -> None:
        wait_until("every node is only ready", lambda: all(symptoms(node) == ["ready yes"] for node in nodes))
        assert "can write" in cluster.run("health", n3).text
        rows.check_recovered()

    cluster.start(*nodes)
    cluster.wait_until_well()
    rows = Rows(cluster)

    # A running node ignores a jump, although it is longer than the TTLs.
    with faults.during("clock", 24 * 3600):
        wait_until("n3 logs the jump", lambda: n3.has_logged("the wall clock has jumped"))
        assert any(line.startswith("clock_jump") for line in symptoms(n3))
        rows.check(n3)
    verify()

    # So does a majority, for five minutes.
    with other_faults.during("clock", 24 * 3600), faults.during("clock", 24 * 3600):
        wait_until("n2 logs the jump", lambda: n2.has_logged("the wall clock has jumped"))
        rows.write()
        rows.check(n2)
    verify()

    n3.stop()
    with faults.during("clock", 5):
        cluster.start(n3)
        cluster.wait_for_text("health", "the clock of n3 differs from most other nodes", n3)
        assert "clock_skew" in cluster.refused("put skewed value --json", n3).text
        assert "ready no" in symptoms(n3)
        assert symptoms(n1) == symptoms(n2) == ["ready yes"]
        rows.write(single=False)
    verify()


@runbook("Overload")
def overload(cluster: Cluster) -> None:
    """Large writes to one key pile up on a replica whose disk stalls."""
    n1, n2, n3 = cluster.plan()
    faults = Faults(cluster, n3)
    cluster.start(n1, n2, n3)
    cluster.wait_until_well()
    rows = Rows(cluster)
    cluster.run("keyspace create busy")
    (cluster.folder / "value").write_bytes(bytes(1 << 20))

    def sheds() -> bool:
        cluster.run("put popular --file value --keyspace busy --timeout 10s")
        return int(cluster.attempt("status --json", n3).values[0]["replica_overloaded"]) > 0

    with faults.during("hang"):
        cluster.refused("put popular value --keyspace busy --consistency all")
        wait_until("n3 sheds requests", sheds)
        assert "n3" in cluster.run("system pressure --all").text
        assert "n3" in cluster.run("system requests --all").text

    def is_hot() -> bool:
        cluster.run("batch get --keyspace busy" + " popular" * 100)
        return "popular" in cluster.run("hot").text

    cluster.eventually("put popular small --keyspace busy --consistency all")
    wait_until("the key is reported as hot", is_hot)
    rows.check_recovered()


@runbook("Repairing on demand")
def repairing_on_demand(cluster: Cluster) -> None:
    n1, n2, n3 = nodes = cluster.plan()
    for node in nodes:
        node.settings["hints"] = 0
    cluster.start(*nodes)
    cluster.wait_until_well()
    rows = Rows(cluster)
    n3.stop()
    rows.write(single=False)
    failed = cluster.refused("repair")
    assert failed.code == 1 and "n3" in failed.text, failed.text

    cluster.start(n3)
    cluster.wait_until_well()
    cluster.repair()
    assert "equal" in cluster.run("repair status").text
    # No read has repaired n3, which now answers alone.
    n1.stop()
    n2.stop()
    found = cluster.run("scan --all --json --consistency one", n3).values
    assert {row["key"]: row["value"] for row in found} == rows.values[""]
