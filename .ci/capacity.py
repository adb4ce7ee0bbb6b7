"""Compares `storm report capacity` with three real nodes, for six workloads that the calibration does not use.

Example, as root: python3 .ci/capacity.py target/release

Each node has a network namespace whose link `tc` limits, and cgroups (v1 or v2) that limit its CPU time and its writes
to the disk. Every case has all three limits, so the report has to find the one that binds. The script removes what
it creates. Exit codes: 0 every prediction is within 25% and names the saturated resource; 1 one does not; 3 the
environment failed.
"""

import argparse
import json
import os
import shlex
import signal
import subprocess
import sys
import tempfile
import textwrap
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

ERROR_MAX = 0.25
# A real resource that is less busy than this was not the limit, so the machine was too slow or too busy.
SATURATED_MIN = 0.8
# Such a measurement is repeated, up to this many in all.
ATTEMPTS = 3
NODES = (1, 2, 3)
CGROUPS = Path("/sys/fs/cgroup")
RECORD = Path(__file__).resolve().parents[1] / "sim/planning/accuracy.md"
IS_UNIFIED = (CGROUPS / "cgroup.controllers").exists()
CPU_PERIOD_MICROS = 20_000
# Other work on the machine must not slow the nodes or their clients. The weight is a multiple of the default one.
CPU_WEIGHT = 50
NICENESS = -15
# What each node has during the calibration.
CALIBRATION_CORES = 0.15
# Bytes per second, and cores, of the resources that a case does not make scarce.
AMPLE = {"link": 50e6, "disk": 50e6, "CPU": 0.5}


@dataclass(frozen=True)
class Case:
    resource: str
    limit: float
    read_percent: int
    value_bytes: int
    keys: int
    # Enough to keep the resource busy, and too few to be refused.
    clients: int
    # For the node and the report alike. With small memtables, compaction reaches its steady state in seconds.
    settings: dict[str, str] = field(default_factory=dict)

    def limits(self) -> dict[str, float]:
        return AMPLE | {self.resource: self.limit}

    def __str__(self) -> str:
        limit = f"{self.limit} cores" if self.resource == "CPU" else f"{self.resource} {self.limit / 1e6:g} MB/s"
        strategy = "".join(f", {text.split(',')[0]}" for key, text in self.settings.items() if key == "compaction")
        return f"{limit}, {self.read_percent}% reads of {self.value_bytes / 1e3:g} kB{strategy}"


# As on a node with the default sizes, the writes in flight are a small part of a memtable. If they exceed one, they
# displace compactions, which then merge more at a time; the report does not model that.
LEVELED = {"memtable_bytes": "2MiB", "compaction": "leveled,fanout=6,base_bytes=8MiB,table_bytes=2MiB"}
TIERED = {"memtable_bytes": "4MiB", "compaction": "tiered,runs=3,table_bytes=4MiB"}
CASES = (
    Case("link", 1e6, 0, 4_000, keys=1_000, clients=36),
    Case("link", 2e6, 80, 20_000, keys=500, clients=24),
    Case("disk", 16e6, 20, 12_000, keys=2_500, clients=32, settings=LEVELED),
    Case("disk", 24e6, 50, 60_000, keys=600, clients=18, settings=TIERED),
    Case("CPU", 0.15, 20, 400, keys=1_000, clients=192),
    Case("CPU", 0.15, 90, 2_000, keys=1_000, clients=192),
)


@dataclass(frozen=True)
class Measurement:
    goodput: float
    failed_share: float
    # For each resource, the share of its limit that the busiest node used.
    busy: dict[str, float]


def run(*words: object) -> str:
    return subprocess.run([str(word) for word in words], check=True, capture_output=True, text=True).stdout


def address(node: int) -> str:
    return f"10.77.0.{node}:7101"


def disk_of(folder: Path) -> str:
    """The major and minor number of the whole device, which is what a cgroup limits."""
    number = folder.stat().st_dev
    device = Path(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}").resolve()
    if not device.exists():
        raise OSError(f"{folder} is not on a block device; name another directory with --data")
    return ((device.parent if (device / "partition").exists() else device) / "dev").read_text().strip()


