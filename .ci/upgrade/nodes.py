"""Three node processes on loopback, each of which can be restarted with another program or configuration."""

import http.client
import socket
import ssl
import subprocess
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path


def free_port() -> int:
    """A port below the ephemeral range, so that no outgoing connection takes it while its node is down."""
    for port in range(PORTS[-1] + 1, 30_000):
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) != 0:
                PORTS.append(port)
                return port
    raise RuntimeError("no free port")


PORTS = [24_100]


def wait_until(what: str, look: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 120
    while not look():
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting until {what}")
        time.sleep(0.1)


@dataclass
class Node:
    name: str
    port: int = field(default_factory=free_port)
    http_port: int = field(default_factory=free_port)
    process: subprocess.Popen[bytes] | None = None
    has_tls: bool = False
    # As in a load balancer: a node gets requests once it is ready, and is stopped only when they have finished.
    is_in_service: bool = False
    requests_in_flight: int = 0


class Cluster:
    def __init__(self, folder: Path, tools: str) -> None:
        self.folder, self.tools = folder, tools
        self.nodes = [Node(f"n{number}") for number in (1, 2, 3)]
        self.lock = threading.Lock()
        self.tls: ssl.SSLContext | None = None
        self.token = ""
        self.credentials: list[str] = []

    def command(self, *words: str, program: str = "") -> subprocess.CompletedProcess[str]:
        node = next((node for node in self.nodes if node.is_in_service), self.nodes[0])
        connection = [] if words[0] == "cert" else ["--node", f"127.0.0.1:{node.port}", *self.credentials]
        arguments = [program or self.tools, *words, *connection]
        return subprocess.run(arguments, cwd=self.folder, capture_output=True, text=True, check=False)

    def must(self, *words: str, program: str = "") -> str:
        done = self.command(*words, program=program)
        if done.returncode != 0:
            raise RuntimeError(f"{' '.join(words)}: {done.stdout}{done.stderr}")
        return done.stdout.strip()

    def connect(self, node: Node) -> http.client.HTTPConnection:
        if node.has_tls:
            return http.client.HTTPSConnection("127.0.0.1", node.http_port, timeout=10, context=self.tls)
        return http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=10)

    def start(self, node: Node, program: str, mode: str = "") -> None:
        members = ", ".join(f"{other.name}: '127.0.0.1:{other.port}'" for other in self.nodes)
        security = f"security: {{ certs: certs/{node.name}, mode: {mode} }}\n" if mode else ""
        config = self.folder / f"{node.name}.yaml"
        config.write_text(f"node: {node.name}\ndata: {node.name}\nnodes: {{ {members} }}\n{security}")
        with (self.folder / f"{node.name}.log").open("ab") as log:
            arguments = [program, "serve", "--config", str(config), "--http", f"127.0.0.1:{node.http_port}"]
            node.process = subprocess.Popen(arguments, stdout=log, stderr=log)
        node.has_tls = bool(mode)

    def is_ready(self, node: Node) -> bool:
        connection = self.connect(node)
        try:
            connection.request("GET", "/ready")
            return connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()

    def put_in_service(self, node: Node) -> None:
        wait_until(f"{node.name} is ready", lambda: self.is_ready(node))
        node.is_in_service = True

    def stop(self, node: Node) -> None:
        with self.lock:
            node.is_in_service = False
        wait_until(f"the requests to {node.name} have finished", lambda: node.requests_in_flight == 0)
        if node.process is not None:
            node.process.terminate()
            node.process.wait()

    def restart(self, node: Node, program: str, mode: str = "") -> None:
        """The procedure of cluster/docs/upgrading.md."""
        wait_until(f"{node.name} may stop", lambda: self.command("cluster", "ok-to-stop", node.name).returncode == 0)
        self.stop(node)
        self.start(node, program, mode)
        self.put_in_service(node)
