"""The known differences from dynoxide 3.2.0. Each names the page of AWS's documentation that bears on it.

"API" is the API Reference, and "Guide" the Developer Guide. messages.py has the differences in wording.
"""

import json
import re
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from messages import same_mistake
from servers import Json


@dataclass
class Case:
    operation: str
    request: Json
    ours: Json
    theirs: Json
    # What dynalite says, if both refuse the request.
    second_opinions: list[str] = field(default_factory=list)

    def has_results(self) -> bool:
        return "error" not in self.ours and "error" not in self.theirs

    def differs_only_in(self, *members: str) -> bool:
        return self.has_results() and without(self.ours, *members) == without(self.theirs, *members)

    def only_we_refuse(self, pattern: str) -> bool:
        """dynoxide executes the request, or fails later for another reason."""
        is_refused = self.ours.get("error") == "ValidationException" and re.search(pattern, self.ours["message"])
        return bool(is_refused) and self.theirs.get("error") != "ValidationException"

    def messages(self) -> list[tuple[str, str]]:
        """Our messages and theirs, if two errors differ in nothing else."""
        answers = (self.ours, self.theirs)
        if without(self.ours, "message", "Message") != without(self.theirs, "message", "Message"):
            return []
        ours, theirs = (
            [
                answer.get("message", ""),
                *(reason.get("Message", "") for reason in answer.get("CancellationReasons", [])),
            ]
            for answer in answers
        )
        return [(one, other) for one, other in zip(ours, theirs, strict=True) if one != other]

    def mentions(self, pattern: str) -> bool:
        return re.search(pattern, json.dumps(self.request)) is not None


def without(tree: Any, *members: str) -> Any:
    """An object that is left empty goes too."""
    if isinstance(tree, dict):
        kept = {name: without(part, *members) for name, part in tree.items() if name not in members}
        return {name: part for name, part in kept.items() if part != {}}
    return [without(part, *members) for part in tree] if isinstance(tree, list) else tree


RESULTS: dict[str, Callable[[Case], bool]] = {
    "a projection in a transaction adds no keys (API: Get, ProjectionExpression)": lambda case: (
        case.operation == "TransactGetItems" and case.mentions("Projection") and case.differs_only_in("p", "r")
    ),
    "an item that did not exist has no old values (API: UpdateItem, ReturnValues)": lambda case: (
        case.request.get("ReturnValues") == "ALL_OLD"
        and "Attributes" not in case.ours
        and case.differs_only_in("p", "r")
    ),
    "only the updated elements of a list are returned (API: UpdateItem, ReturnValues)": lambda case: (
        case.mentions(r'"UPDATED_') and case.mentions(r"l\[") and case.differs_only_in("l")
    ),
    "a table always says whether it is protected (API: TableDescription)": lambda case: case.differs_only_in(
        "DeletionProtectionEnabled"
    ),
    "tables and global indexes have a warm throughput (API: TableDescription)": lambda case: case.differs_only_in(
        "DeletionProtectionEnabled", "WarmThroughput"
    ),
    "an update that only removes creates no item (API: AttributeValueUpdate, DELETE)": lambda case: (
        case.mentions("REMOVE|DELETE")
        and case.ours.get("stored", {}) is None
        and set(case.theirs["stored"]) <= {"p", "r"}
    ),
    "NOT_CONTAINS expects a string, a binary, a set or a list (API: ExpectedAttributeValue)": lambda case: (
        "NOT_CONTAINS" in str(case.request.get("Expected"))
        and case.ours.get("error") == "ConditionalCheckFailedException" != case.theirs.get("error")
    ),
    "a scan of a local index is charged to it (API: ConsumedCapacity)": lambda case: (
        (case.operation, case.request.get("IndexName")) == ("Scan", "by-o")
        and case.differs_only_in("Table", "LocalSecondaryIndexes")
    ),
    "ExclusiveStartKey is excluded, also without a sort key (API: Query)": lambda case: (
        (case.operation, case.request.get("TableName")) == ("Query", "plain")
        and "ExclusiveStartKey" in case.request
        and (case.ours.get("ScannedCount"), case.theirs.get("ScannedCount")) == (0, 1)
    ),
    "the members of a number set are equal by value (Guide: Data types)": lambda case: (
        case.mentions(r'"NS": \[[^]]*"(1e3|007|2\.50|1e-130|9\.9e125)"')
        and case.mentions("ADD|DELETE")
        and (case.differs_only_in("NS", "CapacityUnits") or "collection contains duplicates" in str(case.theirs))
    ),
    "equal keys of an index have no order (Guide: Global secondary indexes)": lambda case: (
        case.has_results() and {"IndexName", "ExclusiveStartKey"} <= case.request.keys()
    ),
}

