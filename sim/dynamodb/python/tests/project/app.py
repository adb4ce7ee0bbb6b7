"""One function for each mistake that the plugin must find, and some that are correct."""

import contextlib
import functools
import os
import time

import boto3
from boto3.dynamodb.conditions import Attr, Key
from botocore.config import Config

URL = os.environ["AWS_ENDPOINT_URL_DYNAMODB"]
db = boto3.resource("dynamodb", endpoint_url=URL)
impatient = boto3.resource("dynamodb", endpoint_url=URL, config=Config(retries={"total_max_attempts": 1}))
items = db.Table("items")


def create(name):
    schema = {name: [{"AttributeName": name, "KeyType": "HASH"}] for name in ["id", "tag"]}
    return db.create_table(
        TableName=name,
        KeySchema=schema["id"],
        AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in schema],
        GlobalSecondaryIndexes=[
            {"IndexName": "tags", "KeySchema": schema["tag"], "Projection": {"ProjectionType": "ALL"}}
        ],
        BillingMode="PAY_PER_REQUEST",
    )


def create_and_wait(name):
    table = create(name)
    table.wait_until_exists()
    return table


create_once = functools.lru_cache(create_and_wait)


def put(name, table=items, **attributes):
    table.put_item(Item={"id": name, **attributes})


def put_without_retry(name):
    impatient.Table("items").put_item(Item={"id": name})


def get(name):
    return items.get_item(Key={"id": name}).get("Item")


def count_tagged(tag):
    return items.query(IndexName="tags", KeyConditionExpression=Key("tag").eq(tag))["Count"]


def get_many(names):
    found = []
    left = {"items": {"Keys": [{"id": name} for name in names]}}
    while left:
        answer = db.batch_get_item(RequestItems=left)
        found += answer["Responses"]["items"]
        left = answer["UnprocessedKeys"]
    return [item["id"] for item in found]


def put_many_resending_once(names):
    left = {"items": [{"PutRequest": {"Item": {"id": name}}} for name in names]}
    left = db.batch_write_item(RequestItems=left)["UnprocessedItems"]
    if left:
        db.batch_write_item(RequestItems=left)


def count_view():
    items.update_item(Key={"id": "page"}, UpdateExpression="ADD n :one", ExpressionAttributeValues={":one": 1})


def register(name):
    items.put_item(Item={"id": name}, ConditionExpression=Attr("id").not_exists())


def order(name):
    put = {"TableName": "items", "Item": {"id": name}}
    db.meta.client.transact_write_items(TransactItems=[{"Put": put}], ClientRequestToken=name)


def has_expired(name):
    return items.get_item(Key={"id": name})["Item"]["until"] < time.time()


def join(group, member):
    members = items.get_item(Key={"id": group}, ConsistentRead=True)["Item"]["members"]
    items.put_item(Item={"id": group, "members": members | {member}})


def rename(group, name):
    names = items.get_item(Key={"id": group}, ConsistentRead=True)["Item"]["names"]
    items.put_item(Item={"id": group, "names": [*names, name]})


def join_carefully(group, member):
    while member not in (members := items.get_item(Key={"id": group}, ConsistentRead=True)["Item"]["members"]):
        with contextlib.suppress(db.meta.client.exceptions.ConditionalCheckFailedException):
            items.put_item(
                Item={"id": group, "members": members | {member}}, ConditionExpression=Attr("members").eq(members)
            )