def create_cgroup(controller: str, owner: int, cleanup: ExitStack) -> Path:
    """`controller` has its name in v1. With v2, one group of each owner has all controllers."""
    group = (CGROUPS if IS_UNIFIED else CGROUPS / controller) / f"stormglass-capacity-{owner}"
    if not group.exists():
        group.mkdir()
        cleanup.callback(remove_cgroup, group)
    if IS_UNIFIED and not {"cpu", "io"} <= set((group / "cgroup.controllers").read_text().split()):
        raise OSError(f"the controllers cpu and io are not enabled in {CGROUPS}/cgroup.subtree_control")
    return group


def remove_cgroup(group: Path) -> None:
    """Its nodes have been killed or have lost their input, but may take a moment to end."""
    deadline = time.monotonic() + 30
    while (group / "cgroup.procs").read_text() and time.monotonic() < deadline:
        time.sleep(0.1)
    group.rmdir()


def limit_cpu(group: Path, cores: float) -> None:
    quota = round(cores * CPU_PERIOD_MICROS)
    if IS_UNIFIED:
        (group / "cpu.max").write_text(f"{quota} {CPU_PERIOD_MICROS}")
        (group / "cpu.weight").write_text(str(100 * CPU_WEIGHT))
    else:
        (group / "cpu.cfs_period_us").write_text(str(CPU_PERIOD_MICROS))
        (group / "cpu.cfs_quota_us").write_text(str(quota))
        (group / "cpu.shares").write_text(str(1024 * CPU_WEIGHT))


