"""Who may do what. The operator has the policy in docs/reference/aws-policy.json and the optional statements in aws.md, and a session of
a role, as a machine has one, has that role's policies and boundary: a program that needs more fails on people's accounts,
not here.

https://docs.aws.amazon.com/service-authorization/latest/reference/reference_policies_actions-resources-contextkeys.html"""

import functools
import json
import pathlib
import re

from moto.elb.models import elb_backends
from moto.kms.models import kms_backends
from moto.sts.models import sts_backends

from .call import Refusal
from .evaluation import Principal, listed, of_role

# Who signs with this key has that policy. Who is neither this nor a role that IAM has, as tests that look behind, may do anything.
OPERATOR = "AKIASLIPWAYOPERATOR0"
DOCUMENT = pathlib.Path(__file__).resolve().parents[3] / "docs/reference/aws.md"
POLICY = DOCUMENT.with_name("aws-policy.json")
# What was refused, each once, as its caller heard it.
denials = []
# Roles that AWS makes for itself, with the rights of whoever asks first.
BALANCERS, SPOT = "elasticloadbalancing.amazonaws.com", "spot.amazonaws.com"
made = set()
# What ARNs call the things of EC2, by how their ids begin, where that differs.
KINDS = {"i": "instance", "sg": "security-group", "rtb": "route-table", "igw": "internet-gateway", "nat": "natgateway", "ami": "image",
         "eipalloc": "elastic-ip", "vol": "volume", "snap": "snapshot", "eni": "network-interface", "vpce": "vpc-endpoint"}


def check(call):
    # STS goes by trust policies. What the operator needs for the state's store and its key is not in that document.
    who = None if call.service == "sts" else session(call) if call.service == "kms" else caller(call)
    if who is None:
        return
    for action, resource, context in needs(call):
        require(call, who, action, resource, context)
    service = linked_service(call)
    if service:
        made.add((call.account, service))


def require(call, who, action, resource, context=None):
    verdict = who.judge(action, resource, (context or {}) | of_request(call))
    if verdict.reason:
        refusal = denial(call, who, action, resource, verdict.reason)
        if refusal.message not in denials:
            denials.append(refusal.message)
        raise refusal


def caller(call):
    return operator(call) if call.response.access_key == OPERATOR else session(call)


def session(call):
    """None unless a session of a role that IAM has signed the request."""
    lent = sts_backends[call.account]["aws"].get_assumed_role_from_access_key(call.response.access_key)
    role = lent and next((role for role in call.iam.roles.values() if role.arn == lent.role_arn), None)
    return role and of_role(call.iam, role, lent.arn)


def operator(call):
    return Principal(f"arn:aws:iam::{call.account}:user/operator", statements())


@functools.cache
def statements():
    found = json.loads(POLICY.read_text())["Statement"]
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
    encryption = {f"kms:EncryptionContext:{key}": value for key, value in call.params.get("EncryptionContext", {}).items()}
    return {"aws:RequestedRegion": region} | {f"aws:RequestTag/{tag.get('Key')}": tag.get("Value", "") for tag in given} | encryption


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
    if call.service == "kms":
        resource = key_arn(call)
    if call.name == "ssm:GetParameter":
        resource = regional(call, f"parameter/{call.params.get('Name', '').lstrip('/')}")
    new = created(call)
    for arn, tags in named(call) + [(arn, {}) for arn in new] or [(resource, {})]:
        yield prefix + call.operation, arn, {f"aws:ResourceTag/{key}": value for key, value in tags.items()} | network_of(call, arn)
    if call.params.get("Tags") and call.operation.startswith("Create"):
        tagging = {"elasticloadbalancing": "AddTags", "iam": "Tag" + call.operation.removeprefix("Create")}.get(call.service)
        if tagging:
            yield prefix + tagging, (new or [resource])[0], {f"{prefix}CreateAction": call.operation}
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


def key_arn(call):
    """Policies name a key by its ARN, whatever the request calls it. A key's own policy is taken to leave the decision to IAM."""
    name = call.params.get("KeyId", "*")
    kms = kms_backends[call.account][call.response.region]
    alias = kms.get_alias_name(name)
    return next((key.arn for key in kms.keys.values() if name == key.id or alias in key.aliases), name)


def network_of(call, arn):
    """`ec2:Vpc`, which only these kinds of things have."""
    kind, _, name = arn.rpartition(":")[2].partition("/")
    if call.service != "ec2" or kind not in ("subnet", "security-group", "route-table", "network-interface"):
        return {}
    places = [call.ec2.route_tables, call.ec2.enis, *call.ec2.subnets.values(), *call.ec2.groups.values()]
    vpc = next((place[name].vpc_id for place in places if name in place), None)
    return {"ec2:Vpc": regional(call, f"vpc/{vpc}")} if vpc else {}


def regional(call, path):
    return f"arn:aws:{call.service}:{call.response.region}:{call.account}:{path}"


def named(call):
    """ARN and tags of each thing that the request names: AWS looks at one after the other. Describing is about nothing in particular."""
    if call.operation.startswith("Describe"):
        return []
    values = list(call.params.values())
    if call.name == "RunInstances":
        values += [value for card in call.params.get("NetworkInterfaces", []) for value in card.values()]
    elif call.name in ("CreateRoute", "ReplaceRoute"):
        # Not what the route leads to.
        values = [call.params.get("RouteTableId")]
    values += [pair.get("RuleArn") for pair in call.params.get("RulePriorities", [])]
    names = [name for value in values for name in listed(value) if isinstance(name, str)]
    if call.service == "ec2":
        ids = filter(None, (re.fullmatch(r"([a-z]+)-[0-9a-f]{8,}", name) for name in names))
        return [(regional(call, f"{KINDS.get(id[1], id[1])}/{id[0]}"), call.ec2.tags.get(id[0], {})) for id in ids]
    if call.service != "elasticloadbalancing":
        return []
    if classic := call.params.get("LoadBalancerName") or next(iter(call.params.get("LoadBalancerNames", [])), None):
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
    codes = {"ec2": "UnauthorizedOperation"} | dict.fromkeys(("kms", "servicequotas", "ssm"), "AccessDeniedException")
    code = codes.get(call.service, "AccessDenied")
    return Refusal(code, message, 403)
