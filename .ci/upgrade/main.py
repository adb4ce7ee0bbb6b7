"""Upgrades a cluster one node at a time under load, rolls one back, turns on TLS and rotates the CA.

    main.py OLD_STORMGLASS NEW_STORMGLASS STORM [OLD_CLUSTER_VERSION]

The old program must have the given cluster version, or without one a lower version than the new program.
No acknowledged write may be lost, the history must be linearizable, and 99.9% of the requests must succeed.
"""

import json
import shutil
import ssl
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from load import KEYSPACES, Load
from nodes import Cluster

# How long the load runs after each step.
STEP_SECONDS = 4


def cluster_version(cluster: Cluster) -> int:
    return int(json.loads(cluster.command("cluster", "status", "--json").stdout)["transitions"]["cluster_version"])


def upgrade(cluster: Cluster, old: str, new: str, old_version: int | None) -> Iterator[str]:
    first, second, third = cluster.nodes
    for node, program in [(first, new), (second, new), (first, old), (first, new), (third, new)]:
        yield f"{'upgrade' if program == new else 'roll back'} {node.name}"
        cluster.restart(node, program)
    yield "raise the cluster version"
    before = cluster_version(cluster)
    if old_version not in (None, before):
        raise RuntimeError(f"{old} is another release: its cluster is at version {before}, not {old_version}")
    newest = json.loads(cluster.must("cluster", "upgrade", "--json"))["cluster_version"]
    if cluster_version(cluster) != newest:
        raise RuntimeError(f"the cluster is not at version {newest} after its upgrade")
    if old_version is None and newest <= before:
        raise RuntimeError(f"{old} is not an older release: its cluster was at version {before} already")
    yield "use the old client"
    cluster.must("put", "written", "by the old client", program=old)
    cluster.must("keyspace", "create", "of-the-old-client", program=old)


def turn_on_tls(cluster: Cluster, new: str) -> Iterator[str]:
    cluster.must("cert", "init", *(node.name for node in cluster.nodes))
    cluster.token = cluster.must("access", "create", "load", "--read", "*", "--write", "*", "--token")
    cluster.tls = ssl.create_default_context(cafile=cluster.folder / "certs/ca.crt")
    for mode in ["permissive", "enforced"]:
        for node in cluster.nodes:
            yield f"make {node.name} {mode}"
            cluster.restart(node, new, mode)
        cluster.credentials = ["--certs", "certs/root"]


def rotate_ca(cluster: Cluster) -> Iterator[str]:
    folder, holders = cluster.folder, ["root", *(node.name for node in cluster.nodes)]
    cluster.must("cert", "init", *holders[1:], "--dir", "new")
    authorities = [(folder / name / "ca.crt").read_text() for name in ("certs", "new")]
    yield "trust both CAs"
    for holder in holders:
        (folder / "certs" / holder / "ca.crt").write_text("".join(authorities))
    cluster.tls = ssl.create_default_context(cadata="".join(authorities))
    yield "replace the certificates"
    for holder in holders:
        for name in ("tls.crt", "tls.key"):
            shutil.copy(folder / "new" / holder / name, folder / "certs" / holder / name)
    yield "remove the old CA"
    for holder in holders:
        (folder / "certs" / holder / "ca.crt").write_text(authorities[1])
    cluster.tls = ssl.create_default_context(cadata=authorities[1])


def run(cluster: Cluster, old: str, new: str, storm: str, old_version: int | None) -> list[str]:
    """Returns the violations."""
    for node in cluster.nodes:
        cluster.start(node, old)
    for node in cluster.nodes:
        cluster.put_in_service(node)
    for name, (options, _) in KEYSPACES.items():
        cluster.must("keyspace", "create", name, *options, program=old)
    load = Load(cluster, clients=6)
    for steps in [upgrade(cluster, old, new, old_version), turn_on_tls(cluster, new), rotate_ca(cluster)]:
        for step in steps:
            time.sleep(STEP_SECONDS)
            load.phase = step
            print(f"{load.requests:>7} requests, {load.failures.total()} failed; next: {step}", flush=True)
    time.sleep(STEP_SECONDS)
    load.stop()

    for failure, count in load.failures.items():
        print(f"{count} x {failure}")
    share = 1 - load.failures.total() / load.requests
    violations = [f"lost: {write}" for write in load.lost()]
    print(
        f"{share:.3%} of {load.requests} requests succeeded; {len(violations)} of {len(load.acknowledged)} writes lost"
    )
    if share < 0.999:
        violations.append("fewer than 99.9% of the requests succeeded")
    history = cluster.folder / "history.jsonl"
    history.write_text("\n".join(load.history))
    if subprocess.run([storm, "check", str(history), "--model", "register"], check=False).returncode != 0:
        violations.append("`storm check` did not pass the history")
    if cluster_version(cluster) == old_version:
        print("the cluster version has not changed, so the old program must still serve the data")
        cluster.restart(cluster.nodes[0], old, "enforced")
        return violations
    return violations + refuses_newer_data(cluster, old)


def refuses_newer_data(cluster: Cluster, old: str) -> list[str]:
    node = cluster.nodes[0]
    cluster.stop(node)
    cluster.start(node, old)
    assert node.process is not None
    code = node.process.wait(timeout=60)
    print(f"the old program on the new data: {(cluster.folder / 'n1.log').read_text().splitlines()[-1]}")
    return [] if code in (2, 3) else [f"the old program ended with exit code {code} on the new data"]


def main() -> int:
    old, new, storm = (str(Path(program).resolve()) for program in sys.argv[1:4])
    old_version = int(sys.argv[4]) if len(sys.argv) > 4 else None
    folder = Path(tempfile.mkdtemp(prefix="upgrade-"))
    cluster = Cluster(folder, new)
    print(f"data and logs: {folder}")
    try:
        violations = run(cluster, old, new, storm, old_version)
    finally:
        for node in cluster.nodes:
            cluster.stop(node)
    print("\n".join(violations[:20]) or "passed")
    if not violations:
        shutil.rmtree(folder)
    return 1 if violations else 0


if __name__ == "__main__":
    sys.exit(main())
