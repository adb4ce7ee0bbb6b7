"""Runs the nodes and the probes of compose.yaml and kubernetes.yaml as processes, and uses their DynamoDB endpoint.

    python3 .ci/dynamodb/containers.py STORMGLASS

Each container's paths become a folder, and its addresses one of loopback. No container engine takes part.
"""

import contextlib
import json
import os
import secrets
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import yaml
from generator import table
from servers import isolate

DEPLOY = Path(__file__).resolve().parents[2] / "cluster/deploy"
NUMBERS = (1, 2, 3)


def with_hosts(hosts: Path, *command: str) -> list[str]:
    return ["unshare", "-m", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(hosts), *command]


@dataclass
class Container:
    folder: Path
    number: int
    host: str
    arguments: list[str]
    variables: dict[str, str]
    readiness: list[str]
    liveness: list[str] | None = None

    @property
    def address(self) -> str:
        return f"127.0.0.1{self.number}"

    def outside(self, text: str) -> str:
        for path in ("/certs", "/var/lib/stormglass", "/etc/stormglass"):
            text = text.replace(path, f"{self.folder}{path}")
        return text.replace("0.0.0.0", self.address)

    def start(self, program: str, hosts: Path) -> subprocess.Popen[bytes]:
        (self.folder / "var/lib/stormglass").mkdir(parents=True)
        variables = os.environ | {name: self.outside(value) for name, value in self.variables.items()}
        with (self.folder / "log").open("wb") as log:
            command = with_hosts(hosts, program, *map(self.outside, self.arguments))
            return subprocess.Popen(command, env=variables, stdout=log, stderr=log)

    def passes(self, curl: list[str]) -> bool:
        command = [*map(self.outside, curl), "--noproxy", "*", "--connect-to", f"::{self.address}:"]
        return subprocess.run(command, capture_output=True, check=False).returncode == 0


def compose(folder: Path) -> list[Container]:
    services = yaml.safe_load((DEPLOY / "compose.yaml").read_text())["services"]
    containers = []
    for number, (name, service) in zip(NUMBERS, services.items(), strict=True):
        shutil.copytree(folder / "certs" / name, folder / name / "certs")
        readiness = service["healthcheck"]["test"][1:]
        containers.append(Container(folder / name, number, name, ["serve"], service["environment"], readiness))
    return containers


def kubernetes(folder: Path) -> list[Container]:
    objects = {entry["kind"]: entry for entry in yaml.safe_load_all((DEPLOY / "kubernetes.yaml").read_text())}
    [spec] = objects["StatefulSet"]["spec"]["template"]["spec"]["containers"]
    ports = {port["name"]: port["containerPort"] for port in spec["ports"]}

    def probe(name: str) -> list[str]:
        get = spec[name]["httpGet"]
        url = f"{get['scheme'].lower()}://127.0.0.1:{ports[get['port']]}{get['path']}"
        # The kubelet does not verify certificates.
        return ["curl", "--fail", "--insecure", "--max-time", str(spec[name]["timeoutSeconds"]), url]

    containers = []
    for number in NUMBERS:
        name = f"n{number}"
        variables = {each["name"]: each["value"].replace("$(INDEX)", str(number)) for each in spec["env"][1:]}
        probes = probe("readinessProbe"), probe("livenessProbe")
        pod = Container(folder / name, number, f"stormglass-{number}.stormglass", spec["args"], variables, *probes)
        shutil.copytree(folder / "certs" / name, pod.folder / "certs")
        for ending in ("crt", "key"):
            (pod.folder / f"certs/tls.{ending}").rename(pod.folder / f"certs/{name}.{ending}")
        (pod.folder / "etc/stormglass").mkdir(parents=True)
        (pod.folder / "etc/stormglass/node.yaml").write_text(pod.outside(objects["ConfigMap"]["data"]["node.yaml"]))
        containers.append(pod)
    return containers


def wait_until(what: str, container: Container, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < deadline, f"not true: {what}\n{(container.folder / 'log').read_text()}"
        time.sleep(0.1)
    print(f"  {what}", flush=True)


def check(program: str, folder: Path, read: Callable[[Path], list[Container]]) -> None:
    def output(*command: str) -> str:
        return subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, text=True, check=True).stdout

    output(program, "cert", "init", *(f"n{number}=stormglass-{number}.stormglass,127.0.0.11" for number in NUMBERS))
    key = secrets.token_hex(32)
    for owner in ("root", "n1", "n2", "n3"):
        (folder / "certs" / owner / "dynamodb.key").write_text(key)
    containers = read(folder)
    hosts = folder / "hosts"
    hosts.write_text("".join(f"{container.address} {container.host}\n" for container in containers))
    first = containers[0]
    with contextlib.ExitStack() as processes:

        def start(container: Container) -> subprocess.Popen[bytes]:
            process = processes.enter_context(container.start(program, hosts))
            processes.callback(process.kill)
            return process

        start(first)
        listens = [word for word in first.readiness if word != "--fail"]
        wait_until("one node answers its probe", first, lambda: first.passes(listens))
        assert not first.passes(first.readiness), "one node of three is ready"
        others = [start(container) for container in containers[1:]]
        wait_until("three nodes are ready", first, lambda: all(each.passes(each.readiness) for each in containers))
        as_root = ["--certs", "certs/root", "--node", f"{first.address}:7101"]
        output(*with_hosts(hosts, program, "access", "create", "shop", "--admin", "orders", *as_root))
        token = ["access", "token", "shop", "--dynamodb-key", "certs/root/dynamodb.key", "--json"]
        access = json.loads(output(*with_hosts(hosts, program, *token, *as_root)))
        create = ["curl", "--fail", "--cacert", "/certs/ca.crt", "https://127.0.0.1:8000/"]
        create += ["-H", "X-Amz-Target: DynamoDB_20120810.CreateTable", "-d", json.dumps(table("orders", "sorted"))]
        assert not first.passes(create), "an unsigned request was served"
        create += ["--aws-sigv4", "aws:amz:us-east-1:dynamodb"]
        create += ["--user", f"{access['access_key_id']}:{access['secret_access_key']}"]
        wait_until("a signed request creates a table", first, lambda: first.passes(create))
        for process in others:
            process.kill()
        wait_until("a node without a majority is not ready", first, lambda: not first.passes(first.readiness))
        assert first.liveness is None or first.passes(first.liveness), "it would be restarted"


def main() -> None:
    isolate()
    for read in (compose, kubernetes):
        print(read.__name__, flush=True)
        with tempfile.TemporaryDirectory() as name:
            check(os.path.abspath(sys.argv[1]), Path(name), read)


if __name__ == "__main__":
    main()
