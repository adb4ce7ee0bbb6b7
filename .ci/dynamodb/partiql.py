"""Sends generated statements to one database and the equivalent operations to another, and compares results and items.

    python3 .ci/dynamodb/partiql.py STORMGLASS STATEMENTS [DYNOXIDE]

dynoxide gets the statements too, and may differ only as partiql_differences.py explains. SEED chooses other statements.
"""

import os
import random
import sys
import tempfile
from collections import Counter
from pathlib import Path

from differential import align, create_tables, normal, text
from partiql_differences import explanation
from servers import Json, Server, emulator, local, running
from statements import Pair, draw


def code(name: str) -> str:
    return name.rpartition("#")[2].removesuffix("Exception").removesuffix("Error")


def items_of(body: Json) -> list[Json]:
    single = [body[member] for member in ("Item", "Attributes") if member in body]
    return list(normal(body.get("Items", single)))


def failure(body: Json) -> Json:
    return {"error": code(body.get("__type") or body["Code"]), "message": body.get("message") or body.get("Message")}


def single(server: Server, operation: str, request: Json, pair: Pair) -> Json:
    items: list[Json] = []
    for _ in range(100):
        status, body = server.call(operation, request)
        if status != 200:
            return failure(body)
        items += items_of(body)
        if "NextToken" not in body:
            is_ordered = pair.operation == "Query" and "IndexName" not in pair.request
            return {"items": items if is_ordered else sorted(items, key=text)}
        request = request | {"NextToken": body["NextToken"]}
    raise RuntimeError(f"the pages do not end: {request}")


def several(server: Server, operation: str, member: str, entries: list[Json]) -> list[Json]:
    status, body = server.call(operation, {member: entries})
    if status != 200:
        return [failure(reason) for reason in body.get("CancellationReasons", [body] * len(entries))]
    responses = body.get("Responses") or [{}] * len(entries)
    return [
        failure(response["Error"]) if "Error" in response else {"items": items_of(response)} for response in responses
    ]


def as_statements(server: Server, operation: str, pairs: list[Pair]) -> list[Json]:
    if operation == "ExecuteStatement":
        return [single(server, operation, pair.statement, pair) for pair in pairs]
    member = "TransactStatements" if operation == "ExecuteTransaction" else "Statements"
    return several(server, operation, member, [pair.statement for pair in pairs])


def as_operations(server: Server, operation: str, pairs: list[Pair]) -> list[Json]:
    if operation == "ExecuteTransaction":
        equivalent = "TransactGetItems" if pairs[0].operation == "GetItem" else "TransactWriteItems"
        actions = [{pair.operation.removesuffix("Item"): pair.request} for pair in pairs]
        results = several(server, equivalent, "TransactItems", actions)
    else:
        results = [single(server, pair.operation, pair.request, pair) for pair in pairs]
    for pair, result in zip(pairs, results, strict=True):
        if (pair.operation, result.get("error")) == ("PutItem", "ConditionalCheckFailed"):
            result["error"] = "DuplicateItem"
    return results


def outcomes(results: list[Json]) -> list[object]:
    return [result.get("error") or result["items"] for result in results]


def compare(count: int, ours: Server, reference: Server, dynoxide: Server | None = None) -> bool:
    rng = random.Random(int(os.environ.get("SEED", "1")))
    equivalents: Counter[str] = Counter()
    emulated: Counter[str] = Counter()
    while equivalents.total() < count:
        operation, pairs = draw(rng)
        statements = [pair.statement for pair in pairs]
        written = " ".join(pair.request["TableName"] for pair in pairs if "SELECT" not in pair.statement["Statement"])
        results = as_statements(ours, operation, pairs)
        expected = as_operations(reference, operation, pairs)
        if (stored := align(ours, reference, written)) or outcomes(results) != outcomes(expected):
            print(f"{operation} differs from its equivalent: {pairs}\n  < {results}\n  ~ {expected}\n  {stored}")
            return False
        equivalents.update(result.get("error", "Success") for result in results)
        if dynoxide:
            theirs = as_statements(dynoxide, operation, pairs)
            stored = align(ours, dynoxide, written)
            is_equal = not stored and outcomes(results) == outcomes(theirs)
            reason = "equal" if is_equal else explanation(statements, results, theirs, stored)
            emulated[reason or "UNEXPLAINED"] += len(pairs)
            if not reason:
                print(text([operation, statements, results, theirs, stored]))
    print(f"{equivalents.total()} statements equal their equivalents: {dict(equivalents.most_common())}")
    for reason, times in emulated.most_common():
        print(f"{times:>7}  {reason}")
    return "UNEXPLAINED" not in emulated


def main() -> int:
    if len(sys.argv) not in (3, 4):
        print(__doc__, file=sys.stderr)
        return 2
    with tempfile.TemporaryDirectory() as name:
        servers = [local(sys.argv[1], Path(name), "--in-memory") for _ in range(2)]
        with running(servers + [emulator(program, Path(name)) for program in sys.argv[3:]]) as started:
            for server in started:
                create_tables(server)
            return 0 if compare(int(sys.argv[2]), *started) else 1


if __name__ == "__main__":
    sys.exit(main())
