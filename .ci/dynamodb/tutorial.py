"""Checks what the tutorial of sim/docs/dynamodb.md says.

python3 .ci/dynamodb/tutorial.py STORMGLASS STORM
"""

import json
import os
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

from servers import Json, environment, nodes, running

PLUGINS = Path(__file__).resolve().parents[2] / "sim/dynamodb"
BUGS = [
    "stale-read GetItem shop.py rename",
    "unprocessed BatchWriteItem shop.py add_products",
    "repeated-write UpdateItem shop.py credit",
]


def pytest(arguments: list[str], shop: str = "") -> Json:
    """With the plugin's source. .ci/night tests the installed packages."""
    own = {"SHOP": shop, "PYTHONPATH": str(PLUGINS / "python"), "STORM_PROGRAM": os.path.abspath(sys.argv[2])}
    command = [sys.executable, "-m", "pytest", "-p", "stormglass_dynamodb.plugin", "-p", "no:cacheprovider", *arguments]
    with tempfile.TemporaryDirectory() as out:
        ended = subprocess.run(
            [*command, f"--storm-out={out}", "--rootdir=."],
            env=os.environ | own,
            cwd=PLUGINS / "examples",
            stdout=subprocess.PIPE,
            text=True,
            check=False,
        )
        assert ended.returncode == (0 if shop else 1), ended.stdout
        report: Json = json.loads(Path(out, "findings.json").read_text())
    return report


def main() -> None:
    with tempfile.TemporaryDirectory() as folder, running(nodes(sys.argv[1], Path(folder), 1)) as (node,):
        subprocess.run([sys.executable, PLUGINS / "examples/test_shop.py"], env=environment(node), check=True)
    report = pytest(["--storm"])
    assert [finding["id"] for finding in report["findings"]] == BUGS, report["text"]
    replayed = pytest(shlex.split(report["findings"][-1]["replay"])[1:])
    assert [finding["id"] for finding in replayed["findings"]] == BUGS[-1:], replayed["text"]
    print(pytest(["--storm"], "careful")["text"])


if __name__ == "__main__":
    main()
