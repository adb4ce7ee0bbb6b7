"""Draws attribute values and expressions over a few names, so that they often meet the stored items."""

import random
from collections.abc import Callable
from typing import Any

from servers import Json

NUMBERS = ["0", "1", "2", "3", "-1", "10", "1.5", "-0.25", "1e3", "007", "2.50", "9" * 38, "1e-130", "9.9e125", "0.1"]
STRINGS = ["a", "b", "ab", "abc", "", "é", "z z", "\U0001f600", "\uffee", "1"]
BINARIES = ["AA==", "AQ==", "AQI=", "/w==", "YWI="]
# An attribute mostly has the type that its name stands for.
KINDS = {"s": "S", "n": "N", "b": "B", "t": "BOOL", "z": "NULL", "ss": "SS", "ns": "NS", "bs": "BS", "l": "L", "m": "M"}
COMPARATORS = ["=", "<>", "<", "<=", ">", ">="]


def value(rng: random.Random, kind: str = "", depth: int = 0) -> Json:
    kind = kind or rng.choice(list(KINDS.values())[: 10 if depth < 2 else 8])
    pool = {"S": STRINGS, "N": NUMBERS, "B": BINARIES}
    draws: dict[str, Callable[[], Any]] = {
        "BOOL": lambda: rng.random() < 0.5,
        "NULL": lambda: True,
        "L": lambda: [value(rng, depth=depth + 1) for _ in range(rng.randrange(4))],
        "M": lambda: attributes(rng, 0.25, depth + 1),
    }
    if kind in pool:
        return {kind: rng.choice(pool[kind])}
    return {kind: draws[kind]() if kind in draws else rng.sample(pool[kind[0]], rng.randint(1, 3))}


def attributes(rng: random.Random, share: float, depth: int = 0) -> Json:
    chosen = [name for name in list(KINDS)[: 10 if depth < 2 else 8] if rng.random() < share]
    return {name: value(rng, KINDS[name] if rng.random() < 0.9 else "", depth) for name in chosen}


class Expressions:
    """The expressions of one request, with their placeholders."""

    def __init__(self, rng: random.Random) -> None:
        self.rng = rng
        self.names: dict[str, str] = {}
        self.values: Json = {}

    def placeholders(self) -> Json:
        members = {"ExpressionAttributeNames": self.names, "ExpressionAttributeValues": self.values}
        return {name: member for name, member in members.items() if member}

    def name(self, name: str) -> str:
        if self.rng.random() < 0.75:
            return name
        self.names[f"#{name}"] = name
        return f"#{name}"

    def given(self, given: Json) -> str:
        placeholder = f":v{len(self.values)}"
        self.values[placeholder] = given
        return placeholder

    def value(self, name: str) -> str:
        return self.given(value(self.rng, KINDS[name] if self.rng.random() < 0.93 else ""))

    def path(self, name: str) -> str:
        shape = self.rng.random()
        if shape < 0.8:
            return self.name(name)
        if shape < 0.92:
            return f"{self.name('m')}.{self.name(name)}"
        return f"{self.name('l')}[{self.rng.randrange(3)}]" + (f".{self.name(name)}" if shape > 0.98 else "")

    def condition(self, depth: int = 0) -> str:
        rng = self.rng
        name, ordered = rng.choice(list(KINDS)), rng.choice("snb")
        container, part = rng.choice([("s", "s"), ("ss", "s"), ("ns", "n"), ("bs", "b"), ("l", "n"), ("b", "b")])
        shapes: list[Callable[[], str]] = [
            lambda: f"{self.path(name)} {rng.choice(COMPARATORS[:2])} {self.value(name)}",
            lambda: f"{self.path(ordered)} {rng.choice(COMPARATORS)} {self.value(ordered)}",
            lambda: f"{self.path(ordered)} {rng.choice(COMPARATORS)} {self.path(name)}",
            lambda: f"{self.path(ordered)} BETWEEN {self.value(ordered)} AND {self.value(ordered)}",
            lambda: f"{self.path(name)} IN ({', '.join(self.value(name) for _ in range(rng.randint(1, 3)))})",
            lambda: f"attribute_exists({self.path(name)})",
            lambda: f"attribute_not_exists({self.path(name)})",
            lambda: f"attribute_type({self.path(name)}, {self.given({'S': rng.choice(list(KINDS.values()))})})",
            lambda: f"begins_with({self.path(ordered)}, {self.value(rng.choice('sb'))})",
            lambda: f"contains({self.path(container)}, {self.value(part)})",
            lambda: f"size({self.path(name)}) {rng.choice(COMPARATORS)} {self.value('n')}",
            lambda: f"NOT {self.condition(depth + 1)}",
            lambda: f"{self.condition(depth + 1)} AND {self.condition(depth + 1)}",
            lambda: f"{self.condition(depth + 1)} or {self.condition(depth + 1)}",
            lambda: f"({self.condition(depth + 1)})",
        ]
        return rng.choice(shapes if depth < 2 else shapes[:11])()

    def update(self) -> str:
        clauses: dict[str, list[str]] = {}
        for name in self.rng.sample(list(KINDS), self.rng.randint(1, 3)):
            clause, action = self.action(name)
            clauses.setdefault(clause, []).append(action)
        if self.rng.random() < 0.15:
            name, kind = self.rng.choice([("g", "S"), ("h", "N"), ("o", "S")])
            clauses.setdefault("SET", []).append(f"{name} = {self.given(value(self.rng, kind))}")
        return " ".join(f"{clause} {', '.join(actions)}" for clause, actions in clauses.items())

    def action(self, name: str) -> tuple[str, str]:
        path, rng = self.path(name), self.rng
        shapes: list[Callable[[], tuple[str, str]]] = [
            lambda: ("SET", f"{path} = {self.value(name)}"),
            lambda: ("SET", f"{path} = {self.value(name)}"),
            lambda: ("SET", f"{path} = if_not_exists({self.path(name)}, {self.value(name)})"),
            lambda: ("SET", f"{path} = {self.path(rng.choice(list(KINDS)))}"),
            lambda: ("REMOVE", path),
        ]
        if name == "n":
            shapes += [lambda: ("SET", f"{path} = {self.path('n')} {rng.choice('+-')} {self.value('n')}")] * 3
        if name == "l":
            shapes += [lambda: ("SET", f"{path} = list_append({self.path('l')}, {self.value('l')})")] * 3
        if name in ("n", "ss", "ns", "bs"):
            shapes += [lambda: (rng.choice(["ADD", "ADD", "DELETE"]), f"{path} {self.value(name)}")] * 4
        return rng.choice(shapes)()

    def projection(self) -> str:
        return ", ".join(self.path(name) for name in self.rng.sample([*KINDS, "p", "r"], self.rng.randint(1, 3)))
