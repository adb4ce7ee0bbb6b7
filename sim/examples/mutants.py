"""Plants ten seeded mutants in a copy of a library, and measures how soon a guest finds each.

All ten are in one build, and the variable MUTANT selects one. ../docs/findings.md has the commands.
"""

import argparse
import json
import os
import random
import re
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

COUNT = 10
SCOPES = {
    "redb": r"tree_store/|transaction|db\.rs|table\.rs|multimap_table\.rs",
    "openraft": r"(engine|core|replication|progress|raft_state|proposer|quorum|membership|vote)/|storage/helper",
}
# The findings of the unmutated libraries, which a mutant may only move to another seed.
KNOWN = r"log_handler/mod\.rs:66|replication_handler/mod\.rs:74|replication channel closed|self\.purge_upto\(\)"
# A line, and what replaces it. SWITCH is true if the mutant is selected.
OPERATORS = {
    "never taken": (r"(\s*(?:\} else )?if) ((?!.*\blet\b).*) \{", r"\1 (\2) && !SWITCH {"),
    "always taken": (r"(\s*(?:\} else )?if) ((?!.*\blet\b).*) \{", r"\1 (\2) || SWITCH {"),
    "removed": (r"(\s*)(self\.[\w.]+(?:\(.*\)\??| [-+]?= .*);)", r"\1if !SWITCH { \2 }"),
}
SWITCH = """
pub(crate) fn mutant(number: u32) -> bool {
    extern crate std;
    use std::sync::{OnceLock, atomic::{AtomicU32, Ordering}};
    static SELECTED: OnceLock<u32> = OnceLock::new();
    static REACHED: AtomicU32 = AtomicU32::new(0);
    let selected = *SELECTED.get_or_init(|| std::env::var("MUTANT").map_or(0, |text| text.parse().unwrap()));
    if selected == 0 && REACHED.fetch_or(1 << number, Ordering::Relaxed) & (1 << number) == 0 {
        std::eprintln!("reached {number}");
    }
    selected == number
}
"""


def sites(source: Path, scope: str) -> Iterator[tuple[Path, int, str]]:
    for path in sorted(source.rglob("*.rs")):
        name = str(path.relative_to(source))
        if not re.match(scope, name) or re.search("test|bench|file_backend", name):
            continue
        production = re.split(r"#\[cfg\(.*test.*\)\]\nmod \w+ \{", path.read_text())[0]
        for index, line in enumerate(production.split("\n")):
            for operator, (pattern, _) in OPERATORS.items():
                if re.fullmatch(pattern, line):
                    yield path, index, operator


def plant(library: str, source: Path, seed: int) -> None:
    chosen = random.Random(seed).sample(list(sites(source, SCOPES[library])), COUNT)
    for number, (path, index, operator) in enumerate(chosen, 1):
        lines = path.read_text().split("\n")
        print(f"{number} {path.relative_to(source)}:{index + 1} {operator}: {lines[index].strip()}")
        pattern, replacement = OPERATORS[operator]
        lines[index] = re.sub(pattern, replacement.replace("SWITCH", f"crate::mutant({number})"), lines[index])
        path.write_text("\n".join(lines))
    with (source / "lib.rs").open("a") as root:
        root.write(SWITCH)


def cpu_seconds(pid: int) -> float:
    """Of a process and its finished children."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def fails_unmutated(guest: Path, seed: int) -> bool:
    run = subprocess.run([guest, "run", "--seed", str(seed), "--json"], capture_output=True, check=False)
    return bool(json.loads(run.stdout)["verdict"] == "fails")


def watch(guest: Path, campaign: "subprocess.Popen[bytes]", results: Path, mutant: int, seconds: float) -> str:
    runs = 0
    while campaign.poll() is None:
        spent = cpu_seconds(campaign.pid)
        for line in results.read_text().split("\n")[runs:-1] if results.exists() else []:
            runs += 1
            result = json.loads(line)
            if result["verdict"] != "fails" or re.search(KNOWN, line):
                continue
            if mutant == 0:
                print(f"0 seed {result['seed']} fails: {result['signature']}")
            elif not fails_unmutated(guest, result["seed"]):
                return f"found after {spent:.1f} s, seed {result['seed']}: {result['signature']}"
        if spent >= seconds:
            return f"not found in {runs} seeds"
        time.sleep(0.2)
    return f"the campaign ended with status {campaign.returncode}"


def hunt(guest: Path, mutant: int, seconds: float) -> set[int]:
    """Runs one campaign. Mutant 0 is the baseline, which returns the mutants that would have had an effect."""
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile("w+") as log:
        command = [str(guest), "fuzz", "--jobs", "1", "--time", "1h", "--no-shrink", "--results", folder]
        with subprocess.Popen(command, env={**os.environ, "MUTANT": str(mutant)}, stderr=log) as campaign:
            try:
                print(mutant, watch(guest, campaign, Path(folder, "results.jsonl"), mutant, seconds), flush=True)
            finally:
                campaign.kill()
        log.seek(0)
        return set(map(int, re.findall(r"reached (\d+)", log.read())))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    planting = commands.add_parser("plant", help="edit a copy of a library")
    planting.add_argument("library", choices=SCOPES)
    planting.add_argument("copy", type=Path)
    planting.add_argument("--seed", type=int, default=1)
    hunting = commands.add_parser("hunt", help="run a guest that was built with the copy")
    hunting.add_argument("guest", type=Path)
    hunting.add_argument("--seconds", type=float, default=60, help="CPU time for each mutant")
    hunting.add_argument("--only", type=int, nargs="+", help="these mutants, without a baseline")
    arguments = parser.parse_args()
    if arguments.command == "plant":
        plant(arguments.library, arguments.copy / "src", arguments.seed)
        return
    guest = arguments.guest.resolve()
    reached = arguments.only or hunt(guest, 0, arguments.seconds)
    for mutant in arguments.only or range(1, COUNT + 1):
        if mutant in reached:
            hunt(guest, mutant, arguments.seconds)
        else:
            print(mutant, "not reached", flush=True)


if __name__ == "__main__":
    main()
