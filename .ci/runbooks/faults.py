"""Faults of one node's disk and clock. They are set up before the node starts."""

import contextlib
import errno
import shutil
from collections.abc import Iterator
from pathlib import Path

from servers import Cluster, Node, wait_until


class Faults:
    """The switches of faults.c."""

    def __init__(self, cluster: Cluster, node: Node) -> None:
        if not shutil.which("cc"):
            raise RuntimeError("this runbook needs a C compiler, `cc`")
        self.folder = cluster.folder / f"faults-{node.name}"
        self.folder.mkdir()
        library, source = self.folder / "faults.so", Path(__file__).with_name("faults.c")
        built = cluster.execute(["cc", "-shared", "-fPIC", "-Wall", "-o", str(library), str(source)])
        assert built.code == 0, built.text
        node.launcher = ["env", f"LD_PRELOAD={library}", f"FAULTS={self.folder}"]

    @contextlib.contextmanager
    def during(self, name: str, size: int = 0) -> Iterator[None]:
        (self.folder / name).write_bytes(bytes(size))
        yield
        (self.folder / name).unlink()


class SmallVolume:
    """A tmpfs for the node's data and backups, in a mount namespace that outlives the node's restarts."""

    def __init__(self, cluster: Cluster, node: Node) -> None:
        if (
            not (shutil.which("unshare") and shutil.which("nsenter"))
            or cluster.execute(["unshare", "-Urm", "true"]).code
        ):
            raise RuntimeError("this runbook needs `nsenter`, and `unshare -Urm` to mount a tmpfs")
        self.path, log = cluster.folder / "volume", cluster.folder / "volume.log"
        self.path.mkdir()
        script = "mount -t tmpfs -o size=64m tmpfs volume && echo mounted && exec cat"
        holder = cluster.spawn(["unshare", "-Urm", "sh", "-c", script], log)
        wait_until("the tmpfs is mounted", log.read_text)
        assert log.read_text() == "mounted\n", f"this runbook needs a tmpfs: {log.read_text()}"
        self.filler = Path(f"/proc/{holder.pid}/root{self.path}/filler")
        node.data = self.path / node.name
        node.launcher = ["nsenter", f"--target={holder.pid}", "--user", "--mount", "--preserve-credentials", "--wd"]

    def fill(self) -> None:
        with self.filler.open("ab", buffering=0) as file:
            try:
                while True:
                    file.write(bytes(1 << 16))
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise

    def free(self) -> None:
        self.filler.unlink()
