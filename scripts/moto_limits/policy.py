"""Who may do what. The operator has the policy in docs/aws-reference.md, and a session of a role, as a machine has one, has that role's
policies and boundary: a program that needs more fails on people's accounts, not here.

https://docs.aws.amazon.com/service-authorization/latest/reference/reference_policies_actions-resources-contextkeys.html"""

import functools
import json
import pathlib
import re

from moto.elb.models import elb_backends
from moto.sts.models import sts_backends

from .call import Refusal
from .evaluation import Principal, listed, of_role

# Who signs with this key has that policy. Who is neither this nor a role that IAM has, as tests that look behind, may do anything.
OPERATOR = "AKIASLIPWAYOPERATOR0"
DOCUMENT = pathlib.Path(__file__).resolve().parents[2] / "docs/aws-reference.md"
# Of the state's store and its key, and what needs no permission: other documents tell of these.
ELSEWHERE = {"s3", "kms", "sts"}
# Roles that AWS makes for itself, with the rights of whoever asks first.
BALANCERS, SPOT = "elasticloadbalancing.amazonaws.com", "spot.amazonaws.com"
made = set()
# What ARNs call the things of EC2, by how their ids begin, where that differs.
KINDS = {"i": "instance", "sg": "security-group", "rtb": "route-table", "igw": "internet-gateway", "nat": "natgateway", "ami": "image",
         "eipalloc": "elastic-ip", "vol": "volume", "snap": "snapshot", "eni": "network-interface", "vpce": "vpc-endpoint"}


def check(call):
    who = None if call.service in ELSEWHERE else caller(call)
    if who is None:
        return
    for action, resource, context in needs(call):
        verdict = who.judge(action, resource, context | of_request(call))
        if verdict.reason:
            raise denial(call, who, action, resource, verdict.reason)
    service = linked_service(call)
    if service:
        made.add((call.account, service))


def caller(call):
    if call.response.access_key == OPERATOR:
        return operator(call)
    session = sts_backends[call.account]["aws"].get_assumed_role_from_access_key(call.response.access_key)
    role = next((role for role in call.iam.roles.values() if session and role.arn == session.role_arn), None)
    return role and of_role(call.iam, role, session.arn)


def operator(call):
    return Principal(f"arn:aws:iam::{call.account}:user/operator", statements())


@functools.cache
def statements():
    found = []
    for block in re.findall(r"```json\n(.*?)```", DOCUMENT.read_text(), re.DOTALL):
        policy = json.loads(block)
        found += policy if isinstance(policy, list) else policy.get("Statement", [policy])
    # https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html
    assert len(json.dumps({"Version": "2012-10-17", "Statement": found}, separators=(",", ":"))) <= 6144, "too long for a managed policy"
    return found


def of_request(call):
    """What conditions may ask about, whatever the resource."""
    given = call.params.get("Tags", []) + [tag for one in call.params.get("TagSpecifications", []) for tag in one.get("Tags", [])]
    region = "us-east-1" if call.service in ("iam", "route53") else call.response.region
    return {"aws:RequestedRegion": region} | {f"aws:RequestTag/{tag.get('Key')}": tag.get("Value", "") for tag in given}


def needs(call):
    """All that must be permitted for it: action, resource and what conditions may ask about."""
    prefix = f"{call.service}:"
    resource = "*"
    if call.operation == "SimulatePrincipalPolicy":
        resource = call.params.get("PolicySourceArn", "*")
    elif call.service == "iam":
        kind, name = ("instance-profile", "InstanceProfileName") if "InstanceProfile" in call.operation else ("role", "RoleName")
        resource = f"arn:aws:iam::{call.account}:{kind}{path(call, kind, call.params.get(name))}{call.params.get(name, '')}"
    if "OpenIDConnectProvider" in call.operation:
        name = call.params.get("Url", "").removeprefix("https://")
        resource = call.params.get("OpenIDConnectProviderArn") or f"arn:aws:iam::{call.account}:oidc-provider/{name}"
    if call.service == "route53" and "HostedZoneId" in call.params:
        resource = f"arn:aws:route53:::hostedzone/{call.params['HostedZoneId'].split('/')[-1]}"
    new = created(call)
    for arn, tags in named(call) + [(arn, {}) for arn in new] or [(resource, {})]:
        yield prefix + call.operation, arn, {f"aws:ResourceTag/{key}": value for key, value in tags.items()}
    if call.params.get("Tags") and call.operation.startswith("Create"):
        tagging = {"elasticloadbalancing": "AddTags", "iam": "Tag" + call.operation.removeprefix("Create")}.get(call.service)
        if tagging:
            yield prefix + tagging, (new or [resource])[0], {}
    for arn in new if call.params.get("TagSpecifications") else []:
        yield "ec2:CreateTags", arn, {"ec2:CreateAction": call.operation}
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


def regional(call, path):
    return f"arn:aws:{call.service}:{call.response.region}:{call.account}:{path}"


def named(call):
    """ARN and tags of each thing that the request names: AWS looks at one after the other. Describing is about nothing in particular."""
    if call.operation.startswith("Describe"):
        return []
    names = [name for value in call.params.values() for name in listed(value) if isinstance(name, str)]
    if call.service == "ec2":
        ids = filter(None, (re.fullmatch(r"([a-z]+)-[0-9a-f]{8,}", name) for name in names))
        return [(regional(call, f"{KINDS.get(id[1], id[1])}/{id[0]}"), call.ec2.tags.get(id[0], {})) for id in ids]
    if call.service != "elasticloadbalancing":
        return []
    if classic := call.params.get("LoadBalancerName"):
        there = elb_backends[call.account][call.response.region].load_balancers.get(classic)
        return [(regional(call, f"loadbalancer/{classic}"), there.tags if there else {})]
    tags = call.elb.tagging_service.get_tag_dict_for_resource
    return [(name, tags(name)) for name in names if name.startswith("arn:aws:elasticloadbalancing:")]


def created(call):
    """ARNs of what the request makes, which has no id yet."""
    kinds = [one.get("ResourceType") for one in call.params.get("TagSpecifications", [])]
    kinds = kinds or {"CreateVolume": ["volume"], "CreateSnapshot": ["snapshot"]}.get(call.name, [])
    if call.service == "elasticloadbalancing" and "Name" in call.params:
        kinds = [f"{'targetgroup' if call.operation == 'CreateTargetGroup' else 'loadbalancer/net'}/{call.params['Name']}"]
    return [regional(call, f"{kind}/*") for kind in kinds]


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


def denial(call, who, action, resource, reason):
    message = f"User: {who.arn} is not authorized to perform: {action} on resource: {resource} {reason}"
    if action == "iam:CreateServiceLinkedRole" and call.service == "ec2":
        return Refusal("AuthFailure.ServiceLinkedRoleCreationNotPermitted", "The provided credentials do not have permission to create "
                       "the service-linked role for EC2 Spot Instances.", 403)
    code = {"ec2": "UnauthorizedOperation", "ssm": "AccessDeniedException", "servicequotas": "AccessDeniedException"}.get(call.service, "AccessDenied")
    return Refusal(code, message, 403)