class Machine:
    """The namespace and the cgroups of one node."""

    def __init__(self, pid: int, cores: float, disk: str, cleanup: ExitStack) -> None:
        self.pid = pid
        self.disk = disk
        cpu = create_cgroup("cpu", pid, cleanup)
        self.io = create_cgroup("blkio", pid, cleanup)
        limit_cpu(cpu, cores)
        for group in (cpu, self.io):
            (group / "cgroup.procs").write_text(str(pid))

    def inside(self, *words: object) -> str:
        return run("nsenter", "--target", self.pid, "--net", *words)

    def connect(self, node: int) -> None:
        """Joins the namespace to this process's bridge."""
        run("ip", "link", "add", f"to{self.pid}", "type", "veth", "peer", "name", "eth0", "netns", self.pid)
        run("ip", "link", "set", f"to{self.pid}", "master", "nodes", "up")
        self.inside("ip", "address", "add", f"10.77.0.{node}/24", "dev", "eth0")
        self.inside("ip", "link", "set", "eth0", "up")
        self.inside("ip", "link", "set", "lo", "up")

    def limit(self, limits: dict[str, float]) -> None:
        """Limits the link and the disk."""
        bucket = ("rate", f"{8 * limits['link']:.0f}bit", "burst", f"{max(32e3, limits['link'] / 100):.0f}")
        self.inside("tc", "qdisc", "add", "dev", "eth0", "root", "tbf", *bucket, "latency", "200ms")
        if IS_UNIFIED:
            (self.io / "io.max").write_text(f"{self.disk} wbps={limits['disk']:.0f}")
        else:
            # This covers the writes that a sync issues, and a node syncs all that it writes.
            (self.io / "blkio.throttle.write_bps_device").write_text(f"{self.disk} {limits['disk']:.0f}")

    def used(self) -> dict[str, float]:
        """Bytes sent, bytes written and CPU seconds."""
        [queue] = json.loads(self.inside("tc", "-json", "-statistics", "qdisc", "show", "dev", "eth0", "root"))
        if IS_UNIFIED:
            name, label = "io.stat", "wbytes="
        else:
            name, label = "blkio.throttle.io_service_bytes", " Write "
        lines = [line for line in (self.io / name).read_text().splitlines() if line.startswith(f"{self.disk} ")]
        written = sum(int(line.split(label)[1].split()[0]) for line in lines if label in line)
        fields = Path(f"/proc/{self.pid}/stat").read_text().rsplit(")", 1)[1].split()
        seconds = (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
        return {"link": queue["bytes"], "disk": written, "CPU": seconds}


def stop(process: "subprocess.Popen[bytes]") -> None:
    process.kill()
    process.wait()


@contextmanager
def cluster(program: Path, case: Case, folder: Path) -> Iterator[list[Machine]]:
    members = {f"n{node}": address(node) for node in NODES}
    machines = []
    # A cgroup can be removed only after its process has ended.
    with ExitStack() as cgroups, ExitStack() as processes:
        for node in NODES:
            config = folder / f"n{node}.yaml"
            settings = {"node": f"n{node}", "data": f"n{node}", "end_with_input": True, "nodes": members}
            config.write_text(json.dumps(settings | case.settings))
            # The node announces its namespace, and starts once that has a link.
            script = 'echo; read -r _; exec "$0" serve --config "$1" >"$1.log" 2>&1'
            words = ["unshare", "--net", "sh", "-c", script, str(program), str(config)]
            process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
            processes.callback(stop, process)
            assert process.stdin and process.stdout
            process.stdout.readline()
            machines.append(Machine(process.pid, case.limits()["CPU"], disk_of(folder), cgroups))
            machines[-1].connect(node)
            process.stdin.write(b"\n")
        deadline = time.monotonic() + 30
        for node in NODES:
            put = [str(program), "put", "ready", "yes", "--consistency=all", f"--node={address(node)}"]
            while subprocess.run(put, check=False, capture_output=True).returncode != 0:
                if time.monotonic() > deadline:
                    raise OSError(f"the nodes did not start: {(folder / f'n{node}.yaml.log').read_text()}")
                time.sleep(0.2)
        yield machines


def measure(programs: Path, case: Case, folder: Path, seconds: int) -> Measurement:
    """Each client waits for its reply, so the cluster serves the case's mix as fast as it can."""
    bench = [programs / "stormglass", "bench", "--json", "--pool", "--timeout=10s"]
    bench += [f"--keys={case.keys}", f"--value-bytes={case.value_bytes}"]
    bench += [f"--node={address(node)}" for node in NODES]
    load = [*bench, f"--reads={case.read_percent}", f"--clients={case.clients}"]
    with cluster(programs / "stormglass", case, folder) as machines:
        run(*bench, f"--operations={4 * case.keys}", "--clients=12", "--consistency=all")
        for machine in machines:
            machine.limit(case.limits())
        # Compaction needs time to reach its steady state.
        run(*load, f"--time={seconds if case.resource == 'disk' else 2}s")
        before = [machine.used() for machine in machines]
        result = json.loads(run(*load, f"--time={2 * seconds if case.resource == 'disk' else seconds}s"))
        after = [machine.used() for machine in machines]
    busy = {
        resource: max(last[resource] - first[resource] for first, last in zip(before, after))
        / result["seconds"]
        / limit
        for resource, limit in case.limits().items()
    }
    failed = result["not_applied"] + result["unknown"]
    return Measurement(result["ok"] / result["seconds"], failed / (failed + result["ok"]), busy)


def calibrate(programs: Path, data: Path) -> dict[str, Any]:
    """The nodes get slow processors. On a busy machine they would otherwise wait for their client, and batch less."""
    with tempfile.TemporaryDirectory(dir=data) as folder, ExitStack() as cleanup:
        group = create_cgroup("cpu", os.getpid(), cleanup)
        limit_cpu(group, len(NODES) * CALIBRATION_CORES)
        wrapper = Path(folder) / "stormglass"
        wrapper.write_text(
            f'#!/bin/sh\n[ "$1" != serve ] || echo $$ >{group}/cgroup.procs || exit\n'
            f'exec {shlex.quote(str(programs / "stormglass"))} "$@"\n'
        )
        wrapper.chmod(0o755)
        options = ("--json", "--time=40s", "--data", folder, "--stormglass", wrapper)
        calibration: dict[str, Any] = json.loads(run(programs / "storm", "calibrate", *options))
    return calibration


def predict(programs: Path, case: Case, folder: Path, calibration: dict[str, Any]) -> tuple[float, str | None]:
    """The figure and the resource in the first paragraph of the page."""
    limits = case.limits()
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") // len(NODES)
    machines = {"link": int(limits["link"]), "disk": int(limits["disk"]), "cores": limits["CPU"], "memory": memory}
    mix = {"read": case.read_percent, "write": 100 - case.read_percent}
    text = {
        "cluster": case.settings,
        "machines": machines,
        "calibration": calibration["calibration"],
        "network": {"latency": "50us"},
        "workload": {"keys": case.keys, "value_bytes": case.value_bytes, "mix": mix},
    }
    file = folder / "workload.json"
    file.write_text(json.dumps(text))
    words = (programs / "storm", "report", "capacity", file, "--healthy", "--out", folder, "--json")
    done = subprocess.run([str(word) for word in words], check=False, capture_output=True, text=True)
    # Whether the file's rate meets its targets does not matter here.
    if done.returncode not in (0, 1):
        raise OSError(f"storm report capacity: {done.stderr or done.stdout}")
    report = json.loads(done.stdout)
    return report["capacity"], report["bottleneck"]


def record(programs: Path, table: list[str]) -> None:
    names = [line for line in Path("/proc/cpuinfo").read_text().splitlines() if line.startswith("model name")]
    processor = names[0].split(":")[1].strip() if names else os.uname().machine
    build = "a release build" if programs.name == "release" else "a development build"
    text = (
        f"Operations a second of three real nodes, each with a limit on its link, disk and CPU. Measured with {build} "
        f"on {os.cpu_count()} cores ({processor}), after a calibration with other workloads."
    )
    RECORD.write_text("\n".join(["# Measured error of the capacity", "", *textwrap.wrap(text, 120), "", *table, ""]))


def compare(programs: Path, cases: list[Case], data: Path, seconds: int, is_recorded: bool) -> int:
    run("ip", "link", "set", "lo", "up")
    run("ip", "link", "add", "nodes", "up", "type", "bridge")
    run("ip", "address", "add", "10.77.0.254/24", "dev", "nodes")
    calibration = calibrate(programs, data)
    print(calibration["file"], end="\n\n")
    table = ["| limit and workload | predicted | real | error | predicted limit | real link, disk, CPU |"]
    table.append("|---|--:|--:|--:|---|---|")
    print("\n".join(table), flush=True)
    complaints = []
    # The speed of a shared processor drifts, so those cases follow the calibration at once.
    for case in sorted(cases, key=lambda case: case.resource != "CPU"):
        for _ in range(ATTEMPTS):
            with tempfile.TemporaryDirectory(dir=data) as folder:
                real = measure(programs, case, Path(folder), seconds)
            if real.busy[case.resource] >= SATURATED_MIN:
                break
            print(f"{case}: only {real.busy[case.resource]:.0%} busy, at {real.goodput:.0f} a second", file=sys.stderr)
        with tempfile.TemporaryDirectory(dir=data) as folder:
            predicted, resource = predict(programs, case, Path(folder), calibration)
        error = predicted / real.goodput - 1
        busy = ", ".join(f"{share:.0%}" for share in real.busy.values())
        table.append(f"| {case} | {predicted:.0f} | {real.goodput:.0f} | {error:+.0%} | {resource} | {busy} |")
        print(table[-1], flush=True)
        busiest = max(real.busy, key=lambda resource: real.busy[resource])
        if busiest != case.resource or real.busy[busiest] < SATURATED_MIN:
            complaints.append(f"{case}: the real nodes did not reach that limit")
        if real.failed_share > 0.01:
            complaints.append(f"{case}: {real.failed_share:.0%} of the real requests failed, which changes the mix")
        if abs(error) > ERROR_MAX or resource != busiest:
            complaints.append(f"{case}: the prediction is wrong")
    print("\n".join(["", *complaints]) if complaints else f"\nAll {len(cases)} are within {ERROR_MAX:.0%}.")
    if is_recorded:
        record(programs, table)
    return 1 if complaints else 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=Path, help="the folder with storm and stormglass")
    parser.add_argument("--data", type=Path, default="/var/tmp", help="a directory on a disk [default: /var/tmp]")
    parser.add_argument("--seconds", type=int, default=10, help="the length of a measurement [default: 10]")
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--record", action="store_true", help="write the table that the report's page quotes")
    choice.add_argument("--only", choices=list(AMPLE), help="only the cases that this resource limits")
    parser.add_argument("--in-namespace", action="store_true", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    # The cgroups are removed on the way out.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        if not arguments.in_namespace:
            run("unshare", "--net", "true")
            environment = {name: value for name, value in os.environ.items() if not name.startswith("STORMGLASS_")}
            os.execvpe("unshare", ["unshare", "--net", sys.executable, *sys.argv, "--in-namespace"], environment)
        os.setpriority(os.PRIO_PROCESS, 0, NICENESS)
        cases = [case for case in CASES if arguments.only in (None, case.resource)]
        return compare(arguments.programs.resolve(), cases, arguments.data, arguments.seconds, arguments.record)
    except subprocess.CalledProcessError as error:
        print(f"{' '.join(error.cmd)}: {error.stderr or error.stdout}", file=sys.stderr)
    except OSError as error:
        print(error, file=sys.stderr)
    except KeyboardInterrupt:
        print("interrupted", file=sys.stderr)
    return 3


if __name__ == "__main__":
    sys.exit(main())
