"""Sends the same generated requests to one node and to dynoxide, and compares the answers.

    python3 .ci/dynamodb/differential.py STORMGLASS DYNOXIDE DYNALITE [REQUESTS [SEED]]

It fails on a difference that differences.py does not explain, and prints the shortest request of each kind.
"""

import json
import re
import sys
import tempfile
from collections import Counter
from pathlib import Path
from typing import Any

from differences import Case, explanation
from generator import INDEXES, KEYS, Generator, table
from servers import Json, Server, emulator, nodes, running

# These depend on the time or the server, or lag by hours in DynamoDB.
VARYING = {"CreationDateTime", "TableId", "TableArn", "IndexArn", "LastUpdateToPayPerRequestDateTime", "TableStatus"}
VARYING |= {"IndexStatus", "ItemCount", "TableSizeBytes", "IndexSizeBytes"}
WRITES = {"PutItem", "UpdateItem", "DeleteItem", "BatchWriteItem", "TransactWriteItems"}


def text(tree: Any) -> str:
    return json.dumps(tree, sort_keys=True)


def normal(tree: Any, name: str = "") -> Any:
    """Without what may differ between two right answers."""
    if isinstance(tree, dict):
        return {member: normal(part, member) for member, part in tree.items() if member not in VARYING}
    if isinstance(tree, list):
        parts = [normal(part) for part in tree]
        return sorted(parts, key=text) if name in ("SS", "NS", "BS", "ConsumedCapacity", *KEYS) else parts
    return tree


def answer(server: Server, operation: str, request: Json) -> Json:
    status, body = server.call(operation, request)
    if status != 200:
        kind, message = body.pop("__type", "").rpartition("#")[2], body.pop("message", "") or body.pop("Message", "")
        return dict(normal(body), error=kind, message=message)
    if operation == "CreateTable":
        server.must("DeleteTable", {"TableName": request["TableName"]})
    if operation == "Scan" or (operation == "Query" and "IndexName" in request):
        return all_pages(server, operation, request, body)
    return dict(normal(body))


def all_pages(server: Server, operation: str, request: Json, first: Json) -> Json:
    """A scan has no order, and neither have an index's equal keys. So only all pages together can be compared."""
    pages = [first]
    while "LastEvaluatedKey" in pages[-1]:
        status, page = server.call(operation, request | {"ExclusiveStartKey": pages[-1]["LastEvaluatedKey"]})
        if status != 200 or len(pages) > 100:
            return {"error": "a later page", "message": text(page)}
        pages.append(page)
    items = [normal(item) for page in pages for item in page.get("Items", [])]
    whole = {member: sum(page[member] for page in pages) for member in ("Count", "ScannedCount")}
    whole["Items"] = sorted(items, key=text)
    if operation == "Query":
        whole["order"] = [item.get(list(INDEXES[request["IndexName"]])[-1]) for item in items]
    return whole | ({"ConsumedCapacity": first.get("ConsumedCapacity")} if "Limit" not in request else {})


def stored(server: Server, name: str) -> dict[str, Json]:
    items = server.must("Scan", {"TableName": name, "ConsistentRead": True})["Items"]
    return {text({part: item[part] for part in KEYS[name]}): item for item in items}


def align(ours: Server, theirs: Server, request: str) -> Json:
    """Gives dynoxide the node's items in the tables of a request, and returns one that was different, from both."""
    different: Json = {}
    for name in (name for name in KEYS if name in request):
        own, other = stored(ours, name), stored(theirs, name)
        unequal = (key for key in own | other if own.get(key) != other.get(key))
        for key in sorted(key for key in unequal if normal(own.get(key)) != normal(other.get(key))):
            different = {"ours": normal(own.get(key)), "theirs": normal(other.get(key))}
            if key in own:
                theirs.must("PutItem", {"TableName": name, "Item": own[key]})
            else:
                theirs.must("DeleteItem", {"TableName": name, "Key": json.loads(key)})
    return different


