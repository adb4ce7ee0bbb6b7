"""Measures gets and puts on one node beside the emulators, and queries on a table that grows tenfold.

python3 .ci/dynamodb/benchmark.py STORMGLASS DYNOXIDE DYNALITE MOTO_SERVER
"""

import json
import random
import re
import selectors
import socket
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from generator import table
from servers import HEADERS, Json, Server, emulator, nodes, running

SECONDS = 3
KEYS = 2_000
QUERIES: list[tuple[str, Json]] = [("p", {"ConsistentRead": True}), ("p", {}), ("g", {"IndexName": "by-g"})]


def encoded(operation: str, request: Json) -> bytes:
    body = json.dumps(request)
    headers = HEADERS | {"Host": "127.0.0.1", "X-Amz-Target": f"DynamoDB_20120810.{operation}"}
    lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    return f"POST / HTTP/1.1\r\n{lines}Content-Length: {len(body)}\r\n\r\n{body}".encode()


def rate(server: Server, requests: list[bytes], clients: int, seconds: float = SECONDS) -> float:
    """Each client waits for its answer. Sockets are used directly, so that the load costs little."""
    selector, done, began = selectors.DefaultSelector(), 0, time.monotonic()

    def connect() -> None:
        connection = socket.create_connection(("127.0.0.1", server.port))
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        connection.sendall(random.choice(requests))
        selector.register(connection, selectors.EVENT_READ, (connection, bytearray()))

    for _ in range(clients):
        connect()
    while selector.get_map():
        for key, _ in selector.select():
            connection, answer = key.data
            answer += connection.recv(65_536)
            head, end, body = answer.partition(b"\r\n\r\n")
            length = re.search(rb"(?i)content-length: (\d+)", head)
            if not end or length is None or len(body) < int(length[1]):
                continue
            assert head[9:12] == b"200", answer
            answer.clear()
            done += 1
            goes_on = time.monotonic() < began + seconds
            if goes_on and b"Connection: close" not in head:
                connection.sendall(random.choice(requests))
                continue
            selector.unregister(connection)
            connection.close()
            if goes_on:
                connect()
    return done / (time.monotonic() - began)


def load(server: Server, name: str, items: list[Json]) -> None:
    for first in range(0, len(items), 25):
        left: Json = {name: [{"PutRequest": {"Item": item}} for item in items[first : first + 25]]}
        while left:
            left = server.must("BatchWriteItem", {"RequestItems": left})["UnprocessedItems"]


def prepare(server: Server) -> dict[str, list[bytes]]:
    """Loads a table, and returns requests for its items."""
    server.must("CreateTable", table("plain", "plain"))
    while server.must("DescribeTable", {"TableName": "plain"})["Table"]["TableStatus"] != "ACTIVE":
        time.sleep(0.1)
    items = [{"p": {"S": f"key-{number}"}, "v": {"S": "x" * 100}} for number in range(KEYS)]
    load(server, "plain", items)
    puts = [
        encoded("PutItem", {"TableName": "plain", "Item": item | {"v": {"S": f"{version:0100}"}}})
        for item in items
        for version in range(20)
    ]
    gets = [encoded("GetItem", {"TableName": "plain", "Key": {"p": it["p"]}, "ConsistentRead": True}) for it in items]
    return {"gets": gets, "puts": puts}


def gets_and_puts(label: str, server: Server) -> None:
    rates = [rate(server, requests, clients) for requests in prepare(server).values() for clients in (1, 32)]
    print(f"| {label} | " + " | ".join(f"{figure:,.0f}" for figure in rates) + " |", flush=True)


def queries(server: Server) -> None:
    server.must("CreateTable", table("sorted", "sorted"))
    loaded = 0
    for size in (10_000, 100_000):
        keys = [(f"key-{number // 20}", str(number % 20)) for number in range(loaded, size)]
        load(server, "sorted", [{"p": {"S": p}, "r": {"N": r}, "g": {"S": p}, "h": {"N": r}} for p, r in keys])
        loaded, medians = size, []
        for attribute, more in QUERIES:
            times = []
            for _ in range(300):
                values = {":k": {"S": f"key-{random.randrange(size // 20)}"}}
                request = {"KeyConditionExpression": f"{attribute} = :k", "ExpressionAttributeValues": values}
                began = time.monotonic()
                assert server.must("Query", {"TableName": "sorted", **request, **more})["Count"] == 20
                times.append(time.monotonic() - began)
            medians.append(f"{statistics.median(times) * 1000:.2f} ms")
        print(f"| {size:,} | {' | '.join(medians)} |", flush=True)


def main() -> None:
    stormglass, dynoxide, dynalite, moto = sys.argv[1:]
    starts: dict[str, Callable[[Path], Server]] = {
        "Stormglass": lambda folder: nodes(stormglass, folder, 1)[0],
        "dynoxide, in memory": lambda folder: emulator(dynoxide, folder),
        "dynoxide, in a file": lambda folder: emulator(dynoxide, folder, "--db-path", "data.db"),
        "dynalite, in memory": lambda folder: emulator(dynalite, folder),
        "moto": lambda folder: emulator(moto, folder),
    }
    print("| requests a second | gets, 1 client | 32 | puts, 1 client | 32 |")
    for label, start in starts.items():
        with tempfile.TemporaryDirectory() as folder, running([start(Path(folder))]) as (server,):
            gets_and_puts(label, server)
    print("| items | consistent query | eventually consistent | global index |")
    with tempfile.TemporaryDirectory() as folder, running(nodes(stormglass, Path(folder), 3)) as servers:
        queries(servers[0])


if __name__ == "__main__":
    main()
