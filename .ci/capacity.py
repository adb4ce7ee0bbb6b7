"""Compares `storm report capacity` with three real nodes, for six workloads that the calibration does not use.

Example, as root on a quiet machine: python3 .ci/capacity.py target/release

Each node has a network namespace whose link `tc` limits, a systemd scope that limits its disk, or one core. Cases whose
limit the machine cannot impose are skipped. Exit codes: 0 every prediction is within 25% and names the saturated
resource; 1 one does not; 3 the environment failed; 4 the rest agree, but a case was skipped.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ERROR_MAX = 0.25
NODES = (1, 2, 3)
KEYS = 1000
CORES = sorted(os.sched_getaffinity(0))


@dataclass(frozen=True)
class Case:
    resource: str
    # Bytes per second, or cores.
    limit: int
    read_percent: int
    value_bytes: int

    def __str__(self) -> str:
        return f"{self.resource}, {self.read_percent}% reads of {self.value_bytes} B"


CASES = (
    Case("link", 1_000_000, 0, 4_000),
    Case("link", 2_000_000, 80, 20_000),
    Case("disk", 10_000_000, 0, 30_000),
    Case("disk", 20_000_000, 30, 100_000),
    Case("CPU", 1, 20, 400),
    Case("CPU", 1, 90, 2_000),
)


def run(*words: object) -> str:
    return subprocess.run([str(word) for word in words], check=True, capture_output=True, text=True).stdout


def obstacle(case: Case) -> str | None:
    if case.resource == "disk" and not Path("/run/systemd/system").is_dir():
        return "limiting a disk needs systemd"
    if case.resource == "CPU" and len(CORES) <= len(NODES):
        return "it needs a core for each node, and one for the clients"
    return None


def address(node: int) -> str:
    return f"10.77.0.{node}:7101"


def limiter(case: Case, node: int, folder: Path) -> list[str]:
    if case.resource == "disk":
        return ["systemd-run", "--quiet", "--scope", "--property", f"IOWriteBandwidthMax={folder} {case.limit}"]
    if case.resource == "CPU":
        return ["taskset", "--cpu-list", str(CORES[node - 1])]
    return []


def connect(case: Case, node: int, pid: int) -> None:
    """Joins a node's namespace to this process's bridge."""
    inside = ("nsenter", "--target", pid, "--net")
    run("ip", "link", "add", f"to{pid}", "type", "veth", "peer", "name", "eth0", "netns", pid)
    run("ip", "link", "set", f"to{pid}", "master", "nodes", "up")
    run(*inside, "ip", "address", "add", f"10.77.0.{node}/24", "dev", "eth0")
    run(*inside, "ip", "link", "set", "eth0", "up")
    run(*inside, "ip", "link", "set", "lo", "up")
    if case.resource == "link":
        bucket = ("rate", f"{8 * case.limit}bit", "burst", "32k", "latency", "200ms")
        run(*inside, "tc", "qdisc", "add", "dev", "eth0", "root", "tbf", *bucket)


@contextmanager
def cluster(programs: Path, case: Case, folder: Path) -> Iterator[list[int]]:
    members = ", ".join(f'n{node}: "{address(node)}"' for node in NODES)
    processes = []
    try:
        for node in NODES:
            config = folder / f"n{node}.yaml"
            config.write_text(f"node: n{node}\ndata: n{node}\nend_with_input: true\nnodes: {{ {members} }}\n")
            # The node announces its namespace, and starts once that has a link.
            wait = ["unshare", "--net", "sh", "-c", 'echo; read -r _; exec "$0" serve --config "$1" >/dev/null 2>&1']
            words = [*limiter(case, node, folder), *wait, str(programs / "stormglass"), str(config)]
            process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
            processes.append(process)
            assert process.stdin and process.stdout
            process.stdout.readline()
            connect(case, node, process.pid)
            process.stdin.write(b"\n")
        time.sleep(5)
        yield [process.pid for process in processes]
    finally:
        for process in processes:
            process.kill()
            process.wait()


def used(resource: str, pid: int) -> float:
    """Bytes sent, bytes written or CPU seconds."""
    if resource == "link":
        return float(Path(f"/proc/{pid}/net/dev").read_text().split("eth0:")[1].split()[8])
    if resource == "disk":
        return float(Path(f"/proc/{pid}/io").read_text().split("write_bytes:")[1].split()[0])
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def measure(programs: Path, case: Case, folder: Path, seconds: int) -> tuple[float, float]:
    """The highest goodput, and how busy the limited resource of the busiest node was then."""
    pin = ["taskset", "--cpu-list", ",".join(map(str, CORES[len(NODES) :]))] if case.resource == "CPU" else []
    bench = [*pin, programs / "stormglass", "bench", "--json", "--keys", KEYS, "--value-bytes", case.value_bytes]
    bench += [f"--node={address(node)}" for node in NODES]
    results = []
    with cluster(programs, case, folder) as pids:
        run(*bench, "--operations", 4 * KEYS, "--clients", 6)
        for clients in (12, 48, 192):
            before = [used(case.resource, pid) for pid in pids]
            result = json.loads(run(*bench, "--reads", case.read_percent, "--clients", clients, f"--time={seconds}s"))
            busiest = max(used(case.resource, pid) - earlier for pid, earlier in zip(pids, before))
            results.append((result["ok"] / result["seconds"], busiest / result["seconds"] / case.limit))
    return max(results)


def predict(programs: Path, case: Case, folder: Path, calibration: dict[str, Any]) -> tuple[float, str | None]:
    machines = dict(calibration["machines"])
    machines["cores" if case.resource == "CPU" else case.resource] = case.limit
    mix = {"read": case.read_percent, "write": 100 - case.read_percent}
    workload = {"keys": KEYS, "value_bytes": case.value_bytes, "mix": mix}
    file = folder / "workload.json"
    network = {"latency": "50us"}
    file.write_text(
        json.dumps({"machines": machines, "disk": calibration["disk"], "network": network, "workload": workload})
    )
    words = [str(word) for word in (programs / "storm", "report", "capacity", file, "--out", folder, "--json")]
    report = json.loads(subprocess.run(words, check=False, capture_output=True, text=True).stdout)
    if "error" in report:
        raise OSError(report["error"])
    # The runs are too short for compaction to reach a steady state, so the simulated curve is what compares.
    return report["curves"][0]["capacity"], report["curves"][0]["bottleneck"]


def compare(programs: Path, data: str | None, seconds: int) -> int:
    run("ip", "link", "set", "lo", "up")
    run("ip", "link", "add", "nodes", "up", "type", "bridge")
    run("ip", "address", "add", "10.77.0.254/24", "dev", "nodes")
    options = ["--data", data] if data else []
    calibration = json.loads(run(programs / "storm", "calibrate", "--json", f"--time={2 * seconds}s", *options))
    print(calibration["file"], "\n\n| workload | predicted | saturated | real | its limit used | error |")
    print("|---|--:|---|--:|--:|--:|", flush=True)
    codes = set()
    for case in CASES:
        if reason := obstacle(case):
            print(f"| {case} | | skipped: {reason} | | | |", flush=True)
            codes.add(4)
            continue
        with tempfile.TemporaryDirectory(dir=data) as folder:
            predicted, resource = predict(programs, case, Path(folder), calibration)
            real, busy = measure(programs, case, Path(folder), seconds)
        error = predicted / real - 1
        print(f"| {case} | {predicted:.0f} | {resource} | {real:.0f} | {busy:.0%} | {error:+.0%} |", flush=True)
        if abs(error) > ERROR_MAX or resource != case.resource or busy < 0.8:
            codes.add(1)
    return min(codes, default=0)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=Path, help="the folder with storm and stormglass")
    parser.add_argument("--data", help="a directory on a real disk [default: the temporary directory]")
    parser.add_argument("--seconds", type=int, default=10, help="the length of each measurement [default: 10]")
    parser.add_argument("--in-namespace", action="store_true", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    try:
        if not arguments.in_namespace:
            run("unshare", "--net", "true")
            os.execvp("unshare", ["unshare", "--net", sys.executable, *sys.argv, "--in-namespace"])
        return compare(arguments.programs.resolve(), arguments.data, arguments.seconds)
    except subprocess.CalledProcessError as error:
        print(f"{' '.join(error.cmd)}: {error.stderr or error.stdout}", file=sys.stderr)
    except OSError as error:
        print(error, file=sys.stderr)
    return 3


if __name__ == "__main__":
    sys.exit(main())