REFUSALS = {
    "BETWEEN needs ascending bounds of one type (API: Condition, BETWEEN)": "BETWEEN (operator|condition)",
    "only numbers, strings and binaries are ordered (API: Condition)": "function: (<|>|BETWEEN)",
    "a function's operands have fixed types (Guide: Condition expressions)": "function: [a-z]|Invalid attribute type",
    "each operator of Expected takes certain types (API: ExpectedAttributeValue)": r"^1 valid.*is not valid for \w+ A",
    "ADD takes numbers and sets, and DELETE sets (API: UpdateItem, UpdateExpression)": "operator: (ADD|DELETE)",
    "a nested set is not empty and has no duplicates either (Guide: Data types)": "duplicates|set.* be empty",
    "a key value is not empty (Guide: Data types)": "cannot contain an empty",
    "an index key has the size limit of a key (Guide: Constraints)": "(hashkey|range keys) has exceeded",
    "AttributesToGet has at least one name (API: Query, Scan)": "at 'attributesToGet'",
    "a key attribute has a name (API: KeySchemaElement, AttributeDefinition)": "Value '' at '[^']*attributeName'",
    "a projected attribute has a name (API: Projection)": r"Value '' at '[^']*nonKeyAttributes",
    "an index projects an attribute once (API: Projection)": "Duplicate element in NonKeyAttributes",
    "document paths do not overlap (Guide: Expressions)": "paths (overlap|conflict)",
    "every placeholder is defined (Guide: Expression attribute names, values)": "used in .* is not defined",
    "a global index returns only what it projects (API: Query, Select)": "does not project",
    "a provisioned table needs its throughput (API: CreateTable)": "CapacityUnits must both be|ProvisionedThroughput",
}


def of_messages(ours: str, theirs: str, second_opinions: list[str]) -> str | None:
    if reason := same_mistake(ours, theirs):
        return f"message: {reason}"
    if "Duplicate AttributeName" in ours and re.search("AttributeDefinitions are not used|not exactly match", theirs):
        return "message: an attribute that is defined twice, which dynoxide counts as one too many"
    # The documentation does not say which of two mistakes is reported.
    if any(same_mistake(ours, opinion) for opinion in second_opinions):
        return "two mistakes: ours is the one that dynalite reports"
    if any(re.search(pattern, ours) for pattern in REFUSALS.values()):
        return "two mistakes: ours is a listed refusal, which dynoxide lacks or checks later"
    return None


def explanation(case: Case) -> str | None:
    reasons = [reason for reason, applies in RESULTS.items() if applies(case)]
    reasons += [f"refused: {reason}" for reason, pattern in REFUSALS.items() if case.only_we_refuse(pattern)]
    if case.theirs.get("error") == "TransactionCanceledException" and case.only_we_refuse("Expression"):
        reasons.append("refused: a malformed expression fails the request (API: TransactWriteItems, Errors)")
    if reasons:
        return reasons[0]
    reasons_of_messages = [of_messages(ours, theirs, case.second_opinions) for ours, theirs in case.messages()]
    return reasons_of_messages[0] if reasons_of_messages and all(reasons_of_messages) else None
