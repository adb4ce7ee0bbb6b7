"""Builds the wheel and the npm package around a `storm` program. It publishes nothing.

Example: python3 sim/dynamodb/package.py target/release/storm dist

It needs `pip install wheel` and binutils, and npm for that package.
"""

import argparse
import json
import platform
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
LICENCE = HERE.parents[1] / "LICENSE"
MANUAL = HERE.parent / "docs/dynamodb.md"
PACKAGE = "stormglass_dynamodb"
NPM_CPUS = {"x86_64": "x64", "aarch64": "arm64"}

METADATA = """\
Metadata-Version: 2.1
Name: stormglass-dynamodb
Version: {version}
Summary: Runs pytest's tests again with the faults that DynamoDB may produce
License: Apache-2.0
Classifier: Framework :: Pytest
Requires-Python: >=3.8
Requires-Dist: pytest>=7
Description-Content-Type: text/markdown

"""
ENTRY_POINTS = f"""\
[pytest11]
storm = {PACKAGE}.plugin

[console_scripts]
storm = {PACKAGE}.__main__:main
"""


def output(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def platform_tag(program: Path) -> str:
    """Names the oldest glibc that runs the program."""
    needed = re.findall(r"GLIBC_2\.(\d+)", output("readelf", "--version-info", program))
    return f"manylinux_2_{max([17, *map(int, needed)])}_{platform.machine()}"


def wheel(program: Path, version: str, licences: list[Path], stage: Path, out: Path) -> Path:
    shutil.copytree(HERE / "python" / PACKAGE, stage / PACKAGE, ignore=shutil.ignore_patterns("__pycache__"))
    shutil.copy(program, stage / PACKAGE / "storm")
    tag = f"py3-none-{platform_tag(program)}"
    info = stage / f"{PACKAGE}-{version}.dist-info"
    info.mkdir()
    for licence in licences:
        shutil.copy(licence, info)
    (info / "METADATA").write_bytes(METADATA.format(version=version).encode() + MANUAL.read_bytes())
    (info / "WHEEL").write_text(f"Wheel-Version: 1.0\nGenerator: stormglass\nRoot-Is-Purelib: false\nTag: {tag}\n")
    (info / "entry_points.txt").write_text(ENTRY_POINTS)
    output(sys.executable, "-m", "wheel", "pack", stage, "--dest-dir", out)
    return out / f"{PACKAGE}-{version}-{tag}.whl"


def npm(program: Path, version: str, licences: list[Path], stage: Path, out: Path) -> Path:
    shutil.copytree(HERE / "node/src", stage / "src")
    shutil.copy(program, stage / "storm")
    for licence in licences:
        shutil.copy(licence, stage)
    shutil.copy(MANUAL, stage / "README.md")
    manifest = json.loads((HERE / "node/package.json").read_text())
    del manifest["devDependencies"], manifest["scripts"]
    manifest |= {"version": version, "os": ["linux"], "cpu": [NPM_CPUS[platform.machine()]]}
    manifest["bin"]["storm"] = "storm"
    (stage / "package.json").write_text(json.dumps(manifest, indent=2))
    return out / output("npm", "pack", "--silent", "--offline", "--pack-destination", out, stage).strip()


def main() -> None:
    builders = {"wheel": wheel, "npm": npm}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=Path, help="`storm`, built for this machine")
    parser.add_argument("out", type=Path, help="the directory for the packages")
    parser.add_argument("--only", choices=builders, help="build one of the two")
    parser.add_argument(
        "--notices", type=Path, help="the output of `.ci/notices.py sim`, for packages that you pass on"
    )
    arguments = parser.parse_args()
    licences = [LICENCE, arguments.notices] if arguments.notices else [LICENCE]
    if sys.platform != "linux" or platform.machine() not in NPM_CPUS:
        parser.error(f"the packages are built on Linux, for {' or '.join(NPM_CPUS)}")
    try:
        version = re.match(r"storm (\S+)", output(arguments.program.resolve(), "--version"))
        if not version:
            parser.error(f"{arguments.program} is not `storm`")
        arguments.out.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory() as folder:
            stripped = Path(folder, "storm")
            output("strip", "-o", stripped, arguments.program)
            for name in [arguments.only] if arguments.only else builders:
                print(builders[name](stripped, version[1], licences, Path(folder, name), arguments.out.resolve()))
    except (OSError, subprocess.CalledProcessError) as error:
        parser.exit(3, f"{parser.prog}: {error}\n")


if __name__ == "__main__":
    main()
