"""Reads and changes the AWS account with boto3, so that Slipway isn't the judge of its own work."""

import contextlib
import os
import time
from collections.abc import Iterator
from typing import Any

import boto3
from botocore.exceptions import BotoCoreError, ClientError

# The operation that lists each kind of resource, and the path to the IDs of those that still exist.
EC2_LISTS = {
    "describe_instances": "Reservations[].Instances[] | [?State.Name != 'terminated'].InstanceId",
    "describe_vpcs": "Vpcs[].VpcId",
    "describe_subnets": "Subnets[].SubnetId",
    "describe_internet_gateways": "InternetGateways[].InternetGatewayId",
    "describe_route_tables": "RouteTables[].RouteTableId",
    "describe_security_groups": "SecurityGroups[].GroupId",
    "describe_network_interfaces": "NetworkInterfaces[].NetworkInterfaceId",
    "describe_volumes": "Volumes[].VolumeId",
    "describe_snapshots": "Snapshots[].SnapshotId",
}


class Account:
    def __init__(self, region: str | None) -> None:
        # Unlike the AWS CLI, boto3 doesn't read this variable.
        self.session = boto3.Session(region_name=region or os.environ.get("AWS_REGION"))
        self.region: str = self.session.region_name or "us-east-1"
        self.ec2 = self.client("ec2")
        caller = self.client("sts").get_caller_identity()
        self.id: str = caller["Account"]
        self.caller: str = caller["Arn"]
        self.partition = self.caller.split(":")[1]
        # The ARNs of the identity providers that the cluster has had.
        self.providers: list[str] = []

    def has_expiring_keys(self) -> bool:
        """Returns whether the credentials are a session's, and can't be renewed."""
        credentials = self.session.get_credentials()
        return bool(credentials.token) and not hasattr(credentials, "refresh_needed")

    def client(self, service: str) -> Any:  # noqa: ANN401, because boto3 makes its clients' classes at run time
        return self.session.client(service, region_name=self.region)

    def listed(self, service: str, operation: str, path: str, **arguments: object) -> list[Any]:
        return [item for item in self.client(service).get_paginator(operation).paginate(**arguments).search(path) if item]

    def zones(self, types: list[str]) -> list[str]:
        """Returns the region's ordinary zones that offer all of the instance types."""
        zones = {zone["ZoneName"] for zone in self.ec2.describe_availability_zones()["AvailabilityZones"]}
        for name in types:
            zones &= set(self.listed(
                "ec2", "describe_instance_type_offerings", "InstanceTypeOfferings[].Location", LocationType="availability-zone",
                Filters=[{"Name": "instance-type", "Values": [name]}]))
        return sorted(zone for zone in zones if zone[:-1] == self.region)

    def instances(self, cluster: str) -> list[dict[str, Any]]:
        pages = self.ec2.get_paginator("describe_instances").paginate(Filters=[
            {"Name": "tag:slipway.dev/cluster", "Values": [cluster]}, {"Name": "instance-state-name", "Values": ["pending", "running"]}])
        return list(pages.search("Reservations[].Instances[]"))

    def terminate_on_shutdown(self, cluster: str) -> None:
        """Runs forever, and makes each new machine terminate when it powers itself off. Spot instances already do."""
        done: set[str] = set()
        while True:
            time.sleep(20)
            # The next round tries again.
            with contextlib.suppress(BotoCoreError, ClientError):
                for new in {one["InstanceId"] for one in self.instances(cluster) if one.get("InstanceLifecycle") != "spot"} - done:
                    self.ec2.modify_instance_attribute(InstanceId=new, InstanceInitiatedShutdownBehavior={"Value": "terminate"})
                    done.add(new)

    def leftovers(self, cluster: str, uid: str | None) -> list[str]:
        """Returns everything that has the cluster's name or uid."""
        marks = {f"kubernetes.io/cluster/{cluster}": "owned", "elbv2.k8s.aws/cluster": cluster}
        if uid:
            marks["slipway.dev/cluster-uid"] = uid
        found: set[str] = set()
        for operation, path in EC2_LISTS.items():
            for key, value in marks.items():
                found.update(self.listed("ec2", operation, path, Filters=[{"Name": f"tag:{key}", "Values": [value]}]))
        found.update(name for name, tags in self.balancing() if any(marks.get(tag["Key"]) == tag.get("Value", "") for tag in tags))
        return sorted(found) + list(self.identities(uid))

    def balancing(self) -> Iterator[tuple[str, list[dict[str, str]]]]:
        """Yields every load balancer and target group with its tags."""
        arns = self.listed("elbv2", "describe_load_balancers", "LoadBalancers[].LoadBalancerArn")
        arns += self.listed("elbv2", "describe_target_groups", "TargetGroups[].TargetGroupArn")
        names = self.listed("elb", "describe_load_balancers", "LoadBalancerDescriptions[].LoadBalancerName")
        for service, argument, items in (("elbv2", "ResourceArns", arns), ("elb", "LoadBalancerNames", names)):
            client = self.client(service)
            for item in items:
                try:
                    yield item, client.describe_tags(**{argument: [item]})["TagDescriptions"][0].get("Tags", [])
                except ClientError as error:
                    if "NotFound" not in error.response["Error"]["Code"]:
                        raise

    def identities(self, uid: str | None) -> Iterator[str]:
        iam = self.client("iam")
        names = [f"slipway-{uid}-{role}" for role in ("control-plane", "nodes") if uid]
        lookups = [(iam.get_role, "RoleName", name) for name in names]
        lookups += [(iam.get_instance_profile, "InstanceProfileName", name) for name in names]
        lookups += [(iam.get_open_id_connect_provider, "OpenIDConnectProviderArn", arn) for arn in self.providers]
        for get, argument, name in lookups:
            with contextlib.suppress(iam.exceptions.NoSuchEntityException):
                get(**{argument: name})
                yield f"{argument} {name}"
