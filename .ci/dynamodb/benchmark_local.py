"""Measures the start of the local mode, and one client's requests in alternation with dynoxide, both in memory.

python3 .ci/dynamodb/benchmark_local.py STORMGLASS DYNOXIDE
"""

import sys
import tempfile
import time
from pathlib import Path
from statistics import median, quantiles

from benchmark import prepare, rate
from generator import table
from servers import emulator, local, running

ROUNDS = 30


def milliseconds_to_first_table(program: str, *options: str) -> float:
    with tempfile.TemporaryDirectory() as folder:
        began = time.monotonic()
        server = local(program, Path(folder), *options)
        try:
            while server.process.poll() is None:
                try:
                    server.must("CreateTable", table("sorted", "sorted"))
                    return (time.monotonic() - began) * 1000
                except ConnectionRefusedError:
                    server.connection.close()
                    time.sleep(0.001)
            raise RuntimeError(server.log.read_text())
        finally:
            server.kill()


def main() -> None:
    stormglass, dynoxide = sys.argv[1:]
    for place, options in [("in memory", ["--in-memory"]), ("on disk", [])]:
        times = [milliseconds_to_first_table(stormglass, *options) for _ in range(ROUNDS)]
        print(f"first table {place}: median {median(times):.0f} ms, at most {max(times):.0f} ms")
    with (
        tempfile.TemporaryDirectory() as folder,
        running([local(stormglass, Path(folder), "--in-memory"), emulator(dynoxide, Path(folder))]) as servers,
    ):
        prepare(servers[1])
        for kind, requests in prepare(servers[0]).items():
            rounds = [[rate(server, requests, 1, 0.25) for server in servers] for _ in range(ROUNDS)]
            ours, theirs = map(median, zip(*rounds, strict=True))
            ratios = ", ".join(f"{ratio:.2f}" for ratio in quantiles(one / other for one, other in rounds))
            print(f"{kind} a second: {ours:,.0f}, dynoxide {theirs:,.0f}; quartiles of the ratio: {ratios}")


if __name__ == "__main__":
    main()
