"""Load over HTTP on every kind of keyspace. Each write goes to a new key, except on a few registers with a history."""

import http.client
import itertools
import json
import random
import threading
import time
from collections import Counter

from nodes import Cluster, Node

# The options that create each keyspace, and the path of one of its keys.
KEYSPACES = {
    "lww": ([], "/v1/keys/{key}?keyspace=lww"),
    "siblings": (["--conflict", "siblings"], "/v1/keys/{key}?keyspace=siblings"),
    "linearizable": (["--conflict", "linearizable"], "/v1/keys/{key}?keyspace=linearizable"),
    "documents": (["--kind", "document"], "/v1/documents/documents/{key}"),
    "wide": (["--kind", "wide", "--family", "f"], "/v1/cells/wide/{key}?column=f:q"),
}
REGISTERS = [(keyspace, f"register-{number}") for keyspace in ("lww", "linearizable") for number in range(8)]


class Session:
    """One client's connections, with one request in flight."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.connections: dict[str, tuple[object, http.client.HTTPConnection]] = {}

    def request(self, method: str, keyspace: str, key: str, body: str | None = None) -> tuple[int, str]:
        """Returns the status, which is 0 if the connection failed, and the body."""
        with self.cluster.lock:
            node = random.choice([node for node in self.cluster.nodes if node.is_in_service])
            node.requests_in_flight += 1
        try:
            connection = self.connection(node)
            headers = {"Authorization": f"Bearer {self.cluster.token}"} if node.has_tls else {}
            connection.request(method, KEYSPACES[keyspace][1].format(key=key), body, headers)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            self.connections.pop(node.name)[1].close()
            return 0, repr(error)
        finally:
            with self.cluster.lock:
                node.requests_in_flight -= 1

    def connection(self, node: Node) -> http.client.HTTPConnection:
        version = (node.process, self.cluster.tls)
        if node.name not in self.connections or self.connections[node.name][0] != version:
            self.connections[node.name] = (version, self.cluster.connect(node))
        return self.connections[node.name][1]


class Load:
    def __init__(self, cluster: Cluster, clients: int) -> None:
        self.cluster = cluster
        self.phase = "start"
        self.requests = 0
        self.failures: Counter[str] = Counter()
        self.acknowledged: list[tuple[str, str]] = []
        self.history: list[str] = []
        self.numbers = itertools.count(1)
        self.lock = threading.Lock()
        self.is_running = True
        self.threads = [threading.Thread(target=self.run, daemon=True) for _ in range(clients)]
        for thread in self.threads:
            thread.start()

    def stop(self) -> None:
        self.is_running = False
        for thread in self.threads:
            thread.join()

    def run(self) -> None:
        session, process = Session(self.cluster), next(self.numbers)
        while self.is_running:
            keyspace, key = random.choice(list(KEYSPACES)), f"key-{next(self.numbers)}"
            if self.count(*session.request("PUT", keyspace, key, json.dumps(key))):
                self.acknowledged.append((keyspace, key))
            if not self.use_register(session, process):
                # After an unknown outcome, the operation may still be in flight.
                process = next(self.numbers)
            time.sleep(0.01)

    def use_register(self, session: Session, process: int) -> bool:
        keyspace, key = random.choice(REGISTERS)
        value = next(self.numbers) if random.random() < 0.5 else None
        event = {"process": process, "f": "read" if value is None else "write", "key": f"{keyspace}/{key}"}
        self.history.append(json.dumps({**event, "type": "invoke", "value": value}))
        status, body = (
            session.request("PUT", keyspace, key, str(value)) if value else session.request("GET", keyspace, key)
        )
        is_ok = self.count(200 if value is None and status == 404 else status, body)
        outcome = "ok" if is_ok else "fail" if value is None or status == 503 else "info"
        found = int(body) if value is None and status == 200 else value
        self.history.append(json.dumps({**event, "type": outcome, "value": found}))
        return outcome != "info"

    def count(self, status: int, body: str) -> bool:
        with self.lock:
            self.requests += 1
            if status != 200:
                self.failures[f"{self.phase}: {status} {body.strip()[:200]}"] += 1
        return status == 200

    def lost(self) -> list[str]:
        """The acknowledged writes that a quorum read does not return."""
        session, lost = Session(self.cluster), []
        for keyspace, key in self.acknowledged:
            status, body = session.request("GET", keyspace, key)
            # A row of cells is JSON, in which the value's quotes are escaped.
            if status != 200 or (f'\\"{key}\\"' not in body if keyspace == "wide" else body != json.dumps(key)):
                lost.append(f"{keyspace} {key}: {status} {body}")
        return lost
