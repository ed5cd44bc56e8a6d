"""Acts as the cloud controller of a cluster, with the role of its control plane: for tests. Prints what came of each attempt.

    controller.py ENDPOINT CLUSTER
"""

import json
import os
import pathlib
import sys

import boto3
from botocore.exceptions import ClientError

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Mocks/AWS"))
import service_controller  # noqa: E402


def attempt(what, call, **arguments):
    try:
        call(**arguments)
        print(f"{what}: allowed")
    except ClientError as error:
        print(f"{what}: {error.response['Error']['Code']}")


def main(endpoint, cluster):
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]
    os.environ.update(AWS_ENDPOINT_URL=endpoint, AWS_DEFAULT_REGION="us-east-1", AWS_ACCESS_KEY_ID="test", AWS_SECRET_ACCESS_KEY="test",
                      AWS_CONFIG_FILE="/nonexistent", AWS_EC2_METADATA_DISABLED="true")
    aws = service_controller.session(cluster)
    elb, ec2, iam = aws.client("elbv2"), aws.client("ec2"), boto3.client("iam")
    _, group = service_controller.make(aws, cluster, 30080)
    theirs = boto3.client("elbv2").create_target_group(
        Name="theirs", Protocol="TCP", Port=80, VpcId=ec2.describe_vpcs()["Vpcs"][0]["VpcId"])["TargetGroups"][0]["TargetGroupArn"]
    attempt("change its own target group", elb.modify_target_group, TargetGroupArn=group, HealthyThresholdCount=3)
    attempt("delete another's target group", elb.delete_target_group, TargetGroupArn=theirs)
    attempt("list volumes", ec2.describe_volumes)

    role = aws.client("sts").get_caller_identity()["Arn"].split("/")[1]
    document = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "ec2:DescribeVolumes", "Resource": "*"}]}
    policy = iam.create_policy(PolicyName="volumes", PolicyDocument=json.dumps(document))["Policy"]["Arn"]
    iam.attach_role_policy(RoleName=role, PolicyArn=policy)
    attempt("list volumes by an attached policy", ec2.describe_volumes)
    iam.put_role_permissions_boundary(RoleName=role, PermissionsBoundary=policy)
    attempt("list networks beyond a boundary", ec2.describe_vpcs)


main(*sys.argv[1:])
