"""Three secured nodes behind HAProxy, each in a network namespace of its own, restarted one by one under load.

    main.py STORMGLASS HAPROXY

As a pod does, a node gets a new address at every start, and its name follows seconds later. HAProxy's default check must never
fail on a node that was left alone, and every acknowledged write must be there at the end. Needs unshare, nsenter and ip.
"""

import csv
import http.client
import itertools
import os
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path

from dns_server import Names

GATEWAY, NAME_DELAY, NODES = "10.9.0.254", 3, ["n1", "n2", "n3"]

# A check's interval is also its time limit. So each node is listed several times, to check it often without failing a busy machine.
COPIES = ["", "b", "c", "d"]

HAPROXY = f"""
global
    stats socket unix@haproxy.socket
    maxconn 200
    log stdout local0 notice
defaults
    mode tcp
    timeout connect 1s
    timeout client 10s
    timeout server 10s
    timeout check 3s
    option redispatch
    log global
    option log-health-checks
resolvers names
    nameserver only {GATEWAY}:53
    hold nx 1s
listen stormglass
    bind 127.0.0.1:8443
    option httpchk GET /ready
    default-server check check-ssl ca-file certs/ca.crt inter 1s resolvers names resolve-prefer ipv4 init-addr none
    default-server resolve-opts allow-dup-ip
""" + "".join(f"    server {node}{copy} {node}.db.test:8101\n" for copy in COPIES for node in NODES)


def run(*words: str) -> str:
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True).stdout


