"""What the policy in docs/aws-reference.md permits: a program that needs more fails on people's accounts, not here.

https://docs.aws.amazon.com/service-authorization/latest/reference/reference_policies_actions-resources-contextkeys.html"""

import fnmatch
import functools
import json
import pathlib
import re

from .call import Refusal

# Who signs with this key has that policy. Others, as tests that look behind, may do anything.
OPERATOR = "AKIASLIPWAYOPERATOR0"
DOCUMENT = pathlib.Path(__file__).resolve().parents[2] / "docs/aws-reference.md"
# Of the state's store and its key, and what needs no permission: other documents tell of these.
ELSEWHERE = {"s3", "kms", "sts"}
# Roles that AWS makes for itself, with the rights of whoever asks first.
BALANCERS, SPOT = "elasticloadbalancing.amazonaws.com", "spot.amazonaws.com"
made = set()


def check(call):
    if call.response.access_key != OPERATOR or call.service in ELSEWHERE:
        return
    for action, resource, context in needs(call):
        if not any(permits(statement, action, resource, context) for statement in statements()):
            raise denial(call, action, resource)
    service = linked_service(call)
    if service:
        made.add((call.account, service))


@functools.cache
def statements():
    found = []
    for block in re.findall(r"```json\n(.*?)```", DOCUMENT.read_text(), re.DOTALL):
        policy = json.loads(block)
        found += policy if isinstance(policy, list) else policy.get("Statement", [policy])
    # https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html
    assert len(json.dumps({"Version": "2012-10-17", "Statement": found}, separators=(",", ":"))) <= 6144, "too long for a managed policy"
    return found


def permits(statement, action, resource, context):
    assert statement["Effect"] == "Allow"
    return (any(fnmatch.fnmatchcase(action, pattern) for pattern in listed(statement["Action"]))
            and any(fnmatch.fnmatchcase(resource, pattern) for pattern in listed(statement["Resource"]))
            and all(holds(kind, key, listed(values), context) for kind, wanted in statement.get("Condition", {}).items()
                    for key, values in wanted.items()))


def listed(value):
    return value if isinstance(value, list) else [value]


def holds(kind, key, values, context):
    if kind == "Null":
        return (key not in context) == (str(values[0]).lower() == "true")
    if kind == "StringLike":
        return any(fnmatch.fnmatchcase(context.get(key, ""), pattern) for pattern in values)
    assert kind == "StringEquals", f"{kind} is not known here"
    return context.get(key) in values


def needs(call):
    """All that must be permitted for it: action, resource and what conditions may ask about."""
    prefix = f"{call.service}:"
    resource = "*"
    if call.service == "iam":
        kind, name = ("instance-profile", "InstanceProfileName") if "InstanceProfile" in call.operation else ("role", "RoleName")
        resource = f"arn:aws:iam::{call.account}:{kind}{path(call, kind, call.params.get(name))}{call.params.get(name, '')}"
    if call.service == "route53" and "HostedZoneId" in call.params:
        resource = f"arn:aws:route53:::hostedzone/{call.params['HostedZoneId'].split('/')[-1]}"
    for context in tags(call) or [{}]:
        yield prefix + call.operation, resource, context
    if call.params.get("Tags") and call.operation.startswith("Create"):
        tagging = {"elasticloadbalancing": "AddTags", "iam": "Tag" + call.operation.removeprefix("Create")}.get(call.service)
        if tagging:
            yield prefix + tagging, resource, {}
    if call.params.get("TagSpecifications"):
        yield "ec2:CreateTags", "*", {}
    for role in passed_roles(call):
        yield "iam:PassRole", f"arn:aws:iam::{call.account}:role{path(call, 'role', role)}{role}", {}
    service = linked_service(call)
    if service:
        role = f"arn:aws:iam::{call.account}:role/aws-service-role/{service}/AWSServiceRole"
        yield "iam:CreateServiceLinkedRole", role, {"iam:AWSServiceName": service}


def path(call, kind, name):
    """An ARN holds it. What is not there, and is not being made, has none."""
    there = (call.iam.roles if kind == "role" else call.iam.instance_profiles).values()
    return next((one.path for one in there if one.name == name), None) or call.params.get("Path") or "/"


def tags(call):
    """Of each thing of EC2's that the request names: AWS looks at one after the other."""
    if call.service != "ec2":
        return []
    names = [name for value in call.params.values() for name in listed(value) if isinstance(name, str)]
    return [{f"aws:ResourceTag/{key}": value for key, value in call.ec2.tags.get(name, {}).items()}
            for name in names if re.fullmatch(r"[a-z]+-[0-9a-f]{8,}", name)]


def passed_roles(call):
    if call.operation == "AddRoleToInstanceProfile":
        return [call.params["RoleName"]]
    profile = (call.params.get("IamInstanceProfile") or {}).get("Name") if call.operation == "RunInstances" else None
    return [role.name for p in call.iam.instance_profiles.values() if p.name == profile for role in p.roles]


def linked_service(call):
    """Whose role AWS makes for this call, as the account has none."""
    spot = call.operation == "RunInstances" and (call.params.get("InstanceMarketOptions") or {}).get("MarketType") == "spot"
    service = SPOT if spot else BALANCERS if (call.service, call.operation) == ("elasticloadbalancing", "CreateLoadBalancer") else None
    return None if (call.account, service) in made else service


def denial(call, action, resource):
    message = (f"User: arn:aws:iam::{call.account}:user/operator is not authorized to perform: {action} on resource: {resource} because "
               f"no identity-based policy allows the {action} action")
    if action == "iam:CreateServiceLinkedRole" and call.service == "ec2":
        return Refusal("AuthFailure.ServiceLinkedRoleCreationNotPermitted", "The provided credentials do not have permission to create "
                       "the service-linked role for EC2 Spot Instances.", 403)
    code = {"ec2": "UnauthorizedOperation", "ssm": "AccessDeniedException", "servicequotas": "AccessDeniedException"}.get(call.service, "AccessDenied")
    return Refusal(code, message, 403)
