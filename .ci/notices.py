"""Prints the licences and notices of the libraries in a program, which must accompany each copy of it.

Example: python3 .ci/notices.py cluster >THIRD-PARTY-NOTICES

The texts are the libraries' own files, unchanged. A text that several libraries share is printed once.
"""

import argparse
import json
import re
import subprocess
from collections import defaultdict
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[1]
LEGAL_FILE = re.compile(r"(licen[cs]e|unlicense|copying|copyright|notice)", re.IGNORECASE)
RULE = "=" * 80
INTRODUCTION = """\
This program is built with the following libraries. The source of each is at
https://crates.io/crates/NAME/VERSION, and the standard text of each licence at
https://spdx.org/licenses/.
"""


def cargo(*arguments: str) -> str:
    return subprocess.run(
        ["cargo", *arguments, "--locked"], cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True
    ).stdout


def libraries_of(package: str) -> list[dict[str, Any]]:
    tree = cargo("tree", "--package", package, "--edges", "normal,no-proc-macro", "--prefix", "none")
    linked = {tuple(line.split()[:2]) for line in tree.splitlines()}
    packages = json.loads(cargo("metadata", "--format-version=1"))["packages"]
    return [
        library for library in packages if library["source"] and (library["name"], f"v{library['version']}") in linked
    ]


def texts_of(library: dict[str, Any]) -> list[str]:
    """Includes the files in subfolders, which belong to bundled C code."""
    folder = Path(library["manifest_path"]).parent
    files = [
        path
        for path in sorted(folder.rglob("*"))
        if LEGAL_FILE.match(path.name) and path.is_file() and path.suffix != ".rs"
    ]
    return [path.read_text(encoding="utf-8", errors="replace").strip("\n") for path in files]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("package", choices=["cluster", "sim"], help="`cluster` for stormglass, `sim` for storm")
    libraries = libraries_of(parser.parse_args().package)

    print(INTRODUCTION)
    owners: dict[str, list[str]] = defaultdict(list)
    for library in libraries:
        name = f"{library['name']} {library['version']}"
        print(f"{name}: {library['license'] or 'see below'}")
        texts = texts_of(library)
        if not texts:
            print(f"    by {', '.join(library['authors']) or library['repository']}")
        for text in dict.fromkeys(texts):
            owners[text].append(name)
    for text, names in owners.items():
        print("", RULE, *names, RULE, "", text, sep="\n")


if __name__ == "__main__":
    main()
