"""What only some accounts meet, or all on a bad day. See `switches.py`."""

from moto.core.types import Base64EncodedString
from moto.ec2.models.instance_types import INSTANCE_TYPES
from moto.ec2.models.instances import StateReason

from . import policy
from .call import Call, Refusal
from .switches import after, before, value


@before("GetEbsDefaultKmsKeyId")
def key_of_volumes(call):
    """`ebs-key`: the ARN of the account's own default key."""
    return {"KmsKeyId": value(call, "ebs-key") or "alias/aws/ebs"}


@before("kms:DescribeKey")
def state_of_the_key(call):
    """`ebs-key-state`: what it is instead of enabled."""
    key = value(call, "ebs-key")
    if key != call.params["KeyId"]:
        return None
    return {"KeyMetadata": {"KeyId": key, "KeyManager": "CUSTOMER", "KeyState": value(call, "ebs-key-state") or "Enabled"}}


@after("RunInstances")
def launch_without_the_key(call):
    """EC2 accepts it, and ends the instance a moment later. `ebs-key-closed`: the key's own policy lets nobody in.
    https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/troubleshooting-launch.html#troubleshooting-launch-internal"""
    key = value(call, "ebs-key")
    if not key or (may_use(call, key) and not value(call, "ebs-key-closed")):
        return
    for instance in call.ec2.all_instances():
        if instance.client_token == call.params.get("ClientToken") and instance.state != "terminated":
            instance.terminate()
            instance.state_reason = StateReason("Client.InternalError: Client error on launch", "Client.InternalError")


def may_use(call, key):
    context = {"kms:ViaService": f"ec2.{call.response.region}.amazonaws.com"}
    who = policy.caller(call)
    return who is None or not any(
        who.judge(f"kms:{action}", key, context).reason
        for action in ("CreateGrant", "Decrypt", "DescribeKey", "GenerateDataKeyWithoutPlaintext", "ReEncryptFrom", "ReEncryptTo"))


@before("RunInstances")
def new_account(call):
    """`unverified`, `free-plan`: https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html, eks-workshop-v2 1644"""
    if value(call, "unverified"):
        raise Refusal("PendingVerification", "Your request for accessing resources in this region is being validated.")
    if value(call, "free-plan") and not INSTANCE_TYPES.get(call.params.get("InstanceType"), {}).get("FreeTierEligible"):
        raise Refusal("InvalidParameterCombination", "The specified instance type is not eligible for Free Tier.")


@before("DescribeImages")
def allowed_images(call):
    """`allowed-amis`: only images are found that are asked for by a name that begins so.
    https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/ec2-allowed-amis.html"""
    allowed = value(call, "allowed-amis")
    names = [name for one in call.params.get("Filters", []) if one["Name"] == "name" for name in one["Values"]]
    return {"Images": []} if allowed and not any(name.startswith(allowed) for name in names) else None


@before("GetConsoleOutput")
def console(call):
    """Only Nitro has the latest text. `early-console`: what was kept at the last start is a single line.
    https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_GetConsoleOutput.html"""
    instance = next((i for i in call.ec2.all_instances() if i.id == call.params["InstanceId"]), None)
    if instance is None:
        return None
    if call.params.get("Latest") and INSTANCE_TYPES.get(instance.instance_type, {}).get("Hypervisor") == "xen":
        raise Refusal("UnsupportedOperation", "This instance type does not support retrieving the latest console output.")
    if call.params.get("Latest") or not value(call, "early-console"):
        return None
    return {"InstanceId": instance.id, "Output": Base64EncodedString.from_raw_string("as of the last start")}


@before("DescribeInstances")
def outage(call):
    """`outage`: a zone that is out. Only a request that names instances elsewhere, and no others, is answered.
    https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_DescribeInstances.html"""
    zone, ids = value(call, "outage"), call.params.get("InstanceIds")
    if zone and (not ids or any(i.id in ids and i._placement.zone == zone for i in call.ec2.all_instances())):
        raise Refusal("InternalError", "An internal error has occurred", 500)


@before("RunInstances")
def tags_in_metadata(call: Call) -> None:
    """`metadata-tags`: the account's default puts tags into the instance metadata, where a key can't have a slash or a space.
    https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/Using_Tags.html#tag-restrictions"""
    default = "enabled" if value(call, "metadata-tags") else "disabled"
    if call.params.get("MetadataOptions", {}).get("InstanceMetadataTags", default) != "enabled":
        return
    for key in (tag["Key"] for spec in call.params.get("TagSpecifications", []) for tag in spec["Tags"]):
        if "/" in key or " " in key:
            raise call.invalid(f"'{key}' is not a valid tag key.")


@before("elasticloadbalancing:CreateLoadBalancer")
def no_load_balancers(call: Call) -> None:
    """`no-load-balancers`: a new account that AWS Support hasn't enabled them for."""
    if value(call, "no-load-balancers"):
        raise Refusal("OperationNotPermitted", "This AWS account currently does not support creating load balancers.")


@before("DescribeAddresses")
def managed_addresses(call: Call) -> dict[str, object] | None:
    """`managed-addresses`: application load balancers hold so many addresses. They are listed, and don't count toward the quota.

    `pool-addresses`: the same, for addresses from a range that the account has brought.
    """
    pooled = int(value(call, "pool-addresses") or 0)
    count = pooled or int(value(call, "managed-addresses") or 0)
    if not count or call.params.get("Filters") or call.params.get("AllocationIds"):
        return None
    origin = {"PublicIpv4Pool": "ipv4pool-ec2-0123456789abcdef0"} if pooled else {"ServiceManaged": "alb"}
    managed = [{"AllocationId": f"eipalloc-{n:017x}", "PublicIp": f"198.51.100.{n + 1}", **origin} for n in range(count)]
    return {"Addresses": [*call.ec2.addresses, *managed]}


@before("DescribeVpcBlockPublicAccessOptions")
def block_public_access(call: Call) -> dict[str, object]:
    """`block-public-access`: the region's mode, block-ingress or block-bidirectional. The mock reports it but blocks no traffic."""
    return {"VpcBlockPublicAccessOptions": {"InternetGatewayBlockMode": value(call, "block-public-access") or "off"}}


@after("RunInstances")
def performance_of_volumes(call):
    """moto ignores Iops and Throughput in a block device mapping."""
    for instance in call.ec2.all_instances():
        if instance.client_token != call.params.get("ClientToken"):
            continue
        for mapping in call.params.get("BlockDeviceMappings") or []:
            device, wanted = instance.block_device_mapping.get(mapping["DeviceName"]), mapping.get("Ebs") or {}
            if device and ("Iops" in wanted or "Throughput" in wanted):
                volume = call.ec2.get_volume(device.volume_id)
                volume.iops, volume.throughput = wanted.get("Iops", 3000), wanted.get("Throughput", 125)
