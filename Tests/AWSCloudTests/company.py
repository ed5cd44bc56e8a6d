"""What a company has in an account of AWS, and what has become of it: an independent reader for tests.

    company.py ENDPOINT prepare VPC    makes three policies, three groups, a prefix list and a key, and prints a line for each
    company.py ENDPOINT show           a line for each fact about what Slipway has made
"""

import json
import sys

import boto3

UID = "slipway.dev/cluster-uid"
OWNED = [{"Name": "tag-key", "Values": [UID]}]


def client(name):
    return boto3.client(
        name, endpoint_url=sys.argv[1], region_name="us-east-1", aws_access_key_id="test", aws_secret_access_key="test")


def prepare(vpc):
    ec2, iam = client("ec2"), client("iam")
    document = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "ec2:Describe*", "Resource": "*"}]})
    for name in "abc":
        print(iam.create_policy(PolicyName=name, PolicyDocument=document)["Policy"]["Arn"])
    for name in "abc":
        print(ec2.create_security_group(GroupName=name, Description=name, VpcId=vpc)["GroupId"])
    print(ec2.create_managed_prefix_list(PrefixListName="offices", MaxEntries=30, AddressFamily="IPv4")["PrefixList"]["PrefixListId"])
    print(client("kms").create_key()["KeyMetadata"]["Arn"])


def show():
    ec2, elb, iam = client("ec2"), client("elbv2"), client("iam")
    things = {}
    for tag in ec2.describe_tags()["Tags"]:
        things.setdefault(tag["ResourceId"], []).append(tag)
    lists = [tags for tags in things.values() if any(tag["Key"] == UID for tag in tags)]
    arns = [b["LoadBalancerArn"] for b in elb.describe_load_balancers()["LoadBalancers"]]
    arns += [one["ListenerArn"] for arn in arns for one in elb.describe_listeners(LoadBalancerArn=arn)["Listeners"]]
    arns += [t["TargetGroupArn"] for t in elb.describe_target_groups()["TargetGroups"]]
    lists += [one["Tags"] for one in elb.describe_tags(ResourceArns=arns)["TagDescriptions"]]
    facts = set()
    for name in [r["RoleName"] for r in iam.list_roles()["Roles"]]:
        role, profile = iam.get_role(RoleName=name)["Role"], iam.get_instance_profile(InstanceProfileName=name)["InstanceProfile"]
        lists += [role.get("Tags", []), profile.get("Tags", [])]
        facts |= {f"path {role['Path']}", f"path {profile['Path']}"}
        facts.add("boundary " + role.get("PermissionsBoundary", {}).get("PermissionsBoundaryArn", "none"))
        facts |= {f"policy {name.split('-', 2)[2]} {p['PolicyArn']}" for p in iam.list_attached_role_policies(RoleName=name)["AttachedPolicies"]}
    for tags in lists:
        facts.add("tags " + ", ".join(sorted(f"{t['Key']}={t['Value']}" for t in tags if "/" not in t["Key"] and t["Key"] != "Name")))
    ours = ec2.describe_security_groups(Filters=OWNED)["SecurityGroups"]
    facts |= {f"list {p['FromPort']} {one['PrefixListId']}" for g in ours for p in g["IpPermissions"] for one in p.get("PrefixListIds", [])}
    for instance in [i for r in ec2.describe_instances()["Reservations"] for i in r["Instances"]]:
        facts |= {f"group {g['GroupId']}" for g in instance["SecurityGroups"] if g["GroupId"] not in [own["GroupId"] for own in ours]}
    facts |= {f"key {v.get('KmsKeyId')}" for v in ec2.describe_volumes(Filters=OWNED)["Volumes"]}
    print("\n".join(sorted(facts)))


{"prepare": prepare, "show": show}[sys.argv[2]](*sys.argv[3:])