def wait_until(what: str, holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 90
    while not holds():
        assert time.monotonic() < deadline, f"timed out until {what}"
        time.sleep(0.1)


def backends() -> dict[str, dict[str, str]]:
    with socket.socket(socket.AF_UNIX) as stats:
        stats.connect("haproxy.socket")
        stats.sendall(b"show stat\n")
        return {row["svname"]: row for row in csv.DictReader(stats.makefile())}


def is_ready(node: str) -> bool:
    rows = [row for name, row in backends().items() if name.startswith(node)]
    return all(row["status"] == "UP" and row["check_status"].endswith("L7OK") for row in rows)


class Pods:
    def __init__(self, program: str) -> None:
        self.program = program
        self.names = Names(GATEWAY)
        self.hosts = itertools.count(1)
        self.processes: dict[str, subprocess.Popen[bytes]] = {}

    def start(self, node: str) -> None:
        host = next(self.hosts)
        script = f"read ready && exec {self.program} serve --config {node}.yaml 2>>{node}.log"
        pod = subprocess.Popen(["unshare", "-n", "sh", "-c", script], stdin=subprocess.PIPE)
        self.processes[node] = pod
        wait_until(
            "the namespace exists", lambda: os.readlink(f"/proc/{pod.pid}/ns/net") != os.readlink("/proc/self/ns/net")
        )
        run(*f"ip link add pod{host} master pods up type veth peer name eth0 netns {pod.pid}".split())
        for command in ["link set lo up", f"address add 10.9.0.{host}/24 dev eth0", "link set eth0 up"]:
            run("nsenter", "-t", str(pod.pid), "-n", "ip", *command.split())
        assert pod.stdin
        pod.stdin.write(b"\n")
        pod.stdin.close()
        threading.Timer(NAME_DELAY, self.names.records.update, [{f"{node}.db.test": f"10.9.0.{host}"}]).start()

    def stop(self, node: str) -> None:
        self.processes[node].terminate()
        assert self.processes.pop(node).wait(60) == 0, f"{node} did not stop cleanly"


class Load:
    """Writes new keys through HAProxy."""

    def __init__(self) -> None:
        self.acknowledged: set[str] = set()
        self.failed: list[str] = []
        self.is_over = False
        self.threads = [threading.Thread(target=self.write, args=[number], daemon=True) for number in range(4)]
        for thread in self.threads:
            thread.start()

    def write(self, client: int) -> None:
        context = ssl.create_default_context(cafile="certs/ca.crt")
        context.load_cert_chain("certs/root/tls.crt", "certs/root/tls.key")
        connection = http.client.HTTPSConnection("localhost", 8443, timeout=3, context=context)
        for number in itertools.takewhile(lambda _: not self.is_over, itertools.count()):
            key = f"{client}-{number}"
            try:
                connection.request("PUT", f"/v1/keys/{key}", key)
                response = connection.getresponse()
                response.read()
                (self.acknowledged.add if response.status == 200 else self.failed.append)(key)
            except (OSError, http.client.HTTPException):
                self.failed.append(key)
                connection.close()
            if number % 50 == 0:
                connection.close()
            time.sleep(0.005)

    def stop(self) -> None:
        self.is_over = True
        for thread in self.threads:
            thread.join()


def prepare(program: str) -> None:
    for command in ["link set lo up", "link add pods up type bridge", f"address add {GATEWAY}/24 dev pods"]:
        run("ip", *command.split())
    for name, text in [("resolv.conf", f"nameserver {GATEWAY}\n"), ("nsswitch.conf", "hosts: files dns\n")]:
        Path(name).write_text(text)
        run("mount", "--bind", name, f"/etc/{name}")
    run(program, "cert", "init", *(f"{node}={node}.db.test" for node in NODES))
    members = ", ".join(f"{node}: '{node}.db.test:7101'" for node in NODES)
    for node in NODES:
        # n3 has to wait until its own name resolves to its new address.
        listen = "" if node == "n3" else "listen: 0.0.0.0:7101\n"
        keys = f"node: {node}\ndata: data-{node}\nnodes: {{ {members} }}\nhttp: 0.0.0.0:8101\nsecurity: {{ certs: certs/{node} }}\n"
        Path(f"{node}.yaml").write_text(keys + listen)
    Path("haproxy.cfg").write_text(HAPROXY)
    os.environ["STORMGLASS_CERTS"] = "certs/root"
    os.environ["STORMGLASS_NODE"] = ",".join(f"{node}.db.test:7101" for node in NODES)


def restart(pods: Pods, node: str) -> None:
    asked = [pods.program, "cluster", "ok-to-stop", node]
    wait_until(f"{node} can stop", lambda: subprocess.run(asked, check=False, capture_output=True).returncode == 0)
    before, began = backends(), time.monotonic()
    pods.stop(node)
    wait_until(
        f"HAProxy misses {node}", lambda: all(backends()[node + copy]["status"][:4] == "DOWN" for copy in COPIES)
    )
    pods.start(node)
    wait_until(f"{node} is ready again", lambda: is_ready(node))
    print(f"{node} is ready at its new address after {time.monotonic() - began:.0f} s", flush=True)
    time.sleep(2)
    after = backends()
    for other in (other + copy for other in NODES for copy in COPIES if other != node):
        assert after[other]["chkfail"] == before[other]["chkfail"], f"a check of {other} failed while {node} restarted"


def exercise(program: str, haproxy: str) -> None:
    prepare(program)
    pods = Pods(program)
    with (
        open("haproxy.log", "w") as log,
        subprocess.Popen([haproxy, "-f", "haproxy.cfg"], stdout=log, stderr=log) as proxy,
    ):
        try:
            for node in NODES:
                pods.start(node)
            wait_until("HAProxy runs", Path("haproxy.socket").exists)
            wait_until("the cluster has formed", lambda: all(map(is_ready, NODES)))
            load = Load()
            for node in NODES * 2:
                restart(pods, node)
            load.stop()
            stored = {line.split("\t")[0] for line in run(program, "scan", "--all", "--timeout", "10s").splitlines()}
            assert len(load.acknowledged) > 1000, f"only {len(load.acknowledged)} writes were acknowledged"
            assert load.acknowledged <= stored, f"{len(load.acknowledged - stored)} acknowledged writes are lost"
            print(f"no check of a ready node failed; all {len(load.acknowledged)} acknowledged writes are there")
            print(f"{len(load.failed)} writes failed")
        finally:
            for process in [proxy, *pods.processes.values()]:
                process.kill()


if __name__ == "__main__":
    programs = [os.path.abspath(found) for found in map(shutil.which, sys.argv[1:]) if found]
    if len(programs) != 2 or len(sys.argv) != 3:
        sys.exit(__doc__)
    if "IS_ISOLATED" not in os.environ:
        os.environ.update(IS_ISOLATED="1", PATH=os.environ["PATH"] + ":/usr/sbin:/sbin")
        os.execvp("unshare", ["unshare", "-rnm", sys.executable, os.path.abspath(__file__), *programs])
    folder = tempfile.mkdtemp(prefix="deployment.")
    os.chdir(folder)
    print(f"the logs are in {folder} until the run succeeds", flush=True)
    exercise(*programs)
    shutil.rmtree(folder)
