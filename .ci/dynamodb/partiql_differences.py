"""The known differences from the PartiQL of dynoxide 3.2.0. In each, our result is that of the equivalent operation."""

import re

from servers import Json

# What its message says, for a statement that only it refuses.
REFUSALS = {
    "parameters inside a list or a map": "Parameter placeholders inside",
    "one partition key listed twice": "Overlapping conditions",
    "a filter on an attribute that a global index lacks": "does not project one or more filter",
    "ORDER BY beside an OR on other attributes": "Must have hash key in ORDER BY",
    "its own NextToken, if a parameter is a map": "NextToken does not match",
    "a comparison of an attribute with itself": "first operand must be distinct",
}

# What the statement has, for any other result.
RESULTS = {
    "dynoxide has no if_not_exists": r"if_not_exists\(",
    "dynoxide cannot assign one attribute to another": r'SET \S+ = ["a-z][^\s(]* (SET|REMOVE|WHERE)',
    "dynoxide computes only with plain names": r'SET \S+ = (list_append\()?("|m\.|l\[)',
    "a removed element of a list has no new value": r"REMOVE \S+\].*MODIFIED NEW",
}


def explanation(statements: list[Json], ours: list[Json], theirs: list[Json], stored: Json) -> str | None:
    texts = [statement["Statement"] for statement in statements]
    for reason, pattern in REFUSALS.items():
        if any(pattern in (result.get("message") or "") for result in theirs):
            return f"dynoxide refuses {reason}"
    for reason, pattern in RESULTS.items():
        if any(re.search(pattern, text) for text in texts):
            return reason
    given = str(statements)
    if re.search(r"contains\(\S+ \?", given) and "{'B':" in given:
        return "dynoxide's contains finds no binaries"
    if re.search(r'contains\(\S*(ns"?|\]),', given) and re.search(r"1e3|007|2\.50|1e-130|9\.9e125", given):
        return "the members of a number set are equal by value (Guide: Data types)"
    if "Incorrect operand type" in str(ours) and "ConditionalCheckFailed" in str(theirs):
        return "dynoxide checks a condition before the types of operands"
    errors = [(one.get("error"), other.get("error")) for one, other in zip(ours, theirs, strict=True)]
    if all(one == "Validation" and other for one, other in errors) and ("Validation", "Validation") in errors:
        return "an invalid statement fails its transaction, which dynoxide cancels"
    for text, (one, other) in zip(texts, errors, strict=True):
        if text.startswith("DELETE") and one in (None, "None") and other == "ConditionalCheckFailed" and not stored:
            return "deleting a missing item succeeds whatever the condition (Guide: PartiQL delete statements)"
    return None
