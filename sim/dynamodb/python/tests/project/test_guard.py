"""A listener on loopback stands for AWS, and must see no connection."""

import asyncio
import json
import re
import socket
import urllib.request

import aiohttp
import boto3
import httpx
import pytest

from stormglass_dynamodb import transport

HEADERS = {"X-Amz-Target": "DynamoDB_20120810.ListTables"}


@pytest.fixture
def port():
    with socket.create_server(("127.0.0.1", 0)) as mock:
        mock.setblocking(False)
        yield mock.getsockname()[1]
        with pytest.raises(BlockingIOError):
            mock.accept()


async def ask_asynchronously(url):
    async with aiohttp.ClientSession() as session, httpx.AsyncClient() as client:
        first = await session.post(url, data="{}", headers=HEADERS)
        return [json.loads(await first.text()), (await client.post(url, content="{}", headers=HEADERS)).json()]


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_every_client_is_redirected(port, scheme):
    url = f"{scheme}://127.0.0.1:{port}"
    answers = [
        boto3.client("dynamodb", endpoint_url=url, aws_access_key_id="a", aws_secret_access_key="b").list_tables(),
        json.load(urllib.request.urlopen(urllib.request.Request(url, b"{}", HEADERS))),
        httpx.post(url, content="{}", headers=HEADERS).json(),
        *asyncio.run(ask_asynchronously(url)),
    ]
    assert [answer["TableNames"] for answer in answers] == [["items"]] * 5


def test_a_blocked_name_cannot_be_reached(port, monkeypatch):
    monkeypatch.setattr(transport, "AWS_HOST", re.compile("localhost"))
    with pytest.raises(PermissionError):
        socket.create_connection(("localhost", port))
    with pytest.raises(PermissionError), socket.socket() as client:
        client.connect(("localhost", port))


def test_the_pattern_matches_only_dynamodb():
    for service in ["dynamodb", "streams.dynamodb", "dynamodb-fips", "123.ddb", "s3"]:
        for domain in ["amazonaws.com", "amazonaws.com.cn", "api.aws"]:
            assert bool(transport.AWS_HOST.search(f"{service}.region.{domain}")) == (service != "s3")
