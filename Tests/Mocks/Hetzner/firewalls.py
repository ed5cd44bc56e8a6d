"""Firewalls, which apply to servers directly or through a label selector."""

import re

from checks import Object, cidr, require, selector, valid
from project import DERIVED, Project, operation

RULE = {
    "direction!": {"in", "out"}, "protocol!": {"tcp", "udp", "icmp", "esp", "gre"}, "port": str, "description": str, "source_ips": [str],
    "destination_ips": [str],
}
TARGET = {"type!": {"server", "label_selector"}, "server": {"id!": int}, "label_selector": {"selector!": str}}


def reference(server: Object) -> Object:
    return {"type": "server", "server": {"id": server["id"]}}


def covers(target: Object, server: Object) -> bool:
    if target["type"] == "server":
        return target["server"]["id"] == server["id"]
    return selector(target["label_selector"]["selector"])(server["labels"])


def guarding(project: Project, server: Object) -> list[Object]:
    return [firewall for firewall in project.each("firewalls") if any(covers(target, server) for target in firewall["applied_to"])]


def derived(project: Project, firewall: Object) -> Object:
    def shown(target: Object) -> Object:
        if target["type"] == "server":
            return target
        return target | {"applied_to_resources": [reference(server) for server in project.each("servers") if covers(target, server)]}

    return {"applied_to": [shown(target) for target in firewall["applied_to"]]}


DERIVED["firewalls"] = derived


def checked_rules(rules: list[Object]) -> list[Object]:
    require(len(rules) <= 50, "resource_limit_exceeded", "a firewall has at most 50 rules")
    found = []
    for rule in rules:
        own, other = ("source_ips", "destination_ips") if rule["direction"] == "in" else ("destination_ips", "source_ips")
        valid(0 < len(rule.get(own) or []) <= 100 and not rule.get(other), "rules", f"needs 1 to 100 {own} and no {other}")
        valid(len(rule.get("description") or "") <= 255, "rules", "the description is too long")
        port = rule.get("port")
        if rule["protocol"] not in ("tcp", "udp"):
            valid(port is None, "rules", "only tcp and udp have a port")
        elif port != "any":
            bounds = [int(part) for part in port.split("-")] if re.fullmatch(r"[0-9]+(-[0-9]+)?", port or "") else [0]
            valid(1 <= bounds[0] <= bounds[-1] <= 65535, "rules", "tcp and udp need a port or a range of ports")
        blocks = [str(cidr(text, "rules")) for text in rule[own]]
        found.append({"description": None, "port": None} | rule | {own: blocks, other: []})
    effective = sum(len(rule["source_ips"] + rule["destination_ips"]) for rule in found)
    require(effective <= 500, "resource_limit_exceeded", "a firewall has at most 500 effective rules")
    return found


def checked_target(project: Project, target: Object) -> Object:
    kind = target["type"]
    valid(target.get(kind), kind, "is required")
    if kind == "server":
        require(target[kind]["id"] in project.all["servers"], "firewall_resource_not_found", "the server was not found")
    else:
        selector(target[kind]["selector"])
    return {"type": kind, kind: target[kind]}


@operation("POST /firewalls", {"name!": str, "labels": dict, "rules": [RULE], "apply_to": [TARGET]})
def create(project: Project, _: None, body: Object) -> Object:
    targets = [checked_target(project, target) for target in body.get("apply_to") or []]
    firewall = project.add("firewalls", body, rules=checked_rules(body.get("rules") or []), applied_to=targets)
    commands = ["set_firewall_rules"] + ["apply_firewall"] * len(targets)
    return {"firewall": project.show("firewalls", firewall), "actions": [project.act(name, {"firewall": firewall}) for name in commands]}


@operation("DELETE /firewalls/{id}")
def delete(project: Project, firewall: Object, _: Object) -> None:
    require(not firewall["applied_to"], "resource_in_use", f"firewall with ID {firewall['id']} is still in use")
    project.remove("firewalls", firewall)


@operation("POST /firewalls/{id}/actions/set_rules", {"rules!": [RULE]})
def set_rules(project: Project, firewall: Object, body: Object) -> Object:
    project.require_idle(firewall, "conflict")
    rules = checked_rules(body["rules"])
    return {"actions": [project.act("set_firewall_rules", {"firewall": firewall}, lambda: firewall.update(rules=rules))]}


@operation("POST /firewalls/{id}/actions/apply_to_resources", {"apply_to!": [TARGET]})
def apply(project: Project, firewall: Object, body: Object) -> Object:
    project.require_idle(firewall, "conflict")
    targets = [checked_target(project, target) for target in body["apply_to"]]
    require(not any(target in firewall["applied_to"] for target in targets), "firewall_already_applied", "firewall is already applied")
    return {"actions": [project.act("apply_firewall", {"firewall": firewall}, lambda: firewall["applied_to"].extend(targets))]}


@operation("POST /firewalls/{id}/actions/remove_from_resources", {"remove_from!": [TARGET]})
def remove(project: Project, firewall: Object, body: Object) -> Object:
    project.require_idle(firewall, "conflict")
    targets = [checked_target(project, target) for target in body["remove_from"]]
    require(all(target in firewall["applied_to"] for target in targets), "firewall_resource_not_found", "firewall is not applied")

    def succeed() -> None:
        firewall["applied_to"] = [target for target in firewall["applied_to"] if target not in targets]

    return {"actions": [project.act("remove_firewall", {"firewall": firewall}, succeed)]}
