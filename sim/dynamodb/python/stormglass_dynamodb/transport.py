"""Sends every DynamoDB request of this process to the simulator, whatever endpoint its client has.

A request is recognised by its header `X-Amz-Target`, in http.client, urllib3, aiohttp and httpx. It gains the header
`X-Storm-Call`. For any other client, DynamoDB's host names do not resolve.
"""

from __future__ import annotations

import asyncio
import http.client
import importlib
import json
import re
import socket
import sys
import time
from typing import Any, Callable

import pytest

from . import callers
from .endpoint import HOST, World

CALL_HEADER = "X-Storm-Call"
AWS_HOST = re.compile(
    r"(^|[.-])(dynamodb|ddb|dax)[.-](.*\.)?(amazonaws\.[a-z.]+|api\.aws|amazonwebservices\.com\.cn)\.?$"
)
LATE = "storm: the answer came after the client's timeout"


def text(value: object) -> str:
    return value.decode("latin-1") if isinstance(value, bytes) else str(value)


def is_dynamodb(headers: Any) -> bool:
    pairs = headers.items() if hasattr(headers, "items") else headers or ()
    return any(text(name).lower() == "x-amz-target" and text(value).startswith("DynamoDB") for name, value in pairs)


def is_late(headers: Any) -> bool:
    """Notes the fault of a response, and returns whether the client must time out."""
    fault: str | None = headers.get("x-storm-fault")
    callers.current_actor().was_struck = fault is not None
    return fault == "late-response"


