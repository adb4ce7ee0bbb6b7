"""Runs boto3, PynamoDB and the AWS CLI against three nodes: on all three, while one is killed, and after it is back.

    python3 .ci/dynamodb/clients.py STORMGLASS AWS [PROGRAM...]

PROGRAM is another client. It finds the endpoint in AWS_ENDPOINT_URL_DYNAMODB, and a new table's name in TABLE.
"""

import json
import os
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from decimal import Decimal
from pathlib import Path

import boto3
from boto3.dynamodb.conditions import Attr, Key
from pynamodb.attributes import NumberAttribute, UnicodeAttribute, UnicodeSetAttribute, VersionAttribute
from pynamodb.connection import Connection
from pynamodb.exceptions import PutError
from pynamodb.indexes import AllProjection, GlobalSecondaryIndex
from pynamodb.models import Model
from pynamodb.transactions import TransactWrite
from servers import environment, nodes, running

# Called by each client between its steps.
Midway = Callable[[], None]


def with_boto3(url: str, name: str, midway: Midway) -> None:
    table = boto3.resource("dynamodb", endpoint_url=url).create_table(
        TableName=name,
        KeySchema=[{"AttributeName": "p", "KeyType": "HASH"}, {"AttributeName": "r", "KeyType": "RANGE"}],
        AttributeDefinitions=[
            {"AttributeName": "p", "AttributeType": "S"},
            {"AttributeName": "r", "AttributeType": "N"},
        ],
        BillingMode="PAY_PER_REQUEST",
    )
    table.wait_until_exists()
    midway()
    with table.batch_writer() as batch:
        for number in range(600):
            batch.put_item(Item={"p": f"p{number % 20}", "r": number, "tags": {"a", "b"}, "price": Decimal("0.1")})
    for number in range(100):
        key: dict[str, str | int] = {"p": f"p{number % 20}", "r": number}
        table.update_item(Key=key, UpdateExpression="SET price = :p", ExpressionAttributeValues={":p": number})
        assert table.get_item(Key=key, ConsistentRead=True)["Item"]["price"] == number
    found = table.query(KeyConditionExpression=Key("p").eq("p3") & Key("r").lt(50), ConsistentRead=True)["Items"]
    assert [item["r"] for item in found] == [3, 23, 43], found
    assert table.scan(FilterExpression=Attr("tags").contains("a"), ConsistentRead=True)["Count"] == 600
    table.delete()


def with_pynamodb(url: str, name: str, midway: Midway) -> None:
    class ByCity(GlobalSecondaryIndex["User"]):  # type: ignore[no-untyped-call]
        class Meta:
            projection = AllProjection()

        city = UnicodeAttribute(hash_key=True)

    class User(Model):
        class Meta:
            table_name, host, billing_mode = name, url, "PAY_PER_REQUEST"

        login = UnicodeAttribute(hash_key=True)
        city = UnicodeAttribute()
        visits = NumberAttribute(default=0)
        roles = UnicodeSetAttribute(null=True)
        version = VersionAttribute()
        by_city = ByCity()

    User.create_table(wait=True)
    midway()
    for number in range(100):
        User(f"user-{number}", city=f"city-{number % 4}").save()
    user, outdated = User.get("user-1", consistent_read=True), User.get("user-1", consistent_read=True)
    user.update(actions=[User.visits.add(2), User.roles.add({"admin"})])
    try:
        outdated.save()
        raise AssertionError("an outdated version was saved")
    except PutError as error:
        assert error.cause_response_code == "ConditionalCheckFailedException"
    with TransactWrite(connection=Connection(host=url)) as transaction:
        transaction.update(user, actions=[User.visits.add(1)])
        transaction.save(User("user-100", city="city-1"), condition=User.login.does_not_exist())
    assert User.get("user-1", consistent_read=True).visits == 3
    time.sleep(0.5)
    assert len(list(User.by_city.query("city-1", page_size=7))) == 26
    User.delete_table()


def with_cli(url: str, name: str, midway: Midway) -> None:
    def aws(words: str, *more: str) -> str:
        command = [sys.argv[2], "dynamodb", *words.split(), *more, "--table-name", name, "--endpoint-url", url]
        return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout

    schema = "--key-schema AttributeName=p,KeyType=HASH --attribute-definitions AttributeName=p,AttributeType=N"
    aws(f"create-table {schema} --provisioned-throughput ReadCapacityUnits=5,WriteCapacityUnits=5")
    aws("wait table-exists")
    midway()
    for number in range(3):
        aws("put-item --item", json.dumps({"p": {"N": str(number)}}))
    assert json.loads(aws("scan --consistent-read --page-size 2"))["Count"] == 3
    aws("delete-table")
    aws("wait table-not-exists")


def with_program(url: str, name: str, midway: Midway) -> None:
    """The program prints a line when its table exists."""
    with subprocess.Popen(sys.argv[3:], env=os.environ | {"TABLE": name}, stdout=subprocess.PIPE) as program:
        assert program.stdout is not None and program.stdout.readline()
        midway()
        program.stdout.read()
    assert program.returncode == 0


def main() -> None:
    clients = [with_boto3, with_pynamodb, with_cli] + ([with_program] if len(sys.argv) > 3 else [])
    with tempfile.TemporaryDirectory() as folder, running(nodes(sys.argv[1], Path(folder), 3)) as servers:
        own = environment(servers[0])
        os.environ.clear()
        os.environ.update(own)
        for number, client in enumerate(clients):
            victim, began = servers[1 + number % 2], time.monotonic()
            client(servers[0].url, f"healthy-{number}", lambda: None)
            killer = threading.Timer(0.05, victim.kill)
            client(servers[0].url, f"degraded-{number}", killer.start)
            killer.join()
            victim.start()
            victim.wait_until_ready()
            print(f"{client.__name__}: passed, also while a node was killed ({time.monotonic() - began:.1f} s)")


if __name__ == "__main__":
    main()
