"""Executes cluster/docs/runbooks.md on real nodes, and checks the data afterwards.

    main.py STORMGLASS [NAME...]

A NAME selects the procedures that start with it. A procedure that fails keeps its folder, with the nodes' logs and a
transcript of the commands. KEEP=1 keeps every folder, and FIRST_PORT separates runs that overlap.
"""

import os
import re
import shutil
import signal
import sys
import tempfile
import time
import traceback
from contextlib import closing
from pathlib import Path

import alerts  # noqa: F401 - it registers its procedures
import buckets  # noqa: F401 - it registers its procedures
from procedures import SECTIONS, Procedure
from servers import Cluster

RUNBOOKS = Path(__file__).resolve().parents[2] / "cluster/docs/runbooks.md"


def passes(procedure: Procedure, program: str) -> bool:
    name, began = procedure.__name__, time.monotonic()
    folder = Path(tempfile.mkdtemp(prefix=f"{name}."))
    try:
        with closing(Cluster(folder, program)) as cluster:
            procedure(cluster)
            exited = [node.name for node in cluster.nodes if node.process and not node.is_running]
            assert not exited, f"exited by themselves: {exited}"
    except Exception:  # noqa: BLE001 - the other procedures still run
        print(f"FAILED  {name}: see {folder}\n{traceback.format_exc()}", flush=True)
        return False
    print(f"ok      {name} ({time.monotonic() - began:.0f} s)", flush=True)
    if not os.environ.get("KEEP"):
        shutil.rmtree(folder)
    return True


def main(program: str, names: list[str]) -> int:
    headings, claimed = set(re.findall(r"^## (.+)$", RUNBOOKS.read_text(), re.MULTILINE)), set(SECTIONS.values())
    problems = [f"no procedure executes `{heading}`" for heading in sorted(headings - claimed)]
    problems += [f"{RUNBOOKS.name} has no section `{heading}`" for heading in sorted(claimed - headings)]
    known = [procedure.__name__ for procedure in SECTIONS]
    for name in names:
        if not any(other.startswith(name) for other in known):
            problems.append(f"`{name}` is none of {', '.join(known)}")
    if problems:
        print("\n".join(problems), file=sys.stderr)
        return 2
    chosen = [procedure for procedure in SECTIONS if procedure.__name__.startswith(tuple(names) or "")]
    results = [passes(procedure, program) for procedure in chosen]
    return 0 if all(results) else 1


if __name__ == "__main__":
    if len(sys.argv) < 2 or not (found := shutil.which(sys.argv[1])):
        sys.exit(__doc__)
    # A background job ignores SIGINT, and so would the commands that a runbook interrupts.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    sys.exit(main(os.path.abspath(found), sys.argv[2:]))
