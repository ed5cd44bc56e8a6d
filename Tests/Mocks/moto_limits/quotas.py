"""What an account may have of a thing in a region before it asks for more.

https://docs.aws.amazon.com/vpc/latest/userguide/amazon-vpc-limits.html
https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/ec2-on-demand-instances-limits.html (new accounts have 1 to 32 vCPUs)
https://docs.aws.amazon.com/elasticloadbalancing/latest/network/load-balancer-limits.html"""

from moto.ec2.models.instance_types import INSTANCE_TYPES
from moto.servicequotas.models import ServiceQuotasBackend

from . import switches
from .call import Refusal

VCPUS = 32
# By service and code, as Service Quotas answers them.
ANSWERED = {("ec2", "L-1216C47A"): VCPUS, ("ec2", "L-34B43A08"): VCPUS, ("ec2", "L-0263D0A3"): 5,
            ("elasticloadbalancing", "L-69A177A2"): 50, ("vpc", "L-93826ACB"): 500, ("vpc", "L-0EA8095F"): 60}


def subnets(call):
    return [s for zone in call.ec2.subnets.values() for s in zone.values() if s.vpc_id == call.params["VpcId"]]


def routes(call):
    return [r for t in call.ec2.route_tables.values() if t.id == call.params["RouteTableId"] for r in t.routes]


# By operation: what there is already, how many there may be, and the refusal's code.
QUOTAS = {
    "CreateVpc": (lambda call: call.ec2.vpcs, 5, "VpcLimitExceeded"),
    "CreateInternetGateway": (lambda call: call.ec2.internet_gateways, 5, "InternetGatewayLimitExceeded"),
    "AllocateAddress": (lambda call: call.ec2.addresses, 5, "AddressLimitExceeded"),
    "CreateSubnet": (subnets, 200, "SubnetLimitExceeded"),
    "CreateRoute": (routes, 500, "RouteLimitExceeded"),
    "elasticloadbalancing:CreateLoadBalancer": (lambda call: call.elb.load_balancers, 50, "TooManyLoadBalancers"),
}


def answer():
    """Has moto answer them: by itself it knows those of networks alone. Once."""
    told = ServiceQuotasBackend.get_service_quota

    def get_service_quota(self, service_code, quota_code):
        value = ANSWERED.get((service_code, quota_code))
        return told(self, service_code, quota_code) if value is None else {"QuotaCode": quota_code, "Value": float(value)}

    ServiceQuotasBackend.get_service_quota = get_service_quota


@switches.before("servicequotas:GetServiceQuota")
def no_applied_value(call):
    """`no-applied-quotas`: Service Quotas has no value of the account's own, and EC2 goes by its own all the same."""
    if switches.value(call, "no-applied-quotas"):
        raise Refusal("NoSuchResourceException", "The request failed because the specified quota does not exist.")


@switches.before("servicequotas:GetServiceQuota")
def closed(call):
    """`closed-quotas`: the caller may ask for defaults alone."""
    if switches.value(call, "closed-quotas"):
        raise Refusal("AccessDeniedException", "No identity-based policy allows the servicequotas:GetServiceQuota action", 403)


@switches.before("servicequotas:GetAWSDefaultServiceQuota")
def default_value(call):
    code = call.params["QuotaCode"]
    # Five is the default of vCPUs, addresses and VPCs.
    most = 5 if call.params["ServiceCode"] == "ec2" else ANSWERED.get((call.params["ServiceCode"], code), 5)
    return {"Quota": {"QuotaCode": code, "Value": float(most)}}


def check(call):
    there, most, code = QUOTAS.get(call.name, (None, 0, ""))
    if there and len(there(call)) >= most:
        raise Refusal(code, f"The maximum number has been reached ({most}).")


def check_instances(call):
    """vCPUs of what is no spot instance and of what is one are counted apart."""
    def vcpus(kind):
        return INSTANCE_TYPES.get(kind, {}).get("VCpuInfo", {}).get("DefaultVCpus", 1)

    spot = (call.params.get("InstanceMarketOptions") or {}).get("MarketType") == "spot"
    living = [i for i in call.ec2.all_instances() if i.state in ("pending", "running") and (i.lifecycle == "spot") == spot]
    wanted = vcpus(call.params.get("InstanceType")) * call.params["MaxCount"]
    if sum(vcpus(i.instance_type) for i in living) + wanted > VCPUS:
        code = "MaxSpotInstanceCountExceeded" if spot else "VcpuLimitExceeded"
        raise Refusal(code, f"You have requested more vCPU capacity than your current vCPU limit of {VCPUS} allows for the instance "
                      "bucket that the specified instance type belongs to.")
