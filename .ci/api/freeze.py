"""Writes a Rust program that uses every public item of a release: freeze.py RUSTDOC_JSON_FOLDER OUTPUT_FOLDER.

The program stops compiling when the API breaks. README.md beside this file has the procedure.
"""

import argparse
import sys
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

from names import Crate, Names, Node, Unnameable
from syntax import Syntax, angled, parameters, variant

# Unstable traits, and auto traits that follow from private details and are not promised.
IGNORED_TRAITS = {
    "Freeze",
    "UnsafeUnpin",
    "StructuralPartialEq",
    "TrivialClone",
    "UnwindSafe",
    "RefUnwindSafe",
    "Unpin",
}


class Program:
    """The uses of one crate, one per line."""

    def __init__(self, names: Names, crate: Crate) -> None:
        self.crate = crate
        self.syntax = Syntax(names, crate)
        self.lines = [f"use {path} as _;" for path in names.reexports(crate)]
        for number, paths in sorted(crate.exports.items(), key=lambda export: export[1]):
            self.lines += [f"use {path} as _;" for path in paths]
            if item := crate.item(number):
                with skipping(paths[0]):
                    self._item(item, min(paths, key=len))

    def _add(self, source: str) -> None:
        self.lines.append(f"const _: () = {{ {source} }};")

    def _item(self, item: Node, path: str) -> None:
        kind, content = variant(item["inner"])
        if kind == "function":
            self._function(self.syntax, path, content)
        elif kind in ("constant", "static"):
            self._constant(self.syntax, path, content)
        elif kind == "trait":
            self._trait(path, content)
        elif kind == "type_alias" and not any("type" in one["kind"] for one in parameters(content["generics"])):
            # An alias with type parameters is left out, because it does not state the bounds that its target needs.
            declared, clause = self.syntax.generics(content["generics"])
            target = self.syntax.type(content["type"])
            self._add(f"fn f{declared}(v: *const {applied(path, content)}) -> *const {target}{clause} {{ v }}")
        elif kind in ("struct", "enum"):
            self._implementations(content)
            self._shape(path, item)

    def _constant(self, syntax: Syntax, path: str, content: Node, *scopes: Node) -> None:
        declared, clause = syntax.generics(*scopes)
        self._add(f"fn f{declared}(){clause} {{ let _: {syntax.type(content['type'])} = {path}; }}")

    def _function(self, syntax: Syntax, path: str, function: Node, *scopes: Node, extra: tuple[str, ...] = ()) -> None:
        """Calls a function from one with the released signature."""
        inputs, header = function["sig"]["inputs"], function["header"]
        result = syntax
        if inputs and inputs[0][0] == "self" and "borrowed_ref" in inputs[0][1]:
            named = inputs[0][1]["borrowed_ref"]["lifetime"]
            result = replace(syntax, elided=named or "'this")
            extra += () if named else ("'this",)
        declared, clause = syntax.generics(*scopes, function["generics"], extra=extra)
        typed = [f"a{n}: {(syntax if n else result).type(one)}" for n, (_, one) in enumerate(inputs)]
        call = f"{path}{turbofish(function)}({', '.join(f'a{n}' for n in range(len(inputs)))})"
        self._add(
            f"{'const ' * header['is_const']}{'async ' * header['is_async']}fn f{declared}({', '.join(typed)})"
            f" -> {result.type(function['sig']['output'])}{clause} {{ {call}{'.await' * header['is_async']} }}"
        )

    def _shape(self, path: str, item: Node) -> None:
        """Matches a struct or enum exhaustively, so that a new field or variant is an error."""
        kind, content = variant(item["inner"])
        syntax = replace(self.syntax, this=applied(path, content))
        if kind == "struct":
            arms = [self._arm(syntax, path, item)]
        else:
            arms = [
                self._arm(syntax, f"{path}::{one['name']}", one) for one in map(self.crate.item, content["variants"])
            ]
            arms += ["_ => {}"] * (content["has_stripped_variants"] or "non_exhaustive" in item["attrs"])
        declared, clause = syntax.generics(content["generics"])
        self._add(f"fn f{declared}(v: &{syntax.this}){clause} {{ match v {{ {' '.join(arms)} }} }}")

    def _arm(self, syntax: Syntax, path: str, item: Node) -> str:
        match variant(item["inner"])[1]["kind"]:
            case {"tuple": numbers}:
                is_open = None in numbers
            case {"plain": named} | {"struct": named}:
                numbers, is_open = named["fields"], named["has_stripped_fields"]
            case _:
                numbers, is_open = [], False
        patterns, checks = [], []
        for n, field in enumerate(self.crate.item(number) for number in numbers if number is not None):
            patterns.append(f"{field['name']}: a{n}")
            with skipping(f"{path}.{field['name']}"):
                checks.append(f"let _: *const {syntax.type(field['inner']['struct_field'])} = a{n};")
        patterns += [".."] * (is_open or "non_exhaustive" in item["attrs"])
        return f"{path} {{ {', '.join(patterns)} }} => {{ {' '.join(checks)} }}"

    def _implementations(self, owner: Node) -> None:
        traits: dict[tuple[str, str, str], list[str]] = defaultdict(list)
        for one in (self.crate.item(number)["inner"]["impl"] for number in owner["impls"]):
            trait = one["trait"]
            if one["blanket_impl"] or one["is_negative"] or (trait and trait["path"] in IGNORED_TRAITS):
                continue
            with skipping("an implementation"):
                syntax = replace(self.syntax, this=replace(self.syntax, elided="'static").type(one["for"]))
                if trait:
                    name = replace(syntax, elided="'static").path(trait)
                    # The implementation of an auto trait omits the bounds of the type itself.
                    scopes = (
                        [owner["generics"], one["generics"] | {"params": []}]
                        if one["is_synthetic"]
                        else [one["generics"]]
                    )
                    traits[syntax.this, *syntax.generics(*scopes)].append(name)
                else:
                    self._members(syntax, one)
        for (this, declared, clause), bounds in traits.items():
            self._add(f"fn f{declared}(v: {this}) -> impl {' + '.join(bounds)}{clause} {{ v }}")

    def _members(self, syntax: Syntax, implementation: Node) -> None:
        for member in map(self.crate.item, implementation["items"]):
            kind, content = variant(member["inner"])
            path = f"<{syntax.this}>::{member['name']}"
            with skipping(path):
                use = self._function if kind == "function" else self._constant
                use(syntax, path, content, implementation["generics"])

    def _trait(self, path: str, trait: Node) -> None:
        """Calls every method, and implements the required items, so that a new one is an error."""
        name = applied(path, trait)
        syntax, extra = replace(self.syntax, this="This"), (f"This: {name}",)
        required = []
        for member in map(self.crate.item, trait["items"]):
            kind, content = variant(member["inner"])
            source = f"<This as {name}>::{member['name']}"
            if kind == "function":
                self._function(syntax, source, content, trait["generics"], extra=extra)
                required += [] if content["has_body"] else [self._method(member["name"], source, content)]
            elif kind == "assoc_type":
                declared, clause = self.syntax.generics(content["generics"])
                required.append(f"type {member['name']}{declared} = {applied(source, content)}{clause};")
            elif content["value"] is None:
                required.append(f"const {member['name']}: {self.syntax.type(content['type'])} = {source};")
        implementations = filter(None, map(self.crate.item, trait["implementations"]))
        if any("generic" in one["inner"]["impl"]["for"] for one in implementations):
            return  # A blanket implementation leaves no room for a user's.
        declared, _ = syntax.generics(trait["generics"], extra=extra)
        clause = f" where Self: {self.syntax.bounds(trait['bounds'])}"
        self._add(f"struct Own<T>(T); impl{declared} {name} for Own<This>{clause} {{ {' '.join(required)} }}")

    def _method(self, name: str, source: str, function: Node) -> str:
        inputs, output = function["sig"]["inputs"], self.syntax.type(function["sig"]["output"])
        names = [one if one == "self" else f"a{n}" for n, (one, _) in enumerate(inputs)]
        typed = ", ".join(f"{one}: {self.syntax.type(of)}" for one, (_, of) in zip(names, inputs, strict=True))
        declared, clause = self.syntax.generics(function["generics"])
        # An opaque result needs a concrete type: that of the wrapped implementation.
        forwarded = ", ".join("any()" if one == "self" else one for one in names)
        body = f"{source}{turbofish(function)}({forwarded})" if "(impl " in output else "any()"
        if "Future<" in output and "(Self," in output:
            body = "async { any() }"  # That of the wrapped implementation would yield the wrong `Self`.
        return (
            f"{'async ' * function['header']['is_async']}fn {name}{declared}({typed}) -> {output}{clause} {{ {body} }}"
        )


