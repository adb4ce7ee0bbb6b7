"""Draws requests for three tables with a few keys. A quarter get one mistake."""

import copy
import random
import re
from collections.abc import Callable, Iterator
from typing import Any

from expressions import COMPARATORS, KINDS, Expressions, attributes, value
from servers import Json

KEYS = {"plain": {"p": "S"}, "sorted": {"p": "S", "r": "N"}, "binary": {"p": "N", "r": "B"}}
INDEXES = {"by-g": {"g": "S", "h": "N"}, "by-h": {"h": "N"}, "by-o": {"p": "S", "o": "S"}}
KEY_VALUES = {"S": ["a", "b", "ab"], "N": ["1", "-2", "1.5", "10"], "B": ["AA==", "AQ==", "AQI=", "/w=="]}
OPERATORS = {"EQ": 1, "NE": 1, "LE": 1, "LT": 1, "GE": 1, "GT": 1, "NOT_NULL": 0, "NULL": 0, "CONTAINS": 1}
OPERATORS |= {"NOT_CONTAINS": 1, "BEGINS_WITH": 1, "IN": 2, "BETWEEN": 2}
BAD_VALUES: list[Json] = [
    *[{"N": text} for text in ["", "x", "1e126", "1e-131", "1" * 39, "1.2.3", "NaN"]],
    *[{kind: []} for kind in ["SS", "NS", "BS"]],
]
BAD_VALUES += [{"SS": ["a", "a"]}, {"NS": ["1", "1.0"]}, {"NULL": False}, {}, {"S": "a", "N": "1"}, {"S": ""}]
BAD_VALUES += [{"B": ""}, {"S": "k" * 2049}, {"BOOL": True}, {"N": "5"}, {"S": "a"}]
BAD_TOKENS = ["", "(", ")", ",", "=", "AND", "status", ":absent", "#absent", "$", "unknown(s)", "[", "."]


def key_schema(key: dict[str, str]) -> list[Json]:
    return [{"AttributeName": name, "KeyType": role} for name, role in zip(key, ["HASH", "RANGE"], strict=False)]


def table(name: str, like: str) -> Json:
    kinds = dict(KEYS[like])
    request: Json = {"TableName": name, "KeySchema": key_schema(kinds), "BillingMode": "PAY_PER_REQUEST"}
    if like == "sorted":
        projections: list[Json] = [{"ProjectionType": kind} for kind in ["INCLUDE", "KEYS_ONLY", "ALL"]]
        projections[0]["NonKeyAttributes"] = ["s", "n"]
        indexes = [
            {"IndexName": index, "KeySchema": key_schema(key), "Projection": projection}
            for (index, key), projection in zip(INDEXES.items(), projections, strict=True)
        ]
        request |= {"GlobalSecondaryIndexes": indexes[:2], "LocalSecondaryIndexes": indexes[2:]}
        kinds |= {"g": "S", "h": "N", "o": "S"}
    return request | {"AttributeDefinitions": [{"AttributeName": n, "AttributeType": k} for n, k in kinds.items()]}


def places(tree: Any) -> Iterator[tuple[Any, Any]]:
    """Every member and element, as its container and its name or position."""
    for place in list(tree) if isinstance(tree, dict) else range(len(tree)) if isinstance(tree, list) else []:
        yield tree, place
        yield from places(tree[place])


