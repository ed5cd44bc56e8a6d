"""What the models of botocore say of a request's members. Of texts few have a pattern there."""

import functools
import re

from .call import Refusal

# What a value that there is not is called, where it has a name of its own.
NAMED = {"DescribeInstanceTypes": "InvalidInstanceType"}
UNKNOWN = "is none of those that there are"


def check(call):
    problem = find(call.shape, call.params, "")
    if problem:
        missing, text = problem
        if call.operation in NAMED and text.endswith(UNKNOWN):
            raise Refusal(NAMED[call.operation], text)
        raise call.missing(text) if missing else call.invalid(text)


def find(shape, value, path):
    """The first thing that is wrong, as (whether it is missing, words); None."""
    limits = shape.metadata
    if shape.type_name == "structure":
        for name in shape.required_members:
            if value.get(name) is None:
                return True, f"{path}{name}"
        problems = (find(shape.members[name], inner, f"{path}{name}.") for name, inner in value.items() if inner is not None)
        return next(filter(None, problems), None)
    path = path.rstrip(".")
    if shape.type_name in ("list", "string", "blob"):
        size = len(value)
    elif shape.type_name in ("integer", "long", "float", "double"):
        size = value
    else:
        return None
    if size < limits.get("min", size) or size > limits.get("max", size):
        return False, f"Value '{value}' at '{path}' is not within {limits.get('min', '')}..{limits.get('max', '')}"
    if shape.type_name == "list":
        problems = (find(shape.member, inner, f"{path}.{number}.") for number, inner in enumerate(value, 1))
        return next(filter(None, problems), None)
    if shape.type_name == "string":
        if getattr(shape, "enum", None) and value not in shape.enum:
            return False, f"Value '{value}' at '{path}' {UNKNOWN}"
        if "pattern" in limits and not pattern(limits["pattern"]).fullmatch(value):
            return False, f"Value '{value}' at '{path}' does not fit {limits['pattern']}"
    return None


# Letters, digits and blanks. AWS names the first two together, and the underscore with them, which is Python's \w.
CLASSES = {r"\p{L}": r"\w", r"\p{N}": r"\d", r"\p{Z}": r" \u00a0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000"}


@functools.cache
def pattern(text):
    """Python knows no classes as \p{L}, and halves of characters are no characters to it."""
    text = text.replace(r"\ud800\udc00-\udbff\udfff", r"\U00010000-\U0010ffff")
    for name, characters in CLASSES.items():
        text = text.replace(name, characters)
    return re.compile(text)
