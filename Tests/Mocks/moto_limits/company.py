"""What a company's own policies refuse. `company`: the key of a tag that all must have from the start; roles must have a boundary, too.

https://docs.aws.amazon.com/organizations/latest/userguide/orgs_manage_policies_scps_examples_tagging.html
https://docs.aws.amazon.com/IAM/latest/UserGuide/access_policies_boundaries.html#access_policies_boundaries-delegate"""

from moto.ec2.models.security_groups import SecurityGroup

from . import policy
from .call import Refusal
from .switches import after, before, value

# By operation, the kinds of things that EC2 makes for it. Other services make one, and have its tags in `Tags`.
MADE = {
    "CreateVpc": ["vpc"], "CreateSubnet": ["subnet"], "CreateInternetGateway": ["internet-gateway"], "CreateRouteTable": ["route-table"],
    "AllocateAddress": ["elastic-ip"], "CreateNatGateway": ["natgateway"], "CreateSecurityGroup": ["security-group"],
    "RunInstances": ["instance", "volume", "network-interface"], "iam:CreateRole": [], "iam:CreateInstanceProfile": [],
    "elasticloadbalancing:CreateLoadBalancer": [], "elasticloadbalancing:CreateTargetGroup": [], "elasticloadbalancing:CreateListener": []}


def rules(call):
    key = value(call, "company")
    if not key or call.response.access_key != policy.OPERATOR:
        return
    by_kind = {one["ResourceType"]: one.get("Tags", []) for one in call.params.get("TagSpecifications", [])}
    lists = [by_kind.get(kind, []) for kind in MADE[call.name]] or [call.params.get("Tags", [])]
    is_tagged = all(any(tag["Key"] == key for tag in tags) for tags in lists)
    if not is_tagged or (call.operation == "CreateRole" and not call.params.get("PermissionsBoundary")):
        raise Refusal("UnauthorizedOperation" if call.service == "ec2" else "AccessDenied",
                      f"User: arn:aws:iam::{call.account}:user/operator is not authorized to perform: {call.service}:{call.operation} "
                      "with an explicit deny in a service control policy", 403)


for operation in MADE:
    before(operation)(rules)


@after("RunInstances")
def groups_and_tags_of_interfaces(call):
    """moto does not show the groups of an instance's interface as the instance's, and forgets the interface's tags."""
    if not value(call, "company"):
        return
    tags = [tag for one in call.params.get("TagSpecifications", []) if one["ResourceType"] == "network-interface" for tag in one["Tags"]]
    for instance in call.ec2.all_instances():
        if instance.client_token == call.params.get("ClientToken") and instance.state != "terminated":
            instance.security_groups = list(instance.nics[0].group_set)
            instance.nics[0].add_tags({tag["Key"]: tag.get("Value", "") for tag in tags})


@after("AuthorizeSecurityGroupIngress")
def note_descriptions_of_lists(call):
    for permission in call.params.get("IpPermissions", []):
        for one in permission.get("PrefixListIds", []):
            group = call.ec2.get_security_group_from_id(call.params["GroupId"])
            vars(group).setdefault("lists", {})[permission.get("FromPort"), one["PrefixListId"]] = one


def describe_lists():
    """moto forgets the description of a rule with a prefix list. Once."""
    told = SecurityGroup.ip_permissions.fget

    def ip_permissions(self):
        views, noted = told(self), vars(self).get("lists", {})
        for view in views:
            view.prefix_list_ids = [noted.get((view.from_port, one["PrefixListId"]), one) for one in view.prefix_list_ids]
        return views

    SecurityGroup.ip_permissions = property(ip_permissions)
