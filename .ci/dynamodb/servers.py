"""Starts nodes and emulators on loopback, and sends them unsigned DynamoDB requests."""

import contextlib
import http.client
import json
import os
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Json = dict[str, Any]

HEADERS = {
    "Content-Type": "application/x-amz-json-1.0",
    "X-Amz-Date": "20260101T000000Z",
    "Authorization": "AWS4-HMAC-SHA256 Credential=dummy/20260101/us-east-1/dynamodb/aws4_request, "
    "SignedHeaders=host, Signature=0",
}
PORTS = iter(range(26_000 + os.getpid() % 100 * 20, 30_000))


def free_port() -> int:
    """A port below the ephemeral range, so that no outgoing connection takes it while its server is down."""
    for port in PORTS:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) != 0:
                return port
    raise RuntimeError("no free port")


class Server:
    def __init__(self, arguments: list[str], port: int, log: Path) -> None:
        self.arguments, self.port, self.log = arguments, port, log
        self.url = f"http://127.0.0.1:{port}"
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=30)
        self.start()

    def start(self) -> None:
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(self.arguments, stdout=log, stderr=log, cwd=self.log.parent)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()
        self.connection.close()

    def call(self, operation: str, request: Json) -> tuple[int, Json]:
        headers = HEADERS | {"X-Amz-Target": f"DynamoDB_20120810.{operation}"}
        self.connection.request("POST", "/", json.dumps(request).encode(), headers)
        response = self.connection.getresponse()
        return response.status, json.loads(response.read() or b"{}")

    def must(self, operation: str, request: Json) -> Json:
        status, answer = self.call(operation, request)
        if status != 200:
            raise RuntimeError(f"{operation} at {self.url}: {answer}")
        return answer

    def wait_until_ready(self) -> None:
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline and self.process.poll() is None:
            try:
                if self.call("ListTables", {})[0] == 200:
                    return
            except OSError:
                self.connection.close()
            time.sleep(0.1)
        raise RuntimeError(f"{self.arguments[0]} did not start: {self.log.read_text()[-2000:]}")


@contextlib.contextmanager
def running(servers: list[Server]) -> Iterator[list[Server]]:
    try:
        for server in servers:
            server.wait_until_ready()
        yield servers
    finally:
        for server in servers:
            server.kill()


def nodes(program: str, folder: Path, count: int, settings: str = "") -> list[Server]:
    members = ", ".join(f"n{number}: '127.0.0.1:{free_port()}'" for number in range(1, count + 1))
    servers = []
    for number in range(1, count + 1):
        config, port = folder / f"n{number}.yaml", free_port()
        config.write_text(f"node: n{number}\ndata: n{number}\nnodes: {{ {members} }}\n{settings}\n")
        arguments = [os.path.abspath(program), "serve", "--config", str(config), "--dynamodb", f"127.0.0.1:{port}"]
        servers.append(Server(arguments, port, folder / f"n{number}.log"))
    return servers


def local(program: str, folder: Path, *options: str) -> Server:
    port = free_port()
    return Server([os.path.abspath(program), "local", "--port", str(port), *options], port, folder / "local.log")


def isolate() -> None:
    """Runs this script again in a network namespace that has only loopback, unless it is in one."""
    if socket.if_nameindex() != [(1, "lo")] and "STORMGLASS_ISOLATED" not in os.environ:
        command = ["unshare", "-Urn", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, *sys.argv]
        os.execvpe(command[0], command, os.environ | {"STORMGLASS_ISOLATED": "1"})


def emulator(program: str, folder: Path, *options: str) -> Server:
    """dynoxide, dynalite or moto_server, which all take these two flags."""
    port = free_port()
    arguments = [os.path.abspath(program), "--host", "127.0.0.1", "--port", str(port), *options]
    return Server(arguments, port, folder / f"{Path(program).name}.log")


def environment(server: Server) -> dict[str, str]:
    """For an AWS client, which can then reach nothing but this server."""
    own = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
    own |= {"AWS_ACCESS_KEY_ID": "dummy", "AWS_SECRET_ACCESS_KEY": "dummy", "AWS_EC2_METADATA_DISABLED": "true"}
    return own | {"AWS_DEFAULT_REGION": "us-east-1", "AWS_ENDPOINT_URL_DYNAMODB": server.url}
