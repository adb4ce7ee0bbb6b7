"""The known differences from dynoxide 3.2.0 in the message of an error whose type is the same.

AWS promises only that the message varies, and tells which part of the request is wrong (Guide: Error handling,
ValidationException). So each entry checks that ours names the same mistake. Ours follow dynalite, where it has one.
"""

import re
from collections.abc import Callable

# What a parser reports first about text outside the grammar depends on how far it looks ahead.
MALFORMED = "Syntax error|Invalid function name|number of operands|requires a document path|reserved keyword"


def core(message: str) -> str:
    """Without the prefixes that name no mistake."""
    return re.sub(r"^(1 validation error detected: )?(One or more parameter values were invalid: )?", "", message)


def names_missing_member(ours: str, theirs: str) -> bool:
    found = re.match(r"missing field `(\w+)`", theirs)
    return bool(found and re.search(f"null at '[^']*{found[1]}'|{found[1]} parameter is required", ours, re.IGNORECASE))


def names_unknown_variant(ours: str, theirs: str) -> bool:
    found = re.match(r"unknown variant `(.*?)`", theirs)
    return bool(found and f"Value '{found[1]}' at" in ours and "enum value set" in ours)


def names_token(ours: str, theirs: str) -> bool:
    found = re.search(r"(?:Expected .*, got|Unexpected (?:token|operator) in \w+:) (.+)$", theirs)
    token = found[1].replace("end of expression", "<EOF>") if found else None
    return token is not None and (f'token: "{token}"' in ours or ours.endswith(f": {token}"))


def names_malformed_expression(ours: str, theirs: str) -> bool:
    found = re.match(rf"(Invalid \w+: ).*({MALFORMED})", ours)
    return bool(found and re.match(f"{found[1]}.*({MALFORMED})", theirs))


def unquoted(message: str) -> str:
    return re.sub(
        r"(?<=AttributeValue: \{)(\w+):.*?(?=, upper bound|$)|(?<=collection )\[.*\]|'\{.*\}'", r"\1", message
    )


SAME_MISTAKE: dict[str, Callable[[str, str], bool]] = {
    "the same words, and we name the parameter or placeholder": lambda ours, theirs: bool(
        re.fullmatch(rf"(Invalid \w+: |\w+ contains invalid value: .*){re.escape(theirs)}( for key :\w+)?", ours)
    ),
    "the same required member, which dynoxide's JSON parser reports": names_missing_member,
    "the same invalid choice, which dynoxide's JSON parser reports": names_unknown_variant,
    "invalid Base64, which dynoxide's JSON parser reports": lambda ours, theirs: (
        "Base64" in ours and theirs.startswith("invalid base64")
    ),
    "an unknown operator, in dynalite's words": lambda ours, theirs: (
        ours == "Invalid comparison operator" and bool(re.search("comparisonOperator' .* enum value set", theirs))
    ),
    "the same token of an expression": names_token,
    "the same malformed expression": names_malformed_expression,
    "the same words, with another prefix or notation of values": lambda ours, theirs: (
        unquoted(ours) == unquoted(theirs)
    ),
}


def same_mistake(ours: str, theirs: str) -> str | None:
    return next((reason for reason, applies in SAME_MISTAKE.items() if applies(core(ours), core(theirs))), None)