def create_tables(server: Server) -> None:
    for name in KEYS:
        server.must("CreateTable", table(name, name))


def without_transaction(case: Case) -> list[tuple[str, Json]]:
    """dynalite has no transactions, so it gets each action as a request."""
    if "Transact" not in case.operation:
        return [(case.operation, case.request)]
    actions = [action for item in case.request.get("TransactItems", []) for action in item.items()]
    return [(verb.replace("ConditionCheck", "Delete") + "Item", request) for verb, request in actions]


def second_opinion(dynalite: Server, operation: str, request: Json) -> str:
    # It closes idle connections.
    dynalite.connection.close()
    try:
        return str(dynalite.call(operation, request)[1].get("message", ""))
    except ConnectionError:
        # Some invalid requests end its process.
        dynalite.kill()
        dynalite.start()
        dynalite.wait_until_ready()
        create_tables(dynalite)
        return ""


def kind_of(case: Case) -> str:
    def outline(one: Json, other: Json) -> str:
        if "error" not in one:
            return ",".join(member for member in one if "error" not in other and one[member] != other.get(member))
        return f"{one['error'][:10]}: " + re.sub(r"""'[^']*'|"[^"]*"|;.*|: [\[{#:].*""", "_", one["message"])[:130]

    return f"{case.operation}\n  ours   {outline(case.ours, case.theirs)}\n  theirs {outline(case.theirs, case.ours)}"


def compare(ours: Server, theirs: Server, dynalite: Server, count: int, seed: int) -> bool:
    for server in (ours, theirs, dynalite):
        create_tables(server)
    generator = Generator(seed)
    counts: Counter[str] = Counter()
    unexplained: dict[str, list[Case]] = {}
    for number in range(1, count + 1):
        operation, request = generator.request()
        case = Case(operation, request, answer(ours, operation, request), answer(theirs, operation, request))
        if operation in WRITES and ("error" not in case.ours or "error" not in case.theirs):
            different = align(ours, theirs, text(request))
            if different and "error" not in case.ours and "error" not in case.theirs:
                case.ours["stored"], case.theirs["stored"] = different["ours"], different["theirs"]
        if case.ours != case.theirs and case.messages():
            case.second_opinions = [second_opinion(dynalite, *single) for single in without_transaction(case)]
        if case.ours == case.theirs:
            counts["equal errors" if "error" in case.ours else "equal results"] += 1
        elif reason := explanation(case):
            counts[reason] += 1
        else:
            counts["UNEXPLAINED"] += 1
            unexplained.setdefault(kind_of(case), []).append(case)
        if number % 10_000 == 0:
            print(f"{number} requests, {counts['UNEXPLAINED']} unexplained", file=sys.stderr)
    for kind, cases in sorted(unexplained.items(), key=lambda entry: -len(entry[1])):
        case = min(cases, key=lambda case: len(text([case.request, case.ours])))
        print(f"{len(cases)} x {kind}\n  > {text(case.request)}\n  < {text(case.ours)}\n  ~ {text(case.theirs)}")
    for reason, times in counts.most_common():
        print(f"{times:>7}  {reason}")
    return not unexplained


def main() -> int:
    if not 4 <= len(sys.argv) <= 6:
        print(__doc__, file=sys.stderr)
        return 2
    count, seed = (int(word) for word in [*sys.argv[4:], *["100000", "1"][len(sys.argv) - 4 :]])
    with tempfile.TemporaryDirectory() as name:
        servers = [*nodes(sys.argv[1], Path(name), 1, "partitions: 4"), emulator(sys.argv[2], Path(name))]
        servers.append(emulator(sys.argv[3], Path(name), "--createTableMs", "0"))
        with running(servers) as (ours, theirs, dynalite):
            return 0 if compare(ours, theirs, dynalite, count, seed) else 1


if __name__ == "__main__":
    sys.exit(main())
