"""What AWS says of targets that were deregistered: they drain for as long as their group's attribute has it, and are listed."""

import time

from moto.elbv2.models import ELBv2Backend, FakeHealthStatus, FakeTargetGroup


def enforce(scale):
    """Patches moto's classes. `scale`: how much faster than told it goes."""
    told_leave, told_health, told_list = FakeTargetGroup.deregister, FakeTargetGroup.health_for, ELBv2Backend.describe_target_health

    def deregister(self, targets):
        leaving = [self.targets[target["Id"]] for target in targets if target["Id"] in self.targets]
        told_leave(self, targets)
        until = time.monotonic() + float(self.attributes["deregistration_delay.timeout_seconds"]) / scale
        draining(self).update({target["Id"]: (target, until) for target in leaving})

    def health_for(self, target, ec2_backend):
        answer = told_health(self, target, ec2_backend)
        if target["Id"] not in draining(self):
            return answer
        return FakeHealthStatus(answer.instance_id, answer.port, answer.health_check_port, "draining", "Target.DeregistrationInProgress",
                                "Target deregistration is in progress")

    def describe_target_health(self, target_group_arn, targets):
        group = self.target_groups.get(target_group_arn)
        if group is not None and not targets:
            targets = [*group.targets.values(), *(target for target, _ in draining(group).values())]
        return told_list(self, target_group_arn, targets)

    FakeTargetGroup.deregister = deregister
    FakeTargetGroup.health_for = health_for
    ELBv2Backend.describe_target_health = describe_target_health


def draining(group):
    """Targets that still drain, and until when, by id."""
    known = group.__dict__.setdefault("world_draining", {})
    for identity, (_, until) in list(known.items()):
        if until <= time.monotonic() or identity in group.targets:
            del known[identity]
    return known