def shapes(crate: Crate) -> Iterator[str]:
    """Each public struct and enum without `#[non_exhaustive]`, as its name and those of its public fields or its variants."""
    for item in filter(None, map(crate.item, crate.exports)):
        kind, content = variant(item["inner"])
        if kind not in ("struct", "enum") or "non_exhaustive" in item["attrs"]:
            continue
        match content.get("kind"):
            case None:
                members = content["variants"]
            case {"tuple": fields} if None not in fields:
                members = fields
            case {"plain": {"fields": fields, "has_stripped_fields": False}}:
                members = fields
            case "unit":
                members = []
            case _:
                continue
        yield " ".join([item["name"], *sorted(crate.item(number)["name"] for number in members)])


def applied(path: str, item: Node) -> str:
    """A generic item with its own parameters as arguments."""
    return path + angled([one["name"] for one in parameters(item["generics"])])


def turbofish(function: Node) -> str:
    names = angled([one["name"] for one in parameters(function["generics"]) if "lifetime" not in one["kind"]])
    return f"::{names}" * bool(names)


@contextmanager
def skipping(what: str) -> Iterator[None]:
    """Leaves out a use that cannot be written down, and reports it."""
    try:
        yield
    except Unnameable as error:
        print(f"not guarded: {what} mentions {error}, which has no public path", file=sys.stderr)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("rustdoc", type=Path)
    parser.add_argument("output", type=Path)
    arguments = parser.parse_args()
    crates = [Crate(file) for file in sorted(arguments.rustdoc.glob("*.json"))]
    if not crates:
        parser.error(f"{arguments.rustdoc} has no JSON files")
    names = Names(crates)
    arguments.output.mkdir(exist_ok=True)
    for crate in crates:
        header = "// Generated by .ci/api/freeze.py. Do not edit: an error here is a break of the released API."
        lines = [header, *dict.fromkeys(Program(names, crate).lines)]
        (arguments.output / f"{crate.name}.rs").write_text("\n".join(lines) + "\n")
    exhaustive = sorted({shape for crate in crates for shape in shapes(crate)})
    (arguments.output / "exhaustive.txt").write_text("\n".join(exhaustive) + "\n")


if __name__ == "__main__":
    main()
