"""Does for one Service what AWS' cloud controller does in a cluster: makes a network load balancer, and has those nodes as its
targets that load balancers may lead to. Prints the balancer's address when all of them are healthy, and ends when told to.

    service_controller.py CLUSTER NODE-PORT     with kubectl, and the environment that boto3 wants
"""

import base64
import http.client
import json
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import time
import urllib.parse

import boto3
from botocore.exceptions import ClientError

UNBALANCED = "node.kubernetes.io/exclude-from-external-load-balancers"


def main(cluster, port):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    aws = session(cluster)
    elb = aws.client("elbv2")
    name, group = make(aws, cluster, int(port))
    server, context = api(cluster)
    registered, told = set(), False
    while True:
        wanted = nodes(server, context)
        if wanted is not None:
            change(elb.register_targets, group, wanted - registered)
            change(elb.deregister_targets, group, registered - wanted)
            registered = wanted
        if registered and not told:
            states = [target["TargetHealth"]["State"] for target in elb.describe_target_health(TargetGroupArn=group)["TargetHealthDescriptions"]]
            if set(states) == {"healthy"}:
                print(socket.gethostbyname(name), flush=True)
                told = True
        time.sleep(0.5)


def session(cluster):
    """That of the control plane's role, as the true controller has it. Only the add-on `load-balancer` gives that role rights: for a
    cluster without it, the environment's own."""
    iam = boto3.client("iam")
    for profile in iam.list_instance_profiles()["InstanceProfiles"]:
        tags = {tag["Key"]: tag["Value"] for tag in profile.get("Tags", [])}
        if tags.get("slipway.dev/cluster") == cluster and "load-balancer" in tags.get("slipway.dev/permissions", "").split():
            lent = boto3.client("sts").assume_role(RoleArn=profile["Roles"][0]["Arn"], RoleSessionName="controller")["Credentials"]
            return boto3.Session(lent["AccessKeyId"], lent["SecretAccessKey"], lent["SessionToken"])
    return boto3.Session()


def make(aws, cluster, port):
    """The balancer's name and its target group."""
    elb = aws.client("elbv2")
    mark = f"kubernetes.io/cluster/{cluster}"
    subnets = aws.client("ec2").describe_subnets(Filters=[{"Name": f"tag:{mark}", "Values": ["owned"]}])["Subnets"]
    tags = [{"Key": mark, "Value": "owned"}]
    balancer = elb.create_load_balancer(
        Name=f"{cluster}-service", Type="network", Subnets=[subnet["SubnetId"] for subnet in subnets], Tags=tags)["LoadBalancers"][0]
    group = elb.create_target_group(
        Name=f"{cluster}-service", Protocol="TCP", Port=port, VpcId=subnets[0]["VpcId"], HealthCheckProtocol="TCP",
        HealthCheckIntervalSeconds=10, HealthyThresholdCount=2, UnhealthyThresholdCount=2, Tags=tags)["TargetGroups"][0]["TargetGroupArn"]
    elb.modify_target_group_attributes(
        TargetGroupArn=group, Attributes=[{"Key": "deregistration_delay.timeout_seconds", "Value": "150"}])
    elb.create_listener(
        LoadBalancerArn=balancer["LoadBalancerArn"], Protocol="TCP", Port=80, DefaultActions=[{"Type": "forward", "TargetGroupArn": group}],
        Tags=tags)
    return balancer["DNSName"], group


def api(cluster):
    """Host and port of the cluster's API, and what TLS needs there. A start of kubectl for each question costs far more than it."""
    config = json.loads(subprocess.check_output(["kubectl", "--context", cluster, "config", "view", "--raw", "--minify", "-o", "json"]))
    server, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
    context = ssl.create_default_context(cadata=base64.b64decode(server["certificate-authority-data"]).decode())
    with tempfile.NamedTemporaryFile() as file:
        file.write(b"\n".join(base64.b64decode(user[part]) for part in ("client-certificate-data", "client-key-data")))
        file.flush()
        context.load_cert_chain(file.name)
    return urllib.parse.urlsplit(server["server"]).netloc, context


def nodes(server, context):
    """Instances of the nodes that are to be targets; None when the API does not say."""
    connection = http.client.HTTPSConnection(server, timeout=5, context=context)
    try:
        connection.request("GET", "/api/v1/nodes?" + urllib.parse.urlencode({"labelSelector": f"!{UNBALANCED}"}))
        answer = connection.getresponse()
        if answer.status != 200:
            return None
        items = json.load(answer)["items"]
    except (OSError, http.client.HTTPException) as error:
        print(f"no list of nodes: {error}", file=sys.stderr, flush=True)
        return None
    finally:
        connection.close()
    return {node["spec"]["providerID"].split("/")[-1] for node in items if node["spec"].get("providerID")}


def change(call, group, instances):
    for instance in sorted(instances):
        try:
            call(TargetGroupArn=group, Targets=[{"Id": instance}])
        except ClientError as error:
            # It ended meanwhile, and is no target any more.
            if error.response["Error"]["Code"] != "InvalidTarget":
                raise


if __name__ == "__main__":
    main(*sys.argv[1:])
