"""What stands only in AWS' documents, and in reports of those who met it. Each row names the operations that it is of (EC2's, where
no service is named), and its source."""

import base64
import re

from .call import Call, Refusal

ROWS = []


def row(operations, source):
    def add(check):
        ROWS.append((frozenset(operations.split()), source, check))
        return check
    return add


def check(call):
    for operations, _, rule in ROWS:
        if call.name in operations or "*" in operations:
            rule(call)


def each(value, name):
    """Every member of this name, however deep."""
    if isinstance(value, dict):
        for key, inner in value.items():
            if key == name:
                yield inner
            yield from each(inner, name)
    elif isinstance(value, list):
        for inner in value:
            yield from each(inner, name)


# ---- security groups

RULES = ("AuthorizeSecurityGroupIngress AuthorizeSecurityGroupEgress RevokeSecurityGroupIngress RevokeSecurityGroupEgress "
         "UpdateSecurityGroupRuleDescriptionsIngress UpdateSecurityGroupRuleDescriptionsEgress")
GROUP_TEXT = re.compile(r"[a-zA-Z0-9. _\-:/()#,@\[\]+=&;{}!$*]{0,255}")


@row(RULES, "https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_IpRange.html")
@row("CreateSecurityGroup", "https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_CreateSecurityGroup.html")
def group_texts(call):
    for text in [*each(call.params, "Description"), call.params.get("GroupName") or ""]:
        if not GROUP_TEXT.fullmatch(text):
            raise call.invalid(
                "Invalid rule description. Valid descriptions are strings less than 256 characters from the following set:  "
                f"a-zA-Z0-9. _-:/()#,@[]+=&;{{}}!$* ({text})")


@row("CreateSecurityGroup", "https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_CreateSecurityGroup.html")
def group_name(call):
    if call.params["GroupName"].startswith("sg-"):
        raise call.invalid("Invalid security group name. Names may not be in the format sg-*.")


@row("AuthorizeSecurityGroupIngress AuthorizeSecurityGroupEgress",
     "https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html (InvalidParameterValue), terraform-provider-aws 5032")
def rules_that_stand_twice(call):
    seen = set()
    for permission in call.params.get("IpPermissions", []):
        peers = [r.get("CidrIp") for r in permission.get("IpRanges", [])]
        peers += [r.get("CidrIpv6") for r in permission.get("Ipv6Ranges", [])]
        peers += [p.get("GroupId") for p in permission.get("UserIdGroupPairs", [])]
        peers += [p.get("PrefixListId") for p in permission.get("PrefixListIds", [])]
        for peer in peers:
            rule = (permission.get("IpProtocol"), permission.get("FromPort"), permission.get("ToPort"), peer)
            if rule in seen:
                raise call.invalid("The same permission must not appear multiple times")
            seen.add(rule)


def undo(call):
    """What takes a change back that AWS refuses whole and moto carries out in part: rules of a group, for one that is there.
    https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html (InvalidPermission.Duplicate)"""
    if call.service != "ec2" or not re.match("(Authorize|Revoke)SecurityGroup", call.operation):
        return lambda: None
    group = call.ec2.get_security_group_from_id(call.params.get("GroupId") or "")
    if group is None:
        return lambda: None
    ingress, egress = list(group.ingress_rules), list(group.egress_rules)

    def back():
        group.ingress_rules, group.egress_rules = ingress, egress
    return back


# ---- tags

@row("*", "https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/Using_Tags.html#tag-restrictions")
def tags(call):
    if call.service != "ec2" or call.operation.startswith("Describe"):
        return
    for some in each(call.params, "Tags"):
        if len(some) > 50:
            raise Refusal("TagLimitExceeded", "The maximum number of tags per resource is 50")
        for tag in some:
            key, value = tag.get("Key") or "", tag.get("Value") or ""
            if not 1 <= len(key) <= 127 or len(value) > 256:
                raise call.invalid(f"Tag keys have 1 to 127 characters and values up to 256 ({key}={value})")
            if key.lower().startswith("aws:"):
                raise call.invalid("Tag keys starting with 'aws:' are reserved for internal use")
        if len({tag.get("Key") for tag in some}) != len(some):
            raise call.invalid("Duplicate tag keys found")


PLAIN = re.compile(r"[\w \u00a0.:/=+\-@]*")


@row("elasticloadbalancing:CreateLoadBalancer elasticloadbalancing:CreateTargetGroup elasticloadbalancing:CreateListener "
     "elasticloadbalancing:AddTags",
     "https://docs.aws.amazon.com/elasticloadbalancing/latest/network/load-balancer-tags.html")
@row("iam:CreateRole iam:TagRole iam:CreateInstanceProfile iam:TagInstanceProfile",
     "https://docs.aws.amazon.com/IAM/latest/UserGuide/id_tags.html#id_tags_rules_creating")
def plain_tags(call):
    """The models say it, too; these stay if they should not any more."""
    for tag in [tag for some in each(call.params, "Tags") for tag in some]:
        if not all(PLAIN.fullmatch(text or "") for text in tag.values()):
            raise call.invalid(f"{tag} holds other characters than letters, digits, blanks and _.:/=+-@")


# ---- instances

@row("RunInstances", "https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/user-data.html (16 KB, before it is encoded)")
def user_data(call):
    if len(base64.b64decode(call.params.get("UserData") or "")) > 16384:
        raise call.invalid("User data is limited to 16384 bytes")


@row("RunInstances", "https://docs.aws.amazon.com/ec2/latest/devguide/ec2-api-idempotency.html (64 ASCII characters)")
def client_token(call):
    token = call.params.get("ClientToken") or ""
    if len(token) > 64 or not token.isascii():
        raise call.invalid("Client token must be ASCII and at most 64 characters")


@row("StopInstances", "https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/stop-spot-instances.html")
def spot_instances_that_stop(call):
    for instance in call.ec2.all_instances():
        if instance.id in call.params["InstanceIds"] and instance.lifecycle == "spot":
            raise Refusal("UnsupportedOperation", f"You can't stop the Spot Instance '{instance.id}' because it is associated with a "
                          "one-time Spot Instance request. You can only stop Spot Instances associated with persistent requests.")


# ---- others

@row("elasticloadbalancing:CreateLoadBalancer elasticloadbalancing:CreateTargetGroup",
     "https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_CreateLoadBalancer.html")
def balancer_name(call):
    name = call.params.get("Name") or call.params["LoadBalancerName"]
    if not re.fullmatch(r"(?!internal-)[a-zA-Z0-9](-?[a-zA-Z0-9]){0,31}", name) or len(name) > 32:
        raise call.invalid(f"'{name}' has other characters than letters, digits and hyphens, more than 32, or begins with 'internal-'")


@row("elasticloadbalancing:DescribeTags",
     "https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_DescribeTags.html (20 at a time)")
def tags_of_many(call):
    if len(call.params.get("ResourceArns", [])) > 20:
        raise call.invalid("Only 20 resources at a time")


@row("iam:RemoveRoleFromInstanceProfile",
     "https://docs.aws.amazon.com/IAM/latest/APIReference/API_RemoveRoleFromInstanceProfile.html (NoSuchEntity)")
def role_is_in_profile(call: Call) -> None:
    name, role = call.params["InstanceProfileName"], call.params["RoleName"]
    if not any(its.name == role for profile in call.iam.instance_profiles.values() if profile.name == name for its in profile.roles):
        raise Refusal("NoSuchEntity", f"The role {role} is not in the instance profile {name}.", 404)
