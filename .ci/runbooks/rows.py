"""Rows in keyspaces of every kind, and a record of what the cluster must return."""

import json
import shlex

from servers import Cluster, Node

# The keyspaces with the cluster's replication factor, and the options that create them.
REPLICATED = {
    "sessions": "",
    "locks": "--conflict linearizable",
    "users": "--kind document",
    "carts": "--conflict siblings",
    "metrics": "--kind wide --family readings",
}
SINGLE = "single"
KEYS_PER_ROUND = 12


class Rows:
    def __init__(self, cluster: Cluster, single: bool = True) -> None:
        """With `single`, one keyspace has a single replica. The rows of `sessions` have a TTL."""
        self.cluster, self.rounds = cluster, 0
        self.values: dict[str, dict[str, str]] = {name: {} for name in ("", "sessions", "locks", "users")}
        self.expiries: dict[str, str] = {}
        # Keys of SINGLE whose loss the operator has accepted.
        self.given_up: set[str] = set()
        for name, options in REPLICATED.items():
            cluster.run(f"keyspace create {name} {options}")
        cluster.run("keyspace index create users by-round --on round")
        if single:
            cluster.run(f"keyspace create {SINGLE} --replication 1")
            self.values[SINGLE] = {}
        self.write()

    def write(self, single: bool = True) -> None:
        """Adds keys to each keyspace. In the replicated ones, also replaces and deletes a key of the last round."""
        self.rounds += 1
        run, now = self.cluster.run, self.rounds
        for name, values in self.values.items():
            if name == SINGLE and not single:
                continue
            keys = [f"{now}-{number}" for number in range(KEYS_PER_ROUND)]
            changes_old_keys = now > 1 and name != SINGLE
            if changes_old_keys:
                run(f"delete {now - 1}-0 --keyspace '{name}' --timeout 10s")
                del values[f"{now - 1}-0"]
                keys.append(f"{now - 1}-1")
            new = {key: json.dumps({"key": key, "round": now}) for key in keys}
            pairs = shlex.join(word for pair in new.items() for word in pair)
            ttl = "--ttl 5h" if name == "sessions" else ""
            run(f"batch put {pairs} --keyspace '{name}' {ttl} --timeout 10s")
            values.update(new)
        for sibling in ("milk", "tea"):
            run(f"put cart {sibling}-{now} --keyspace carts --timeout 10s")
        run(f"cell put station readings:{now} {now} --keyspace metrics --timeout 10s")
        self.expiries = self.read_expiries(None)

    def read_expiries(self, at: Node | None) -> dict[str, str]:
        rows = self.cluster.run("scan --all --json --keyspace sessions --timeout 10s", at).values
        return {row["key"]: row["expires"] for row in rows}

    def give_up_unreachable(self, since_round: int = 1) -> None:
        """Accepts the loss of the keys whose only replica is down now."""
        keys = [key for key in self.values[SINGLE] if int(key.split("-")[0]) >= since_round]
        items = self.cluster.attempt(f"batch get {shlex.join(keys)} --keyspace {SINGLE} --json --timeout 2s").values
        lost = {item["key"] for item in items if "key" in item and item["outcome"] != "ok"}
        assert 0 < len(lost) < len(keys), f"expected some keys to be unreachable: {items}"
        self.given_up |= lost

    def check(self, at: Node | None = None, level: str = "all", single: bool = True) -> None:
        def read(command: str, keyspace: str) -> list[dict[str, str]]:
            options = f"--keyspace '{keyspace}' --consistency {level} --json --timeout 10s"
            return self.cluster.run(f"{command} {options}", at).values

        for name, expected in self.values.items():
            if name == SINGLE and not single:
                continue
            found = {row["key"]: row["value"] for row in read("scan --all", name)}
            if name == SINGLE:
                expected = {key: value for key, value in expected.items() if key in found or key not in self.given_up}
            assert found == expected, f"keyspace `{name}` differs in {sorted(found.items() ^ expected.items())}"
        assert self.read_expiries(at) == self.expiries, "expiry times have changed"

        rounds = range(1, self.rounds + 1)
        for number in rounds:
            indexed = {
                row["key"] for row in read(f"document query by-round --equals {number}", "users") if "key" in row
            }
            matching = {key for key, value in self.values["users"].items() if json.loads(value)["round"] == number}
            assert indexed == matching, f"the index differs in {sorted(indexed ^ matching)}"
        cart = self.cluster.run(f"get cart --keyspace carts --consistency {level} --json --timeout 10s", at).values[0]
        siblings = sorted(sibling["value"] for sibling in cart["siblings"])
        assert siblings == sorted(f"{item}-{number}" for item in ("milk", "tea") for number in rounds), siblings
        cells = sorted(int(cell["value"]) for cell in read("cell get station", "metrics") if "value" in cell)
        assert cells == list(rounds), cells

    def check_recovered(self) -> None:
        """The end of a runbook: all members are well, have the same rows, and take new ones."""
        self.cluster.wait_until_well()
        self.cluster.repair()
        self.check()
        self.write()
        self.check(next(node for node in reversed(self.cluster.nodes) if node.is_running))
