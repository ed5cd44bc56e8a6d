"""Resizes a generated cluster, and compares what Slipway said with what the monitor saw.

A seed fixes the cluster, the workload, the change and the disturbance. Kubernetes adds randomness of its own.
"""

import itertools
from random import Random

from api import Object, holds_within
from cluster import Cluster, Run
from kubelet import MEBIBYTES, RESERVED
from workloads import App

SIZES = ["small", "medium", "large"]
FAULTS = ["unannounced outage", "false success", "wrong refusal", "error"]


def generate_apps(random: Random, pools: dict[str, tuple[int, str]]) -> list[App]:
    nodes = sum(count for count, _ in pools.values())
    room = sum(count * (MEBIBYTES[f"local.{size}"] - RESERVED) for count, size in pools.values()) * random.uniform(0.15, 0.7)
    apps = []
    for number in range(count := random.randint(2, 4)):
        app = App(f"app{number}", random.randint(1, 4), random.choice(["Deployment", "Deployment", "StatefulSet", "Herd"]))
        rule = random.random()
        app.is_apart, app.is_spread = rule < 0.15, 0.15 <= rule < 0.3
        app.beside = "app0" if number and rule > 0.94 else None
        app.replicas = min(app.replicas, nodes) if app.is_apart else app.replicas
        app.mebibytes = int(room / count / app.replicas * random.uniform(0.5, 1.4))
        app.millicores = random.choice([10, 50, 100, 300])
        app.priority = random.choices([None, "high", "placeholder"], [16, 3, 1])[0]
        app.pool = random.choice(list(pools)) if random.random() < 0.25 else None
        app.has_standbys = app.replicas > 1 and random.random() < 0.02
        app.has_budget = app.replicas > 1 and not app.has_standbys and random.random() < 0.25
        app.is_ordered = not app.has_standbys and random.random() < 0.7
        app.start_time = random.choice([0.1, 0.1, 0.8])
        apps.append(app)
    if random.random() < 0.2:
        apps.append(App("task", 1, "Job", mebibytes=200, run_time=3))
    return apps


def generate_change(random: Random, pools: dict[str, tuple[int, str]]) -> list[str]:
    assignments = []
    for name in random.sample(list(pools), random.randint(1, len(pools))):
        count, size = pools[name]
        shrinks = count > 1 and random.random() < 0.3
        if shrinks:
            assignments.append(f"pools.{name}.count={count - 1}")
        if not shrinks or random.random() < 0.5:
            assignments.append(f"pools.{name}.instanceType=local.{random.choice([other for other in SIZES if other != size])}")
        style = random.choices([[], ["strategy=inPlace"], ["maxSurge=0", "maxUnavailable=1"]], [8, 1, 1])[0]
        assignments += [f"pools.{name}.update.{setting}" for setting in style]
    return assignments


def disturbed_roll(cluster: Cluster, random: Random, web: App) -> Run:
    disturbance, moment, lines = random.choice(["nothing", "kill", "kill", "scale", "deploy"]), random.randint(2, 16), itertools.count()

    def disturb(line: str) -> bool:
        if "-node" not in line or next(lines) != moment:
            return False
        cluster.transcript.append(f"disturbance: {disturbance} at {line.strip()}")
        if disturbance == "scale":
            cluster.scale(web, 4)
        if disturbance == "deploy":
            cluster.patch(web, {"spec": {"template": {"metadata": {"annotations": {"release": "2"}}}}})
        return disturbance == "kill"

    return cluster.roll(kill_at=disturb)


def is_refusal_right(cluster: Cluster, refused: list[Object]) -> bool:
    """Overrides the refusal, so that Kubernetes shows what would have happened."""
    run = cluster.roll("--skip-pod-wait")
    passing = {outage["application"]["name"] for outage in refused if outage["cause"] in ("blocked", "no-other-node")}
    return run.code == 77 or bool(passing & cluster.monitor.dips.keys()) or not holds_within(6, lambda: not cluster.monitor.harmed())


def warns_of_a_wait(plan: Object) -> bool:
    is_stuck = any(outage["cause"] in ("no-room", "blocked") for outage in plan.get("outages", []))
    return is_stuck or any("Budget" in text for text in plan["warnings"])


def roll(cluster: Cluster, seed: int) -> list[str]:
    """Returns the outcome, followed by any faults."""
    random = Random(seed)
    counts = random.choice([[2], [2], [3], [1, 1], [2, 1]])
    pools = {name: (count, random.choice(SIZES)) for name, count in zip(["east", "west"], counts, strict=False)}
    cluster.create(**pools)
    if random.random() < 0.3:
        cluster.deploy(App("agent", sum(counts), "DaemonSet", mebibytes=150, priority="high"))
    web = App("web", 2, mebibytes=0, millicores=0)
    cluster.deploy(web, *generate_apps(random, pools))
    cluster.require("set", *generate_change(random, pools))
    # A preemption may have been under way.
    cluster.deploy()
    before, plan = cluster.workers(), cluster.preview()
    outages = plan.get("outages", [])
    if refused := [outage for outage in outages if outage["needsConsent"]]:
        assert cluster.roll().code == 77 and cluster.workers() == before, "the command didn't refuse as its preview said"
        return ["refused"] + ([] if is_refusal_right(cluster, refused) else ["wrong refusal"])
    is_warned = warns_of_a_wait(plan)
    run = disturbed_roll(cluster, random, web)
    if run.code < 0:
        # The rerun has its own preview. It may find a budget used up: Kubernetes holds an interrupted eviction for two real minutes.
        plan = cluster.preview()
        outages += plan.get("outages", [])
        is_warned |= warns_of_a_wait(plan)
        run = cluster.roll()
    found = [("rolled" if run.code == 0 else "stuck") + (" after a warning" if is_warned else " without a warning")]
    if run.code == 0 and cluster.monitor.harmed():
        found.append("false success")
    announced = {outage["application"]["name"] for outage in outages if outage["cause"] != "blocked"}
    if cluster.monitor.dips.keys() - announced:
        found.append("unannounced outage")
    return found
