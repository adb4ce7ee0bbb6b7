"""Starts `storm dynamodb --plugin`, and calls its control API."""

from __future__ import annotations

import json
import os
import subprocess
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any, ClassVar

HOST = "127.0.0.1"


class StormError(Exception):
    """The simulator has refused an option or a call, or has ended."""


def program() -> str:
    return os.environ.get("STORM_PROGRAM") or str(Path(__file__).with_name("storm"))


def post(port: int, path: str, arguments: dict[str, object]) -> dict[str, Any]:
    connection = HTTPConnection(HOST, port, timeout=None)
    body = json.dumps(arguments, ensure_ascii=False).encode(errors="replace")
    try:
        connection.request("POST", f"/storm/{path}", body)
        answer: dict[str, Any] = json.load(connection.getresponse())
    except (OSError, HTTPException, ValueError) as error:
        raise StormError(f"the simulator does not answer: {error}") from error
    finally:
        connection.close()
    if "error" in answer:
        raise StormError(answer["error"])
    return answer


class Server:
    def __init__(self, options: list[str], folder: Path) -> None:
        command = [program(), "dynamodb", "--plugin", "--json", *options]
        pipe = subprocess.PIPE
        try:
            # In a session of its own it survives Ctrl-C, and reports what it has found.
            self._process = subprocess.Popen(
                command, stdin=pipe, stdout=pipe, stderr=pipe, cwd=folder, encoding="utf-8", start_new_session=True
            )
        except OSError as error:
            raise StormError(f"cannot run {command[0]}: {error}") from error
        assert self._process.stdout
        greeting = json.loads(self._process.stdout.readline() or "{}")
        if "endpoint" not in greeting:
            _, errors = self._process.communicate()
            raise StormError(greeting.get("error", errors.split("\n\n")[0]))
        self.port = int(greeting["endpoint"].rpartition(":")[2])

    def finish(self) -> dict[str, Any]:
        """Ends the program, and returns its report."""
        # Closing its input is not enough while a forked child of this process lives.
        self._process.terminate()
        output, errors = self._process.communicate()
        report: dict[str, Any] = json.loads(output or "{}")
        if "verdict" not in report:
            raise StormError(report.get("error", f"the simulator has ended: {errors}"))
        return report

    def close(self) -> None:
        if self._process.returncode is None:
            self._process.kill()
            self._process.communicate()


class World:
    """The tables of one test worker."""

    active: ClassVar[World | None] = None

    def __init__(self, port: int, name: str) -> None:
        self.port = port
        self.name = name
        self.url = f"http://{HOST}:{port}"

    def call(self, action: str, **arguments: object) -> dict[str, Any]:
        return post(self.port, f"{self.name}/{action}", arguments)

    def environment(self) -> dict[str, str]:
        region = os.environ.get("AWS_REGION") or os.environ.get("AWS_DEFAULT_REGION") or "us-east-1"
        return {
            "AWS_ENDPOINT_URL_DYNAMODB": self.url,
            "AWS_ENDPOINT_URL_DYNAMODB_STREAMS": self.url,
            "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS": "false",
            "AWS_ACCESS_KEY_ID": self.name,
            "AWS_SECRET_ACCESS_KEY": "storm",
            "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_REGION": region,
            "AWS_DEFAULT_REGION": region,
        }