class Generator:
    def __init__(self, seed: int) -> None:
        self.rng = random.Random(seed)

    def request(self) -> tuple[str, Json]:
        draws: dict[str, tuple[float, Callable[[], Json]]] = {
            "PutItem": (18, lambda: self.write("Put")),
            "UpdateItem": (22, lambda: self.write("Update")),
            "DeleteItem": (5, lambda: self.write("Delete")),
            "GetItem": (10, lambda: self.read(self.table()) | self.maybe("ConsistentRead", True, False)),
            "Query": (16, lambda: self.search(is_query=True)),
            "Scan": (8, lambda: self.search(is_query=False)),
            "BatchGetItem": (4, self.batch_get),
            "BatchWriteItem": (4, self.batch_write),
            "TransactGetItems": (3, lambda: {"TransactItems": self.several(lambda: {"Get": self.read(self.table())})}),
            "TransactWriteItems": (7, lambda: {"TransactItems": self.several(self.transact_item)}),
            "CreateTable": (1, self.create),
            "DescribeTable": (0.5, lambda: {"TableName": self.table()}),
            "ListTables": (0.3, lambda: self.maybe("Limit", 1, 2) | self.maybe("ExclusiveStartTableName", "plain")),
        }
        operation = self.rng.choices(list(draws), [weight for weight, _ in draws.values()])[0]
        request = copy.deepcopy(draws[operation][1]())
        if "Table" not in operation:
            request |= self.maybe("ReturnConsumedCapacity", "TOTAL", "INDEXES", "NONE")
        if request and self.rng.random() < (0.9 if operation == "CreateTable" else 0.25):
            self.damage(request)
        return operation, request

    def damage(self, request: Json) -> None:
        rng = self.rng
        container, place = rng.choice(list(places(request)) + [(request, name) for name in request])
        old = container[place]
        if isinstance(old, dict) and len(old) == 1 and next(iter(old)) in KINDS.values():
            container[place] = copy.deepcopy(rng.choice(BAD_VALUES))
        elif isinstance(old, str) and str(place).endswith("Expression"):
            tokens = re.findall(r"[#:]?\w+|\s+|<>|<=|>=|.", old)
            tokens[rng.randrange(len(tokens))] = rng.choice(BAD_TOKENS)
            container[place] = "".join(tokens)
        elif rng.random() < 0.5 or isinstance(old, bool) or place in ("B", "N"):
            del container[place]
        elif isinstance(old, str):
            container[place] = rng.choice(["", "zz", "absent", "not valid!"])
        elif isinstance(old, int):
            container[place] = rng.choice([0, -1, 1_000_001])
        else:
            container[place] = old + old if isinstance(old, list) and rng.random() < 0.5 else type(old)()

    def maybe(self, member: str, *choices: Any) -> Json:
        return {member: self.rng.choice(choices)} if self.rng.random() < 0.3 else {}

    def several(self, draw: Callable[[], Json]) -> list[Json]:
        return [draw() for _ in range(self.rng.randint(1, 3))]

    def table(self) -> str:
        return self.rng.choice([*KEYS, "sorted"])

    def key(self, kinds: dict[str, str]) -> Json:
        return {name: {kind: self.rng.choice(KEY_VALUES[kind])} for name, kind in kinds.items()}

    def item(self, name: str) -> Json:
        indexed = {name: kind for name, kind in [("g", "S"), ("h", "N"), ("o", "S")] if self.rng.random() < 0.7}
        padding = {"pad": {"S": "x" * self.rng.choice([900, 4_000])}} if self.rng.random() < 0.05 else {}
        return self.key(KEYS[name] | indexed) | attributes(self.rng, 0.7) | padding

    def legacy_conditions(self) -> Json:
        conditions = {}
        for name in self.rng.sample(list(KINDS)[:6], self.rng.randint(1, 2)):
            operator = self.rng.choice(list(OPERATORS))
            values = [value(self.rng, KINDS[name]) for _ in range(OPERATORS[operator])]
            conditions[name] = {"ComparisonOperator": operator} | ({"AttributeValueList": values} if values else {})
        return conditions

    def change(self, verb: str, is_legacy: bool = False) -> Json:
        name, rng, expressions = self.table(), self.rng, Expressions(self.rng)
        request: Json = {"TableName": name}
        request |= {"Item": self.item(name)} if verb == "Put" else {"Key": self.key(KEYS[name])}
        is_conditional = verb == "ConditionCheck" or rng.random() < 0.4
        if is_legacy:
            simple = [{"s": {"Exists": False}}, {"n": {"Value": value(rng, "N")}}]
            if is_conditional:
                request["Expected"] = rng.choice([*simple, self.legacy_conditions(), self.legacy_conditions()])
            if is_conditional and len(request["Expected"]) > 1:
                request |= self.maybe("ConditionalOperator", "AND", "OR")
            if verb == "Update":
                attribute = rng.choice(list(KINDS))
                update = {"Value": value(rng, KINDS[attribute])} | self.maybe("Action", "PUT", "ADD", "DELETE")
                request["AttributeUpdates"] = {attribute: rng.choice([update, update, {"Action": "DELETE"}])}
            return request
        if verb == "Update":
            request["UpdateExpression"] = expressions.update()
        if is_conditional:
            request["ConditionExpression"] = expressions.condition()
            request |= self.maybe("ReturnValuesOnConditionCheckFailure", "ALL_OLD", "NONE")
        return request | expressions.placeholders()

    def write(self, verb: str) -> Json:
        returned = ["NONE", "ALL_OLD"] + (["ALL_NEW", "UPDATED_OLD", "UPDATED_NEW"] * 2 if verb == "Update" else [])
        request = self.change(verb, self.rng.random() < 0.15)
        return request | self.maybe("ReturnValues", *returned) | self.maybe("ReturnValues", *returned)

    def transact_item(self) -> Json:
        verb = self.rng.choice(["Put", "Update", "Delete", "ConditionCheck"])
        return {verb: self.change(verb)}

    def read(self, name: str) -> Json:
        request, expressions = {"TableName": name, "Key": self.key(KEYS[name])}, Expressions(self.rng)
        if self.rng.random() < 0.5:
            request["ProjectionExpression"] = expressions.projection()
        return request | expressions.placeholders()

    def batch_get(self) -> Json:
        name = self.table()
        wanted = {"Keys": self.several(lambda: self.key(KEYS[name]))} | self.maybe("ConsistentRead", True)
        shapes: list[Json] = [{}, {"AttributesToGet": ["p", "s"]}, {"ProjectionExpression": "p, r, m.n"}]
        return {"RequestItems": {name: wanted | self.rng.choice(shapes)}}

    def batch_write(self) -> Json:
        def writes(name: str) -> list[Json]:
            put, delete = {"Item": self.item(name)}, {"Key": self.key(KEYS[name])}
            other = {"PutRequest": {"Item": self.item(name)}}
            return self.rng.sample([{"PutRequest": put}, {"DeleteRequest": delete}, other], self.rng.randint(1, 2))

        return {"RequestItems": {name: writes(name) for name in self.rng.sample(list(KEYS), self.rng.randint(1, 2))}}

    def search(self, is_query: bool) -> Json:
        name, rng, expressions = self.table(), self.rng, Expressions(self.rng)
        request: Json = {"TableName": name} | self.maybe("Limit", 1, 2, 5)
        if name == "sorted" and rng.random() < 0.5:
            request["IndexName"] = rng.choice(list(INDEXES))
        kinds = INDEXES.get(request.get("IndexName", ""), KEYS[name])
        if rng.random() < 0.1:
            request |= rng.choice([{"ConsistentRead": True}, {"Select": "COUNT"}, {"Select": "ALL_ATTRIBUTES"}])
        is_legacy = rng.random() < 0.15
        if is_query:
            request |= self.maybe("ScanIndexForward", False, False, True)
            request |= self.legacy_key_conditions(kinds) if is_legacy else self.key_condition(kinds, expressions)
            if rng.random() < 0.1:
                request["ExclusiveStartKey"] = self.key(KEYS[name] | kinds)
        if is_legacy:
            request |= self.maybe("QueryFilter" if is_query else "ScanFilter", self.legacy_conditions())
            return request | self.maybe("AttributesToGet", ["p", "s"], ["n"])
        if rng.random() < 0.5:
            request["FilterExpression"] = expressions.condition()
        if rng.random() < 0.25:
            request["ProjectionExpression"] = expressions.projection()
        return request | expressions.placeholders()

    def legacy_key_conditions(self, kinds: dict[str, str]) -> Json:
        operators = ["EQ", self.rng.choice(["EQ", "LT", "GE", "BEGINS_WITH"])][: self.rng.randint(1, 2)]
        pairs = zip(self.key(kinds).items(), operators, strict=False)
        return {"KeyConditions": {n: {"ComparisonOperator": op, "AttributeValueList": [v]} for (n, v), op in pairs}}

    def key_condition(self, kinds: dict[str, str], expressions: Expressions) -> Json:
        def operand(name: str) -> str:
            return expressions.given(self.key(kinds)[name])

        first, *rest = kinds
        parts = [f"{expressions.name(first)} = {operand(first)}"]
        for name in rest[: self.rng.randrange(3)]:
            shape = self.rng.choice([*COMPARATORS, "BETWEEN", "BETWEEN", "begins_with"])
            if shape == "begins_with":
                parts.append(f"begins_with({expressions.name(name)}, {operand(name)})")
            else:
                last = f" AND {operand(name)}" if shape == "BETWEEN" else ""
                parts.append(f"{expressions.name(name)} {shape} {operand(name)}{last}")
        self.rng.shuffle(parts)
        return {"KeyConditionExpression": " AND ".join(parts)}

    def create(self) -> Json:
        request = table("another", self.table())
        if self.rng.random() < 0.4:
            throughput = {"ProvisionedThroughput": {"ReadCapacityUnits": 5, "WriteCapacityUnits": 5}}
            request |= throughput | {"BillingMode": "PROVISIONED"}
            for index in request.get("GlobalSecondaryIndexes", []):
                index.update(copy.deepcopy(throughput))
        return request