class Transport:
    def __init__(self, world: World, patch: pytest.MonkeyPatch) -> None:
        self.world = world
        self.patch = patch
        self.requests = 0
        self.redirect_http_client()
        self.refuse_aws_hosts()
        self.skip_backoff()
        for name, redirect in [
            ("urllib3", self.redirect_urllib3),
            ("botocore.vendored.requests.packages.urllib3.connectionpool", self.redirect_urllib3),
            ("aiohttp", self.redirect_aiohttp),
            ("httpx", self.redirect_httpx),
        ]:
            try:
                module = importlib.import_module(name)
            except ImportError:
                continue
            redirect(module)

    def call_header(self) -> str:
        self.requests += 1
        own = {"world": self.world.name, "now": int(time.time()), "skips_waits": True}
        return json.dumps({**own, **callers.describe_call()})

    def wrap(self, owner: object, name: str, wrapper: Callable[..., Any]) -> None:
        """Replaces a function. The wrapper gets the original as its first argument."""
        original = getattr(owner, name)
        self.patch.setattr(owner, name, lambda *args, **kwargs: wrapper(original, *args, **kwargs))

    def redirect_http_client(self) -> None:
        def putheader(original: Any, connection: Any, header: str, *values: Any) -> None:
            original(connection, header, *values)
            if not is_dynamodb([(header, value) for value in values]):
                return
            original(connection, CALL_HEADER, self.call_header())
            if (connection.host, connection.port) != (HOST, self.world.port):
                original(connection, "Connection", "close")
                if connection.sock:
                    connection.sock.close()
                connection.sock = socket.create_connection((HOST, self.world.port))

        def getresponse(original: Any, connection: Any) -> Any:
            try:
                response = original(connection)
            except ConnectionResetError:
                callers.current_actor().was_struck = connection.port == self.world.port
                raise
            if is_late(response.headers):
                response.close()
                connection.close()
                raise socket.timeout(LATE)
            return response

        self.wrap(http.client.HTTPConnection, "putheader", putheader)
        self.wrap(http.client.HTTPConnection, "getresponse", getresponse)

    def redirect_urllib3(self, urllib3: Any) -> None:
        """It connects before it writes the headers, so its pool is replaced."""

        def urlopen(
            original: Any,
            pool: Any,
            method: str,
            url: str,
            body: Any = None,
            headers: Any = None,
            *args: Any,
            **kwargs: Any,
        ) -> Any:
            if not is_dynamodb(headers or pool.headers):
                return original(pool, method, url, body, headers, *args, **kwargs)
            headers = {**(headers or pool.headers), "Connection": "close"}
            own = urllib3.HTTPConnectionPool(HOST, self.world.port, retries=pool.retries)
            return original(own, method, "/", body, headers, *args, **kwargs)

        self.wrap(urllib3.HTTPConnectionPool, "urlopen", urlopen)

    def redirect_aiohttp(self, aiohttp: Any) -> None:
        async def request(original: Any, session: Any, method: str, str_or_url: Any, **kwargs: Any) -> Any:
            if not is_dynamodb(kwargs.get("headers")) and not is_dynamodb(session.headers):
                return await original(session, method, str_or_url, **kwargs)
            kwargs.update(headers={**dict(kwargs.get("headers") or {}), CALL_HEADER: self.call_header()}, proxy=None)
            with callers.current_actor().sending():
                response = await original(session, method, self.world.url, **kwargs)
            if is_late(response.headers):
                response.close()
                raise aiohttp.ServerTimeoutError(LATE)
            return response

        self.wrap(aiohttp.ClientSession, "_request", request)

    def redirect_httpx(self, httpx: Any) -> None:
        def redirect(request: Any) -> Any:
            request.url = httpx.URL(self.world.url)
            request.headers[CALL_HEADER] = self.call_header()
            return request

        def handle(original: Any, transport: Any, request: Any) -> Any:
            if not is_dynamodb(request.headers):
                return original(transport, request)
            with callers.current_actor().sending():
                response = original(transport, redirect(request))
            if is_late(response.headers):
                response.close()
                raise httpx.ReadTimeout(LATE)
            return response

        async def handle_async(original: Any, transport: Any, request: Any) -> Any:
            if not is_dynamodb(request.headers):
                return await original(transport, request)
            with callers.current_actor().sending():
                response = await original(transport, redirect(request))
            if is_late(response.headers):
                await response.aclose()
                raise httpx.ReadTimeout(LATE)
            return response

        self.wrap(httpx.HTTPTransport, "handle_request", handle)
        self.wrap(httpx.AsyncHTTPTransport, "handle_async_request", handle_async)

    def refuse_aws_hosts(self) -> None:
        def check(host: object) -> None:
            if AWS_HOST.search(text(host).lower()):
                raise PermissionError(f"pytest --storm blocks {text(host)}: use AWS_ENDPOINT_URL_DYNAMODB")

        def resolve(original: Any, host: object, *args: Any, **kwargs: Any) -> Any:
            check(host)
            return original(host, *args, **kwargs)

        def connect(original: Any, sock: socket.socket, address: Any) -> Any:
            if isinstance(address, tuple):
                check(address[0])
            return original(sock, address)

        for name in ["getaddrinfo", "gethostbyname", "gethostbyname_ex"]:
            self.wrap(socket, name, resolve)
        for name in ["connect", "connect_ex"]:
            self.wrap(socket.socket, name, connect)

    def skip_backoff(self) -> None:
        """Skips the first sleep of a client library after a fault."""
        sleep = time.sleep
        sleep_async = asyncio.sleep

        def shortened(seconds: float) -> float:
            actor = callers.current_actor()
            caller = sys._getframe(1).f_back
            module = caller.f_globals.get("__name__", "") if caller else ""
            if actor.was_struck and callers.is_within(module, [*callers.CLIENTS, *callers.state.libraries]):
                actor.was_struck = False
                return 0
            return seconds

        async def shortened_async(delay: float, *args: Any, **kwargs: Any) -> Any:
            return await sleep_async(shortened(delay), *args, **kwargs)

        class Sleep:
            """Like the built-in function, it does not become a method when a class keeps it."""

            def __call__(self, seconds: float) -> None:
                sleep(shortened(seconds))

        self.patch.setattr(time, "sleep", Sleep())
        self.patch.setattr(asyncio, "sleep", shortened_async)
