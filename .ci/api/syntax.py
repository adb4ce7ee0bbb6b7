"""Prints the types, bounds and generics of rustdoc's JSON as Rust source."""

from dataclasses import dataclass

from names import Crate, Names, Node, Unnameable


def variant(node: Node) -> tuple[str, Node]:
    """The tag and the content of an externally tagged enum."""
    return next(iter(node.items()))


def angled(parts: list[str]) -> str:
    return f"<{', '.join(parts)}>" if parts else ""


@dataclass(frozen=True)
class Syntax:
    """A printer. `this` replaces `Self`, and `elided` replaces elided lifetimes."""

    names: Names
    crate: Crate
    this: str = "Self"
    elided: str = "'_"

    def type(self, node: Node | None) -> str:
        if node is None:
            return "()"
        match node:
            case {"resolved_path": path}:
                return self.path(path)
            case {"generic": name} | {"primitive": name}:
                return {"Self": self.this, "never": "!"}.get(name, str(name))
            case {"tuple": parts}:
                return "(" + "".join(f"{self.type(part)}, " for part in parts).strip() + ")"
            case {"slice": element}:
                return f"[{self.type(element)}]"
            case {"array": array}:
                return f"[{self.type(array['type'])}; {array['len']}]"
            case {"borrowed_ref": to}:
                lifetime = f"{self.lifetime(to['lifetime'])} ".replace("'_ ", "")
                return f"&{lifetime}{'mut ' * to['is_mutable']}{self.type(to['type'])}"
            case {"impl_trait": bounds}:
                return f"(impl {self.bounds(bounds)})"
            case {"dyn_trait": {"traits": traits, "lifetime": lifetime}}:
                parts = [self.path(one["trait"]) for one in traits] + [lifetime] * bool(lifetime)
                return f"(dyn {' + '.join(parts)})"
            case {"function_pointer": {"sig": signature}}:
                return "fn" + self._call([one for _, one in signature["inputs"]], signature["output"])
            case {"qualified_path": {"self_type": {"generic": name}, "trait": {"path": ""}} as path} if name != "Self":
                return f"{name}::{path['name']}{self.arguments(path['args'])}"
            case {"qualified_path": path}:
                base = f"<{self.type(path['self_type'])} as {self.path(path['trait'])}>"
                return f"{base}::{path['name']}{self.arguments(path['args'])}"
        raise NotImplementedError(node)

    def lifetime(self, name: str | None) -> str:
        return self.elided if name is None or name == "'_" else name

    def path(self, path: Node) -> str:
        return self.names.of(self.crate, path) + self.arguments(path["args"])

    def arguments(self, node: Node | None) -> str:
        if node is None:
            return ""
        kind, content = variant(node)
        if kind == "parenthesized":
            return self._call(content["inputs"], content["output"])
        return angled([self._argument(one) for one in content["args"] + content["constraints"]])

    def _call(self, inputs: list[Node], output: Node | None) -> str:
        inner = Syntax(self.names, self.crate, self.this)
        return f"({', '.join(map(inner.type, inputs))}) -> {inner.type(output)}"

    def _argument(self, node: Node) -> str:
        match node:
            case {"name": name, "binding": {"equality": {"type": equal}}}:
                return f"{name} = {self.type(equal)}"
            case {"name": name, "binding": {"constraint": bounds}}:
                return f"{name}: {self.bounds(bounds)}"
            case {"lifetime": name}:
                return self.lifetime(name)
            case {"const": {"expr": "{ _ }"}}:
                raise Unnameable("a computed constant")
            case {"const": {"expr": expression}}:
                return str(expression)
        return self.type(node["type"])

    def bounds(self, bounds: list[Node]) -> str:
        return " + ".join(map(self._bound, bounds))

    def _bound(self, node: Node) -> str:
        match node:
            case {"outlives": name}:
                return self.lifetime(name)
            case {"use": captured}:
                return f"use<{', '.join(self.lifetime(str(variant(one)[1])) for one in captured)}>"
        bound = node["trait_bound"]
        binder = angled([one["name"] for one in bound["generic_params"]])
        return f"for{binder} " * bool(binder) + "?" * bool(bound["modifier"] == "maybe") + self.path(bound["trait"])

    def generics(self, *lists: Node, extra: tuple[str, ...] = ()) -> tuple[str, str]:
        """The parameter list and the `where` clause of several generic scopes together."""
        declared = [*extra, *(self._parameter(one) for scope in lists for one in parameters(scope))]
        declared.sort(key=lambda one: not one.startswith("'"))
        predicates = [one["bound_predicate"] for scope in lists for one in scope["where_predicates"]]
        clause = ", ".join(f"{self.type(one['type'])}: {self.bounds(one['bounds'])}" for one in predicates)
        return angled(declared), f" where {clause}" * bool(clause)

    def _parameter(self, node: Node) -> str:
        kind, content = variant(node["kind"])
        if kind == "const":
            return f"const {node['name']}: {self.type(content['type'])}"
        bounds = self.bounds(content["bounds"]) if kind == "type" else " + ".join(content["outlives"])
        return f"{node['name']}: {bounds}" if bounds else str(node["name"])


def parameters(generics: Node) -> list[Node]:
    """The declared parameters, without those that stand for an `impl Trait` argument."""
    return [one for one in generics["params"] if not one["kind"].get("type", {}).get("is_synthetic")]
