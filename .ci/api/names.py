"""Finds the paths under which a user of the crates can name their items, from rustdoc's JSON."""

import json
from collections import defaultdict
from pathlib import Path
from typing import Any

Node = dict[str, Any]

# Rustdoc gives the defining module of a foreign item, which is often private. These are public.
PUBLIC_MODULES = (
    "std::sync::atomic",
    "std::panic",
    "tokio::runtime",
    "tokio::sync::oneshot",
    "tokio::io",
    "tokio::net",
    "prost::encoding",
    "serde::de",
)
FACADES = {"core": "std", "alloc": "std", "serde_core": "serde", "clap_builder": "clap"}


class Unnameable(Exception):
    """The item mentions a type or trait that a user cannot name."""


class Crate:
    """The public items of one crate."""

    def __init__(self, file: Path) -> None:
        self.document: Node = json.loads(file.read_text())
        root = self.item(self.document["root"])
        self.name: str = root["name"]
        self.exports: dict[int, list[str]] = defaultdict(list)
        # Modules of other crates whose items are all re-exported, each with the path that they get.
        self.globs: list[tuple[int, str]] = []
        self._walk(root, self.name)

    def item(self, number: int) -> Node:
        """The item with this id; empty if another crate defines it."""
        found: Node = self.document["index"].get(str(number), {})
        return found

    def definition(self, number: int) -> tuple[str, ...]:
        """The path at which an item is defined; empty for a private item."""
        return tuple(self.document["paths"].get(str(number), {}).get("path", ()))

    def _walk(self, module: Node, path: str) -> None:
        for number in module["inner"]["module"]["items"]:
            item = self.item(number)
            use = item["inner"].get("use")
            if use and use["is_glob"]:
                if source := self.item(use["id"]):
                    self._walk(source, path)
                else:
                    self.globs.append((use["id"], path))
                continue
            target, name = (use["id"], use["name"]) if use else (number, item["name"])
            self.exports[target].append(f"{path}::{name}")
            if "module" in self.item(target).get("inner", {}):
                self._walk(self.item(target), f"{path}::{name}")


class Names:
    """The shortest public path of every item, across crates."""

    def __init__(self, crates: list[Crate]) -> None:
        self._crates = {crate.name: crate for crate in crates}
        self._public = {
            crate.definition(number): min(paths, key=len)
            for crate in crates
            for number, paths in crate.exports.items()
            if crate.item(number) and crate.definition(number)
        }

    def reexports(self, crate: Crate) -> list[str]:
        """The paths that `crate` gives to the contents of other crates' modules."""
        modules = [
            (number, path) for number, paths in crate.exports.items() if not crate.item(number) for path in paths
        ]
        found = []
        for number, path in modules + crate.globs:
            definition = crate.definition(number)
            source = self._public.get(definition, "::".join(definition)) + "::"
            if owner := self._crates.get(source.split("::")[0]):
                inside = [one for paths in owner.exports.values() for one in paths] + self.reexports(owner)
                found += [f"{path}::{one.removeprefix(source)}" for one in inside if one.startswith(source)]
        return sorted(found)

    def of(self, crate: Crate, path: Node) -> str:
        """How a user spells a path that occurs in `crate`."""
        definition = crate.definition(path["id"])
        if definition in self._public:
            return self._public[definition]
        if not definition or definition[0] in self._crates:
            raise Unnameable(path["path"])
        root = FACADES.get(definition[0], definition[0])
        whole = "::".join((root, *definition[1:]))
        usual = f"std::{definition[1]}" if root == "std" else root
        module = next((module for module in PUBLIC_MODULES if whole.startswith(module)), usual)
        return f"{module}::{definition[-1]}"
