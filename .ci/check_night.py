"""Finds stale names in .ci/night without running it: flags, scenarios, Cargo targets, paths and groups.

    check_night.py STORM

Run it in the root of the repository. It reads the script as text, so a command must stand on one line.
"""

import json
import re
import shlex
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from functools import cache
from itertools import pairwise
from pathlib import Path
from typing import Any

WORKFLOW = Path(".github/workflows/night.yml")
# The rest of a simple command.
ARGUMENTS = r"[^\n|&;>)]*"


def find_all(pattern: str, text: str) -> list[str]:
    found = re.findall(pattern, text, re.MULTILINE)
    if not found:
        sys.exit(f"nothing matches `{pattern}`: update {__file__}")
    return found


def words(command: str) -> list[str]:
    """Every variable becomes 1, which is a valid seed, time and path."""
    return shlex.split(re.sub(r"\$\{\w+\}|\$\w+", "1", command))


def usage_errors(*command: str) -> Iterator[str]:
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode == 2:
        yield f"{shlex.join(command)}: {done.stderr.splitlines()[0]}"


def check_storm(script: str, storm: str) -> Iterator[str]:
    for command in find_all(rf'(?:\blab_storm|/storm") ([a-z-]+ {ARGUMENTS})', script):
        arguments = words(command)
        # The arguments before `--help` are still parsed.
        yield from usage_errors(storm, *arguments, "--help")
        if arguments[0] in ("run", "fuzz", "determinism") and arguments[1][0].isalpha():
            yield from usage_errors(storm, "run", arguments[1], "--seed", "1", "--print")
    for name in find_all(r"^real_scenarios=\(([^)]*)\)", script)[0].split():
        for scenario in list(Path().glob(name)) or [Path(name)]:
            # A scenario that suits real nodes gets as far as the missing program, which is no usage error.
            yield from usage_errors(storm, "run", str(scenario), "--real", "--program", "/nonexistent")


@cache
def metadata(workspace: str) -> Any:
    return json.loads(subprocess.check_output(["cargo", "metadata", "--no-deps", "--format-version=1"], cwd=workspace))


def check_cargo_command(command: str, workspace: str) -> Iterator[str]:
    options = list(pairwise(words(command)))
    packages = metadata(workspace)["packages"]
    selected = [package for package in packages if ("-p", package["name"]) in options or "--workspace" in command]
    defaults = [package for package in packages if package["id"] in metadata(workspace)["workspace_default_members"]]
    targets = [target for package in selected or defaults for target in package["targets"]]
    known = {
        "-p": [package["name"] for package in packages],
        "--bin": [target["name"] for target in targets if "bin" in target["kind"]],
        "--test": [target["name"] for target in targets if "test" in target["kind"]],
        "--profile": list(tomllib.loads(Path(workspace, "Cargo.toml").read_text())["profile"]),
    }
    for option, value in options:
        if option in known and value not in known[option]:
            yield f"{command.strip()}: {option} {value} is none of {', '.join(known[option])}"


def check_cargo(script: str) -> Iterator[str]:
    for function in script.split("\n\n"):
        # An earlier release has packages and profiles of its own.
        if "git archive" in function:
            continue
        workspace = "sim/examples" if "cd sim/examples" in function else "."
        for command in re.findall(rf"cargo (?:build|test) {ARGUMENTS}", function):
            yield from check_cargo_command(command, workspace)


def check_paths(script: str) -> Iterator[str]:
    for path in find_all(r"(?<=[ (])(?:\.ci|\.github|cluster|engine|scenarios|sim)/[\w./*-]+", script):
        if not any(Path().glob(path)):
            yield f"{path} does not exist"


def check_groups(script: str) -> Iterator[str]:
    groups = find_all(r"^if in_group (\w+)", script)
    scheduled = find_all(r"^ +group: \[(.*)\]", WORKFLOW.read_text())[0].split(", ")
    if groups != scheduled:
        yield f"the groups are {groups}, but {WORKFLOW} runs {scheduled}"


def main(storm: str) -> int:
    script = re.sub(r"^ *#.*\n", "", Path(".ci/night").read_text(), flags=re.MULTILINE)
    problems = [*check_storm(script, storm), *check_cargo(script), *check_paths(script), *check_groups(script)]
    for problem in problems:
        print(f".ci/night: {problem}")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]) if len(sys.argv) == 2 else __doc__)
