"""What policies say of one action on one resource.

https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_evaluation-logic.html"""

import dataclasses
import fnmatch
import functools
import json
import operator

COMPARISONS = {"StringEquals": operator.eq, "StringLike": fnmatch.fnmatchcase, "ArnEquals": fnmatch.fnmatchcase,
               "ArnLike": fnmatch.fnmatchcase, "Bool": operator.eq}


@dataclasses.dataclass
class Verdict:
    decision: str
    # As a refusal words it; empty for what is allowed.
    reason: str = ""


@dataclasses.dataclass
class Principal:
    arn: str
    statements: list
    # None without one.
    boundary: list | None = None

    def judge(self, action, resource, context):
        own, bound = decide(self.statements, action, resource, context), self.bound(action, resource, context)
        if "explicitDeny" in (own, bound):
            kind = "an identity-based policy" if own == "explicitDeny" else "a permissions boundary"
            return Verdict("explicitDeny", f"with an explicit deny in {kind}")
        if "implicitDeny" in (own, bound):
            kind = "identity-based policy" if own == "implicitDeny" else "permissions boundary"
            return Verdict("implicitDeny", f"because no {kind} allows the {action} action")
        return Verdict("allowed")

    def bound(self, action, resource, context):
        return "allowed" if self.boundary is None else decide(self.boundary, action, resource, context)


def of_role(iam, role, arn):
    """A boundary that does not exist allows nothing."""
    documents = list(role.policies.values()) + [current(policy) for policy in role.managed_policies.values()]
    boundary = iam.managed_policies.get(role.permissions_boundary_arn)
    bounds = read([current(boundary)] if boundary else []) if role.permissions_boundary_arn else None
    return Principal(arn, read(documents), bounds)


def current(policy):
    return next(version.document for version in policy.versions if version.is_default)


def read(documents):
    return [statement for document in documents for statement in listed(json.loads(document)["Statement"])]


def listed(value):
    return value if isinstance(value, list) else [value]


def decide(statements, action, resource, context):
    known = {key.lower(): value for key, value in context.items()}
    effects = {statement["Effect"] for statement in statements
               if covers(statement, "Action", action, str.lower) and covers(statement, "Resource", resource, str)
               and all(holds(kind, known.get(key.lower()), values) for kind, key, values in conditions(statement))}
    return "explicitDeny" if "Deny" in effects else "allowed" if effects else "implicitDeny"


def covers(statement, field, name, fold):
    patterns = listed(statement.get(field, statement.get(f"Not{field}")))
    return matches_any(name, tuple(patterns), fold) == (field in statement)


@functools.cache
def matches_any(name, patterns, fold):
    return any(fnmatch.fnmatchcase(fold(name), fold(pattern)) for pattern in patterns)


def conditions(statement):
    return [(kind, key, [str(value).lower() if isinstance(value, bool) else value for value in listed(values)])
            for kind, wanted in statement.get("Condition", {}).items() for key, values in wanted.items()]


def holds(kind, value, wanted):
    if kind == "Null":
        return (value is None) == (wanted[0] == "true")
    if value is None:
        return kind.endswith("IfExists") or "Not" in kind
    compare = COMPARISONS[kind.removesuffix("IfExists").replace("Not", "")]
    return any(compare(value, one) for one in wanted) != ("Not" in kind)
