"""Client tokens of RunInstances. EC2 knows one for a day after what it made has ended, and whoever asks under it again gets the same
instance, or a refusal.

https://docs.aws.amazon.com/ec2/latest/devguide/ec2-api-idempotency.html, boto3 4406 (after a termination), ubicloud 5898 (a request
that was refused for want of capacity counts, too)"""

import copy

from moto.ec2.models import EC2Backend

from . import quotas, switches
from .call import Refusal

# AWS never has any of these to spare.
SCARCE = {"p5.48xlarge"}


def book(backend):
    """By token, what was asked for under it, and the reservation that was made."""
    return backend.__dict__.setdefault("limits_launches", {})


def is_sold_out(call):
    """The switch `sold-out` lists what AWS has none of now, with blanks between: TYPE for all zones, TYPE@ZONE, or `spot` for every type of
    spot instance."""
    kind = call.params.get("InstanceType")
    listed = switches.value(call, "sold-out").split()
    if kind in SCARCE or kind in listed or ("spot" in listed and call.params.get("InstanceMarketOptions")):
        return True
    subnets = {card.get("SubnetId") for card in call.params.get("NetworkInterfaces") or []} | {call.params.get("SubnetId")}
    return any(f"{kind}@{zone}" in listed for zone, there in call.ec2.subnets.items() if subnets & set(there))


def check(call):
    if call.service != "ec2" or call.operation != "RunInstances":
        return
    wanted = copy.deepcopy(call.params)
    token = wanted.pop("ClientToken", None)
    known = book(call.ec2).get(token)
    if token and known is None:
        known = book(call.ec2)[token] = {"wanted": wanted, "made": None}
    if known and known["wanted"] != wanted:
        raise Refusal("IdempotentParameterMismatch",
                      "Arguments on this idempotent request are inconsistent with arguments used in previous request(s).")
    if known and known["made"]:
        if all(instance.state == "terminated" for instance in known["made"].instances):
            raise Refusal("IdempotentInstanceTerminated", "The client token you have provided is associated with a terminated instance. "
                          "Please use a different client token.")
        return
    if is_sold_out(call):
        raise Refusal("InsufficientInstanceCapacity", f"We currently do not have sufficient {call.params['InstanceType']} capacity in the "
                      "Availability Zone you requested.", 500)
    quotas.check_instances(call)


def remember():
    """Has moto answer a request that it has carried out with what it made. Once."""
    told = EC2Backend.run_instances

    def run_instances(self, image_id, count, user_data, security_group_names, **more):
        known = book(self).get(more.get("client_token"))
        if known and known["made"]:
            # moto gives it its profile anew, and wants it to have none.
            for instance in known["made"].instances:
                self.iam_instance_profile_associations.pop(instance.id, None)
            return known["made"]
        made = told(self, image_id, count, user_data, security_group_names, **more)
        if known:
            known["made"] = made
        return made

    EC2Backend.run_instances = run_instances
