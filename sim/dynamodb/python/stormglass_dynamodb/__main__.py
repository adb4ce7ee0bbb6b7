"""The command `storm`, which runs the program inside this package."""

import os
import sys

from .endpoint import program


def main() -> None:
    os.execvp(program(), ["storm", *sys.argv[1:]])


if __name__ == "__main__":
    main()
