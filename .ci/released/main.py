"""Opens the data of every release with this build, restores its backups, and compares all that it holds.

    main.py STORMGLASS [ARCHIVE...]

Needs curl and jq. See README.md.
"""

import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from http.client import HTTPConnection, HTTPException
from itertools import zip_longest
from pathlib import Path

import bucket

NODES = (1, 2, 3)
HTTP_BASE = 33310
PORTS = [base + node for base in (33100, 33200, 33300, HTTP_BASE, 33320) for node in NODES]
# Sections of a dump whose data expires.
EXPIRY = {"== feed (retained through 2027)": datetime(2028, 1, 1, tzinfo=UTC)}
# Longer than a closed connection keeps its port.
TIMEOUT_SECONDS = 90
BUCKET_KEYS = {"AWS_ACCESS_KEY_ID": "dummy", "AWS_SECRET_ACCESS_KEY": "dummy"}


def is_preserved(old: object, new: object) -> bool:
    """A JSON reply may have gained fields; a stored document may not."""
    if isinstance(old, dict) and isinstance(new, dict):
        return all(
            key in new and (value == new[key] if key == "document" else is_preserved(value, new[key]))
            for key, value in old.items()
        )
    if isinstance(old, list) and isinstance(new, list):
        return len(old) == len(new) and all(map(is_preserved, old, new))
    return old == new


def lines_agree(old: str, new: str) -> bool:
    try:
        return old == new or is_preserved(json.loads(old), json.loads(new))
    except ValueError:
        return False


def unexpired_lines(dump: str) -> list[str]:
    expired = tuple(heading for heading, end in EXPIRY.items() if end <= datetime.now(UTC))
    sections = re.split(r"^(?=== )", dump, flags=re.MULTILINE)
    return "".join(section for section in sections if not section.startswith(expired)).splitlines()


def compare(what: str, expected: str, actual: str) -> None:
    pairs = list(zip_longest(unexpired_lines(expected), unexpired_lines(actual), fillvalue="(no line)"))
    differences = [f"< {old}\n> {new}" for old, new in pairs if not lines_agree(old, new)]
    if differences:
        raise RuntimeError("\n".join([f"{what}: {len(differences)} lines differ", *differences[:10]]))
    print(f"  {what}: {len(pairs)} lines agree", flush=True)


def wait_until(what: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise RuntimeError(f"timed out waiting until {what}")
        time.sleep(0.05)


def reserve(holder: socket.socket, port: int) -> bool:
    """Keeps outgoing connections off a port in the ephemeral range. A node can still listen on it."""
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    try:
        holder.bind(("127.0.0.1", port))
    except OSError:
        return False
    return True


def is_ready(node: int, process: subprocess.Popen[bytes]) -> bool:
    if process.poll() is not None:
        raise RuntimeError(f"n{node} ended with exit code {process.returncode}")
    with closing(HTTPConnection("127.0.0.1", HTTP_BASE + node, timeout=10)) as connection:
        try:
            connection.request("GET", "/ready")
            return connection.getresponse().status == 200
        except (OSError, HTTPException):
            return False


@dataclass
class Release:
    """An unpacked archive, and the program that opens it."""

    folder: Path
    program: str

    def run(self, *command: str) -> str:
        # The dumps are sorted by bytes.
        environment = os.environ | {"LC_ALL": "C", "no_proxy": "*"} | BUCKET_KEYS
        return subprocess.check_output(command, cwd=self.folder, env=environment, text=True, timeout=TIMEOUT_SECONDS)

    def read(self, name: str) -> str:
        return (self.folder / name).read_text()

    def scan(self, *options: str) -> str:
        return self.run(self.program, "scan", "--all", "--json", *options)

    def dump(self) -> str:
        return self.run("bash", "dump.sh", self.program, "127.0.0.1:33301", f"127.0.0.1:{HTTP_BASE + 1}")

    @contextmanager
    def serving(self, prefix: str = "") -> Iterator[None]:
        with ExitStack() as stack:
            processes = {}
            for node in NODES:
                log = stack.enter_context((self.folder / f"{prefix}n{node}.log").open("ab"))
                options = ["--config", f"{prefix}n{node}.yaml", "--http", f"127.0.0.1:{HTTP_BASE + node}"]
                process = subprocess.Popen([self.program, "serve", *options], cwd=self.folder, stdout=log, stderr=log)
                processes[node] = stack.enter_context(process)
                stack.callback(process.kill)
            for node, process in processes.items():
                wait_until(f"n{node} is ready", partial(is_ready, node, process))
            yield


def check_first_release(release: Release) -> None:
    rows = release.read("embedded.scan.json")
    compare("embedded", rows, release.scan("--data", "embedded"))
    release.run(release.program, "restore", "backups", "restored")
    backed_up = rows.replace('{"key":"after-backup","value":"yes"}\n', "")
    compare("embedded, restored", backed_up, release.scan("--data", "restored"))
    with release.serving("fixed-"):
        compare("fixed ring", release.read("fixed.scan.json"), release.scan("--node", "127.0.0.1:33101"))
    with release.serving("group-"):
        scan = partial(release.scan, "--node", "127.0.0.1:33201")
        compare("metadata group", release.read("group.plain.json"), scan())
        compare("metadata group, users", release.read("group.users.json"), scan("--keyspace", "users"))


def check_cluster(release: Release) -> None:
    with release.serving():
        compare("cluster", release.read("dump-late.txt"), release.dump())
    for node in NODES:
        shutil.rmtree(release.folder / f"data/n{node}")
    release.run(release.program, "cluster", "restore", *(f"n{node}.yaml" for node in NODES))
    with release.serving():
        compare("cluster, restored", release.read("dump.txt"), release.dump())


def check_bucket(release: Release) -> None:
    (release.folder / "data").mkdir()
    with bucket.serving(release.folder / "bucket") as url:
        release.run(release.program, "cluster", "restore", *(f"n{node}.yaml" for node in NODES), "--backups", url)
    with release.serving():
        compare("cluster, restored from the bucket", release.read("dump.txt"), release.dump())


def passes(archive: Path, program: str) -> bool:
    print(archive.name, flush=True)
    release = Release(Path(tempfile.mkdtemp(prefix="released-")), program)
    check = check_bucket if archive.stem.endswith("bucket") else check_cluster
    if archive.name.startswith("e59ae59"):
        check = check_first_release
    try:
        release.run("tar", "-xzmf", str(archive.resolve()))
        check(release)
    except (RuntimeError, subprocess.SubprocessError) as error:
        print(f"FAILED: {error}\ndata and logs: {release.folder}")
        for log in sorted(release.folder.glob("*.log")):
            print(f"{log.name}:", *log.read_text().splitlines()[-5:], sep="\n  ")
        return False
    shutil.rmtree(release.folder)
    return True


def main(program: str, names: list[str]) -> int:
    archives = [Path(name) for name in names] or sorted(Path(__file__).parent.glob("*.tgz"))
    with ExitStack() as stack:
        for port in PORTS:
            wait_until(f"port {port} is free", partial(reserve, stack.enter_context(socket.socket()), port))
        results = [passes(archive, program) for archive in archives]
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    sys.exit(main(os.path.abspath(sys.argv[1]), sys.argv[2:]))
