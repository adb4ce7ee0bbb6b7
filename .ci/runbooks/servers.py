"""Node processes on loopback, and the commands that an operator runs against them."""

import http.client
import itertools
import json
import os
import re
import shlex
import shutil
import signal
import socket
import ssl
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

# Outgoing connections come from 127.0.0.1, so none takes the port of a node that is down.
HOST = "127.0.43.1"
PORTS = itertools.count(int(os.environ.get("FIRST_PORT", "43000")))
PATIENCE_SECONDS = 90


def free_port() -> int:
    while True:
        port = next(PORTS)
        with socket.socket() as probe:
            try:
                probe.bind((HOST, port))
            except OSError:
                continue
        return port


def wait_until(what: str, look: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not look():
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting until {what}")
        time.sleep(0.3)


def find(pattern: str, text: str) -> str:
    found = re.search(pattern, text)
    assert found, f"no {pattern!r} in {text!r}"
    return found[1]


@dataclass
class Result:
    code: int
    output: str
    errors: str

    @property
    def text(self) -> str:
        """Both streams on one line, because messages are wrapped."""
        return " ".join(f"{self.output} {self.errors}".split())

    @property
    def values(self) -> list[Any]:
        return [json.loads(line) for line in self.output.splitlines()]


@dataclass
class Node:
    name: str
    data: Path
    port: int = field(default_factory=free_port)
    http_port: int = field(default_factory=free_port)
    settings: dict[str, object] = field(default_factory=dict)
    # The command that the program is started through, such as `env`.
    launcher: list[str] = field(default_factory=list)
    process: subprocess.Popen[bytes] | None = None
    log: Path | None = None

    @property
    def address(self) -> str:
        return f"{HOST}:{self.port}"

    @property
    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def has_logged(self, *phrases: str) -> bool:
        """Whether the log has one of the phrases since the last start."""
        assert self.log
        text = self.log.read_text()
        return any(phrase in text for phrase in phrases)

    def send(self, number: signal.Signals) -> None:
        assert self.process and self.is_running, f"{self.name} has exited by itself"
        self.process.send_signal(number)

    def stop(self, number: signal.Signals = signal.SIGTERM) -> None:
        self.send(number)
        assert self.process
        code = self.process.wait(PATIENCE_SECONDS)
        assert code == 0 or number == signal.SIGKILL, f"{self.name} exited with {code}"
        self.process = None

    def kill(self) -> None:
        self.stop(signal.SIGKILL)

    def lose_disk(self) -> None:
        self.kill()
        shutil.rmtree(self.data)

    def snapshot(self, name: str = "snapshot") -> Path:
        """Copies the data directory of the running node at one instant."""
        self.send(signal.SIGSTOP)
        assert self.process
        os.waitpid(self.process.pid, os.WUNTRACED)
        copy = self.data.with_name(f"{self.name}-{name}")
        shutil.copytree(self.data, copy)
        self.send(signal.SIGCONT)
        return copy

    def put_back(self, snapshot: Path) -> None:
        shutil.rmtree(self.data)
        shutil.copytree(snapshot, self.data)

    def change_address(self) -> None:
        self.port = free_port()
        for key in ("nodes", "replication", "partitions"):
            self.settings.pop(key, None)


class Cluster:
    """Writes each command and its output to `transcript` in its folder, beside the nodes' logs."""

    def __init__(self, folder: Path, program: str) -> None:
        self.folder, self.program = folder, program
        self.nodes: list[Node] = []
        self.processes: list[subprocess.Popen[bytes]] = []
        self.tls: ssl.SSLContext | None = None
        self.began = time.monotonic()
        (folder / "data").mkdir()

    def close(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()

    def note(self, text: str) -> None:
        with (self.folder / "transcript").open("a") as transcript:
            print(f"[{time.monotonic() - self.began:.1f}] {text}", file=transcript)

    def new_node(self, name: str, directory: str = "") -> Node:
        self.nodes.append(Node(name, self.folder / "data" / (directory or name)))
        return self.nodes[-1]

    def plan(self, count: int = 3, secured: bool = False) -> list[Node]:
        """Configures nodes that list each other, without starting them."""
        nodes = [self.new_node(f"n{number + 1}") for number in range(count)]
        for node in nodes:
            node.settings = {"nodes": {other.name: other.address for other in nodes}, "partitions": 16}
        if secured:
            self.local("cert", "init", *(f"{node.name}={HOST}" for node in nodes))
            self.tls = ssl.create_default_context(cafile=self.folder / "certs/ca.crt")
        return nodes

    def form(self, count: int = 3, secured: bool = False) -> list[Node]:
        nodes = self.plan(count, secured)
        self.start(*nodes)
        self.wait_until_well()
        return nodes

    def spawn(self, arguments: list[str], log: Path) -> subprocess.Popen[bytes]:
        self.note(f"$ {shlex.join(arguments)} > {log.name} &")
        with log.open("wb") as file:
            process = subprocess.Popen(arguments, cwd=self.folder, stdin=subprocess.PIPE, stdout=file, stderr=file)
        self.processes.append(process)
        return process

    def start(self, *nodes: Node) -> None:
        for node in nodes:
            settings = {"node": node.name, "data": str(node.data), "http": f"{HOST}:{node.http_port}", **node.settings}
            if "nodes" not in settings:
                settings["listen"] = node.address
            if self.tls:
                settings["security"] = {"certs": f"certs/{node.name}"}
            config = self.folder / f"{node.data.name}.yaml"
            config.write_text(json.dumps(settings))
            node.log = self.folder / f"{node.data.name}.{len(self.processes)}.log"
            arguments = [*node.launcher, self.program, "serve", "--config", config.name, "--end-with-input"]
            node.process = self.spawn(arguments, node.log)
        for node in nodes:
            self.wait_for_http(node, "/health", 200)

    def connection(self, at: Node | None) -> list[str]:
        node = at or next(node for node in self.nodes if node.is_running)
        return ["--node", node.address, *(["--certs", "certs/root"] if self.tls else [])]

    def execute(self, arguments: list[str]) -> Result:
        self.note(f"$ {shlex.join(arguments)}")
        done = subprocess.run(
            arguments, cwd=self.folder, capture_output=True, text=True, check=False, timeout=2 * PATIENCE_SECONDS
        )
        self.note(f"exit {done.returncode}\n{done.stderr}{done.stdout}")
        return Result(done.returncode, done.stdout, done.stderr)

    def local(self, *words: str) -> Result:
        """Runs a command that contacts no node."""
        result = self.execute([self.program, *words])
        assert result.code == 0, f"{shlex.join(words)}: exit {result.code}: {result.text}"
        return result

    def attempt(self, command: str, at: Node | None = None) -> Result:
        """Runs a command against the given node, or the first one that is running."""
        return self.execute([self.program, *shlex.split(command), *self.connection(at)])

    def run(self, command: str, at: Node | None = None) -> Result:
        result = self.attempt(command, at)
        assert result.code == 0, f"{command}: exit {result.code}: {result.text}"
        return result

    def refused(self, command: str, at: Node | None = None) -> Result:
        result = self.attempt(command, at)
        assert result.code != 0, f"{command} succeeded: {result.text}"
        return result

    def eventually(self, command: str, at: Node | None = None) -> None:
        wait_until(f"`{command}` succeeds", lambda: self.attempt(command, at).code == 0)

    def wait_for_text(self, command: str, phrase: str, at: Node | None = None) -> None:
        wait_until(f"`{command}` says `{phrase}`", lambda: phrase in self.attempt(command, at).text)

    def begin(self, command: str) -> subprocess.Popen[bytes]:
        """Starts a command, and returns once it has printed something."""
        log = self.folder / f"command.{len(self.processes)}.log"
        process = self.spawn([self.program, *shlex.split(command), *self.connection(None)], log)
        wait_until(f"`{command}` shows progress", lambda: log.stat().st_size)
        return process

    def interrupt(self, process: subprocess.Popen[bytes]) -> None:
        assert process.poll() in (None, 0), f"{process.args!r} has failed"
        process.send_signal(signal.SIGINT)
        process.wait(PATIENCE_SECONDS)

    def rehearse_and_run(self, command: str, at: Node | None = None) -> Result:
        self.run(f"{command} --dry-run", at)
        return self.run(command, at)

    def http_status(self, node: Node, path: str) -> int | None:
        connection = (
            http.client.HTTPSConnection(HOST, node.http_port, timeout=10, context=self.tls)
            if self.tls
            else http.client.HTTPConnection(HOST, node.http_port, timeout=10)
        )
        try:
            connection.request("GET", path)
            return connection.getresponse().status
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()

    def wait_for_http(self, node: Node, path: str, status: int) -> None:
        def look() -> bool:
            assert node.is_running, f"{node.name} has exited: see {node.log}"
            return self.http_status(node, path) == status

        wait_until(f"{path} of {node.name} returns {status}", look)

    def wait_until_ready(self, *nodes: Node) -> None:
        for node in nodes:
            self.wait_for_http(node, "/ready", 200)

    def states(self) -> dict[str, str]:
        values = self.attempt("cluster status --json").values
        return {name: member["state"] for value in values for name, member in value.get("states", {}).items()}

    def wait_for_state(self, node: Node, state: str) -> None:
        wait_until(f"{node.name} is {state}", lambda: self.states().get(node.name) == state)

    def wait_until_well(self) -> None:
        """Waits until the members are exactly the running nodes, and all of them serve."""
        running = [node for node in self.nodes if node.is_running]
        self.wait_until_ready(*running)
        wait_until("every member is well", lambda: self.states() == {node.name: "well" for node in running})

    def leader(self) -> Node:
        self.wait_for_text("cluster status", " leads")
        name = find(r"(n\d+) leads", self.run("cluster status").text)
        return next(node for node in self.nodes if node.name == name)

    def identity(self, at: Node | None = None) -> str:
        return find(r"cluster ([0-9a-f]{16})", self.attempt("cluster status", at).text)

    def name_in_configurations(self) -> None:
        identity = self.identity()
        for node in self.nodes:
            node.settings["cluster"] = identity

    def repair(self) -> None:
        summary = self.run("repair").text
        equal, _, partitions = find(r"equal (\S+ of \S+) partitions", summary).split()
        assert equal == partitions, summary
