"""What the owner of an account, and a pod, do for IAM roles of pods: for tests.

    pod_role.py ENDPOINT bucket NAME [public]
    pod_role.py ENDPOINT role TRUST-POLICY      prints its ARN
    pod_role.py ENDPOINT assume ARN TOKEN...    prints for each token `taken`, or the code of the refusal
"""

import json
import sys

import boto3
from botocore.exceptions import ClientError


def main(endpoint, command, first, *rest):
    def client(service):
        return boto3.client(service, endpoint_url=endpoint, region_name="us-east-1", aws_access_key_id="test", aws_secret_access_key="test")

    if command == "bucket":
        s3 = client("s3")
        s3.create_bucket(Bucket=first)
        if rest:
            statement = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{first}/*"}
            s3.put_bucket_policy(Bucket=first, Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))
    elif command == "role":
        print(client("iam").create_role(RoleName="web", AssumeRolePolicyDocument=first)["Role"]["Arn"])
    else:
        sts = client("sts")
        for token in rest:
            try:
                sts.assume_role_with_web_identity(RoleArn=first, RoleSessionName="pod", WebIdentityToken=token)
                print("taken")
            except ClientError as error:
                print(error.response["Error"]["Code"])


main(*sys.argv[1:])
