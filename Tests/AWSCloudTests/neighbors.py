"""Has a role try every change of Elastic Load Balancing on the load balancers of others, on the mock. The operations come from
botocore's models, so none is forgotten. Prints each attempt that IAM didn't refuse, and then the number of attempts.

    neighbors.py ENDPOINT CLUSTER UID ROLE
"""

import os
import sys
from collections.abc import Iterator
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError
from botocore.parsers import ResponseParserError

CONFIG = Config(parameter_validation=False, retries={"total_max_attempts": 1})
HOME, ELSEWHERE = "us-east-1", "us-west-2"


def create(region: str, name: str, tags: dict[str, str]) -> dict[str, Any]:
    """Returns the parameters that name a load balancer of each kind and its parts."""
    ec2, elb = boto3.client("ec2", region_name=region), boto3.client("elbv2", region_name=region)
    vpc = ec2.describe_vpcs(Filters=[{"Name": "isDefault", "Values": ["true"]}])["Vpcs"][0]["VpcId"]
    subnets = [one["SubnetId"] for one in ec2.describe_subnets(Filters=[{"Name": "vpc-id", "Values": [vpc]}])["Subnets"][:2]]
    tagged = {"Tags": [{"Key": key, "Value": value} for key, value in tags.items()]} if tags else {}
    balancer = elb.create_load_balancer(Name=name, Subnets=subnets, **tagged)["LoadBalancers"][0]["LoadBalancerArn"]
    group = elb.create_target_group(Name=name, Protocol="HTTP", Port=80, VpcId=vpc, **tagged)["TargetGroups"][0]["TargetGroupArn"]
    actions = [{"Type": "forward", "TargetGroupArn": group}]
    listener = elb.create_listener(LoadBalancerArn=balancer, Protocol="HTTP", Port=80, DefaultActions=actions, **tagged)
    listener = listener["Listeners"][0]["ListenerArn"]
    conditions = [{"Field": "path-pattern", "Values": ["/a"]}]
    rule = elb.create_rule(ListenerArn=listener, Priority=1, Conditions=conditions, Actions=actions, **tagged)["Rules"][0]["RuleArn"]
    boto3.client("elb", region_name=region).create_load_balancer(
        LoadBalancerName=name, Subnets=subnets, Listeners=[{"Protocol": "TCP", "LoadBalancerPort": 80, "InstancePort": 80}], **tagged)
    return [
        ("LoadBalancerArn", balancer), ("TargetGroupArn", group), ("ListenerArn", listener), ("RuleArn", rule),
        ("RulePriorities", [{"RuleArn": rule, "Priority": 2}]), ("LoadBalancerName", name), ("LoadBalancerNames", [name]),
        *[("ResourceArns", [arn]) for arn in (balancer, group, listener, rule)],
    ]


def attempts(session: boto3.Session, region: str, names: dict[str, Any], own_tags: list[dict[str, str]]) -> Iterator[tuple[str, bool]]:
    """Yields each operation, and whether IAM refused it. Tagging goes first, so that the others would profit from it."""
    for service in ("elbv2", "elb"):
        client = session.client(service, region_name=region, config=CONFIG)
        operations = {operation: method for method, operation in client.meta.method_to_api_mapping.items()}
        for operation in sorted(operations, key=lambda name: (name != "AddTags", name.startswith("Delete"), name)):
            if operation.startswith(("Describe", "Get")) or operation == "CreateLoadBalancer":
                continue
            members = client.meta.service_model.operation_model(operation).input_shape.members
            for parameter, value in [(parameter, value) for parameter, value in names if parameter in members]:
                arguments = {parameter: value} | ({"Tags": own_tags} if operation == "AddTags" else {})
                try:
                    getattr(client, operations[operation])(**arguments)
                    yield operation, False
                except ClientError as error:
                    yield operation, error.response["Error"]["Code"] == "AccessDenied"
                except ResponseParserError:
                    # The mock let the request pass, and then missed a parameter.
                    yield operation, False


def main(endpoint: str, cluster: str, uid: str, role: str) -> None:
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]
    os.environ.update(AWS_ENDPOINT_URL=endpoint, AWS_DEFAULT_REGION=HOME, AWS_ACCESS_KEY_ID="test", AWS_SECRET_ACCESS_KEY="test",
                      AWS_CONFIG_FILE="/nonexistent", AWS_EC2_METADATA_DISABLED="true")
    arn = boto3.client("iam").get_role(RoleName=role)["Role"]["Arn"]
    lent = boto3.client("sts").assume_role(RoleArn=arn, RoleSessionName="machine")["Credentials"]
    session = boto3.Session(lent["AccessKeyId"], lent["SecretAccessKey"], lent["SessionToken"])
    named = {f"kubernetes.io/cluster/{cluster}": "owned"}
    own = named | {"slipway.dev/cluster-uid": uid, "elbv2.k8s.aws/cluster": cluster}
    other = {"kubernetes.io/cluster/other": "owned", "slipway.dev/cluster-uid": "other", "elbv2.k8s.aws/cluster": "other"}
    owners = {
        "untagged": (HOME, {}), "another-cluster": (HOME, other), "namesake": (HOME, named | {"slipway.dev/cluster-uid": "other"}),
        "another-region": (ELSEWHERE, named), "own": (HOME, own),
    }
    count = 0
    for owner, (region, tags) in owners.items():
        own_tags = [{"Key": key, "Value": value} for key, value in own.items()]
        for operation, is_refused in attempts(session, region, create(region, f"{owner}-{role[-5:]}", tags), own_tags):
            count += 1
            if not is_refused:
                print(owner, operation)
    print(count)


main(*sys.argv[1:])
