"""Checks what the tutorial of sim/docs/dynamodb.md says.

python3 .ci/dynamodb/tutorial.py STORMGLASS STORM [LAST_SEED]
"""

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from servers import Json, environment, nodes, running

TESTS = [sys.executable, str(Path(__file__).resolve().parents[2] / "sim/dynamodb/examples/test_shop.py")]
BUGS = {"test_rename": "stale-read", "test_products": "unprocessed", "test_credit": "lost-response"}


def storm(options: list[str], tests: list[str], shop: str = "") -> Json:
    command = [sys.argv[2], "dynamodb", "--json", *options, "--", *TESTS, *tests]
    ended = subprocess.run(command, env=os.environ | {"SHOP": shop}, stdout=subprocess.PIPE, check=False)
    report: Json = json.loads(ended.stdout)
    return report


def main() -> None:
    last = int(sys.argv[3]) if len(sys.argv) > 3 else 20
    with tempfile.TemporaryDirectory() as folder, running(nodes(sys.argv[1], Path(folder), 1)) as (node,):
        subprocess.run(TESTS, env=environment(node), check=True)
    for test, kind in BUGS.items():
        reports = (storm(["--seeds", str(seed)], ["-k", test]) for seed in range(1, 21))
        failure = next(failure for report in reports for failure in report["failures"])
        (fault,) = failure["faults"]
        assert fault["kind"] == kind, failure
        replayed = storm(["--seed", str(failure["seed"]), "--faults", fault["fault"]], ["-k", test])
        assert replayed["verdict"] == "fails", replayed
        print(f"{test}: seed {failure['seed']}, {fault['fault']}")
    report = storm(["--seeds", f"1..{last}"], [], "careful")
    assert report["verdict"] == "holds", report
    print(f"the corrected shop passes {last} seeds, with {report['faults']}")


if __name__ == "__main__":
    main()
