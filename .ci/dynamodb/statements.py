"""Draws PartiQL statements, each with the equivalent request of another operation."""

import random
import re
from dataclasses import dataclass, field

from expressions import KINDS, Expressions, attributes, value
from generator import INDEXES, KEY_VALUES, KEYS
from servers import Json

RETURNING = {"ALL_OLD": "ALL OLD", "ALL_NEW": "ALL NEW", "UPDATED_OLD": "MODIFIED OLD", "UPDATED_NEW": "MODIFIED NEW"}


@dataclass
class Pair:
    statement: Json
    operation: str
    request: Json


@dataclass
class Drawing:
    """One statement. It is written with the placeholders of the request, which are then replaced."""

    rng: random.Random
    parameters: list[Json] = field(default_factory=list)

    def __post_init__(self) -> None:
        self.table = self.rng.choice(list(KEYS))
        self.expressions = Expressions(self.rng)
        self.key = self.key_of(KEYS[self.table])

    def key_of(self, kinds: dict[str, str]) -> Json:
        return {name: {kind: self.rng.choice(KEY_VALUES[kind])} for name, kind in kinds.items()}

    def literal(self, given: Json) -> str:
        ((kind, content),) = given.items()
        if kind in ("B", "BS") or self.rng.random() < 0.4:
            self.parameters.append(given)
            return "?"
        if kind == "M":
            return self.members(content)
        if kind == "L":
            return f"[{', '.join(map(self.literal, content))}]"
        if kind in ("SS", "NS"):
            return f"<<{', '.join(scalar(kind[0], member) for member in content)}>>"
        return scalar(kind, content)

    def members(self, item: Json) -> str:
        return "{" + ", ".join(f"'{name}': {self.literal(member)}" for name, member in item.items()) + "}"

    def pair(self, text: str, operation: str, request: Json) -> Pair:
        text = re.sub(r"attribute_exists\((.*?)\)", r"\1 IS NOT MISSING", text)
        text = re.sub(r"attribute_not_exists\((.*?)\)", r"\1 IS MISSING", text)
        text = re.sub(r"#(\w+)", r'"\1"', re.sub(r" IN \((.*?)\)", r" IN [\1]", text))
        text = re.sub(r":v\d+", lambda found: self.literal(self.expressions.values[found[0]]), text)
        used = re.findall(r":v\d+", str(request))
        self.expressions.values = {name: self.expressions.values[name] for name in used}
        statement = {"Statement": text} | ({"Parameters": self.parameters} if self.parameters else {})
        return Pair(statement, operation, request | {"TableName": self.table} | self.expressions.placeholders())

    def conditions(self, share: float) -> list[str]:
        """None or one. Only an expression refuses doubled parentheses, so there are none."""
        if self.rng.random() >= share:
            return []
        names = dict(self.expressions.names)
        while "((" in (condition := f"({self.expressions.condition()})"):
            self.expressions.names = dict(names)
        return [condition]

    def where(self, conditions: list[str]) -> str:
        tests = [f"{name} = {self.expressions.given(part)}" for name, part in self.key.items()] + conditions
        return "WHERE " + " AND ".join(self.rng.sample(tests, len(tests)))

    def returning(self, choices: list[str]) -> tuple[str, Json]:
        chosen = self.rng.choice(["", *choices])
        return (f" RETURNING {RETURNING[chosen]} *", {"ReturnValues": chosen}) if chosen else ("", {})

    def columns(self) -> tuple[str, Json]:
        names = ", ".join(self.rng.sample([*KINDS, "r"], 2) + ["p"])
        return (names, {"ProjectionExpression": names}) if self.rng.random() < 0.3 else ("*", {})

    def insert(self) -> Pair:
        indexed = self.key_of({"g": "S", "h": "N", "o": "S"}) if self.rng.random() < 0.7 else {}
        item = self.key | indexed | attributes(self.rng, 0.7)
        request = {"Item": item, "ConditionExpression": "attribute_not_exists(p)"}
        return self.pair(f'INSERT INTO "{self.table}" VALUE {self.members(item)}', "PutItem", request)

    def update(self, is_alone: bool = False) -> Pair:
        clauses: dict[str, list[str]] = {}
        text = f'UPDATE "{self.table}"'
        for name in self.rng.sample(list(KINDS), self.rng.randint(1, 2)):
            clause, action = self.expressions.action(name)
            written = f"{clause} {action}"
            if clause in ("ADD", "DELETE"):
                path, members = action.split()
                self.expressions.values[members] = value(self.rng, KINDS[name][0] + "S")
                written = f"SET {path} = set_{clause.lower()}({path}, {members})"
            clauses.setdefault(clause, []).append(action)
            text += f" {written}"
        conditions = self.conditions(0.3)
        returning, request = self.returning(list(RETURNING) if is_alone else [])
        request["UpdateExpression"] = " ".join(f"{clause} {', '.join(parts)}" for clause, parts in clauses.items())
        request |= {"Key": self.key, "ConditionExpression": " AND ".join(["attribute_exists(p)", *conditions])}
        return self.pair(f"{text} {self.where(conditions)}{returning}", "UpdateItem", request)

    def delete(self, is_alone: bool = False) -> Pair:
        conditions = self.conditions(0.5)
        returning, request = self.returning(["ALL_OLD"] if is_alone else [])
        if conditions:
            request["ConditionExpression"] = f"attribute_not_exists(p) OR {conditions[0]}"
        text = f'DELETE FROM "{self.table}" {self.where(conditions)}{returning}'
        return self.pair(text, "DeleteItem", request | {"Key": self.key})

    def get(self) -> Pair:
        columns, request = self.columns()
        return self.pair(
            f'SELECT {columns} FROM "{self.table}" {self.where([])}', "GetItem", request | {"Key": self.key}
        )

    def search(self) -> Pair:
        columns, request = self.columns()
        source = f'"{self.table}"'
        kinds = KEYS[self.table]
        if self.table == "sorted" and self.rng.random() < 0.5:
            request["IndexName"] = self.rng.choice(list(INDEXES))
            source += f'."{request["IndexName"]}"'
            kinds = INDEXES[request["IndexName"]]
        first, *others = kinds

        def test(name: str, comparator: str = "=") -> str:
            return f"{name} {comparator} {self.expressions.given(self.key_of(kinds)[name])}"

        keys = [test(name, self.rng.choice(["=", "<", ">="])) for name in others if self.rng.random() < 0.5]
        filters = self.conditions(0.7)
        order = ""
        if self.rng.random() < 0.5:
            keys.append(test(first))
            request["KeyConditionExpression"] = " AND ".join(keys)
            if others and self.rng.random() < 0.3:
                order = f" ORDER BY {others[0]} DESC"
                request["ScanIndexForward"] = False
        else:
            if self.rng.random() < 0.4:
                keys.append(f"({test(first)} OR {test(self.rng.choice(list(kinds)))})")
            filters += keys
            keys = []
        if filters:
            request["FilterExpression"] = " AND ".join(filters)
        where = " WHERE " + " AND ".join(keys + filters) if keys + filters else ""
        pair = self.pair(f"SELECT {columns} FROM {source}{where}{order}", "Query" if keys else "Scan", request)
        if self.rng.random() < 0.3:
            pair.statement["Limit"] = self.rng.randint(1, 4)
        return pair


def scalar(kind: str, content: object) -> str:
    return {"S": f"'{content}'", "NULL": "NULL"}.get(kind, str(content))


def draw(rng: random.Random) -> tuple[str, list[Pair]]:
    """A PartiQL operation with its statements, which are about different items."""
    operation = rng.choices(["ExecuteStatement", "BatchExecuteStatement", "ExecuteTransaction"], [10, 1, 1])[0]
    if operation == "ExecuteStatement":
        one = Drawing(rng)
        shapes = [one.insert, lambda: one.update(is_alone=True), lambda: one.delete(is_alone=True), one.get, one.search]
        return operation, [rng.choices(shapes, [4, 6, 2, 1, 7])[0]()]
    drawings = {str([one.table, one.key]): one for one in (Drawing(rng) for _ in range(rng.randint(1, 3)))}.values()
    if rng.random() < 0.3:
        return operation, [one.get() for one in drawings]
    return operation, [rng.choice([one.insert, one.update, one.delete])() for one in drawings]
