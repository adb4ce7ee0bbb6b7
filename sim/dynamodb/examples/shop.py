"""A small shop on DynamoDB. `Shop` has three classic bugs, and `CarefulShop` corrects them.

The tutorial is in sim/docs/dynamodb.md.
"""

import os
import time
import uuid
from typing import TYPE_CHECKING

import boto3

if TYPE_CHECKING:
    from mypy_boto3_dynamodb.type_defs import WriteRequestTypeDef

TRANSIENT = ["TransactionConflict", "ThrottlingError", "ProvisionedThroughputExceeded"]


class Shop:
    def __init__(self) -> None:
        self.db = boto3.client("dynamodb", endpoint_url=os.environ["AWS_ENDPOINT_URL_DYNAMODB"])
        self.table = f"shop-{uuid.uuid4().hex[:8]}"
        self.db.create_table(
            TableName=self.table,
            KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
            BillingMode="PAY_PER_REQUEST",
        )
        self.db.get_waiter("table_exists").wait(TableName=self.table)

    def rename(self, user: str, name: str) -> str:
        """Returns the name for the confirmation page."""
        self.db.put_item(TableName=self.table, Item={"id": {"S": user}, "name": {"S": name}})
        return self.db.get_item(TableName=self.table, Key={"id": {"S": user}})["Item"]["name"]["S"]

    def add_products(self, products: list[str]) -> None:
        self.db.batch_write_item(RequestItems={self.table: puts(products)})

    def credit(self, account: str, cents: int) -> None:
        self.db.update_item(
            TableName=self.table,
            Key={"id": {"S": account}},
            UpdateExpression="ADD cents :cents",
            ExpressionAttributeValues={":cents": {"N": str(cents)}},
        )

    def balance(self, account: str) -> int:
        answer = self.db.get_item(TableName=self.table, Key={"id": {"S": account}}, ConsistentRead=True)
        return int(answer["Item"]["cents"]["N"])

    def count(self) -> int:
        pages = self.db.get_paginator("scan").paginate(TableName=self.table, ConsistentRead=True)
        return sum(page["Count"] for page in pages)


class CarefulShop(Shop):
    def rename(self, user: str, name: str) -> str:
        self.db.put_item(TableName=self.table, Item={"id": {"S": user}, "name": {"S": name}})
        answer = self.db.get_item(TableName=self.table, Key={"id": {"S": user}}, ConsistentRead=True)
        return answer["Item"]["name"]["S"]

    def add_products(self, products: list[str]) -> None:
        left = self.db.batch_write_item(RequestItems={self.table: puts(products)})["UnprocessedItems"]
        while left:
            time.sleep(0.05)
            left = self.db.batch_write_item(RequestItems=left)["UnprocessedItems"]

    def credit(self, account: str, cents: int) -> None:
        """The SDK gives a transaction a request token, so its own retries apply once. It retries no cancellation."""
        while True:
            try:
                self.db.transact_write_items(
                    TransactItems=[
                        {
                            "Update": {
                                "TableName": self.table,
                                "Key": {"id": {"S": account}},
                                "UpdateExpression": "ADD cents :cents",
                                "ExpressionAttributeValues": {":cents": {"N": str(cents)}},
                            }
                        }
                    ]
                )
                return
            except self.db.exceptions.TransactionCanceledException as error:
                if not any(reason in str(error) for reason in TRANSIENT):
                    raise
                time.sleep(0.05)


def puts(ids: list[str]) -> list["WriteRequestTypeDef"]:
    return [{"PutRequest": {"Item": {"id": {"S": name}}}} for name in ids]
