"""Loses a machine or a zone of a generated cluster, and compares Slipway's rehearsal with what Kubernetes then does."""

import json
import time
from collections import Counter
from random import Random

from api import Object, holds_within, wait_until
from cluster import Cluster
from kubelet import MEBIBYTES, RESERVED
from monitor import count_ready
from webhook import Webhook
from workloads import App

WRONG = "wrong survival"
UNKNOWN = "said unknown"
ZONES = ["local-a", "local-b", "local-c"]
TOLERATION = {"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 0}


def generate_apps(random: Random, nodes: int) -> list[App]:
    room = nodes * (MEBIBYTES["local.small"] - RESERVED) * random.uniform(0.4, 0.95)
    apps = []
    for number in range(count := random.randint(2, 4)):
        kind = random.choice(["Deployment", "Deployment", "Deployment", "StatefulSet", "Herd"])
        app = App(f"app{number}", random.choice([1, 2, 2, 3, 3, 3, 4]), kind, pod_spec={"tolerations": [TOLERATION]}, is_ordered=False)
        rule = random.random()
        app.is_apart, app.is_spread = rule < 0.15 and app.replicas <= nodes, 0.15 <= rule < 0.3
        app.mebibytes = min(1400, int(room / count / app.replicas * random.uniform(0.6, 1.3)))
        app.priority = random.choices([None, "high", "placeholder"], [14, 5, 1])[0]
        if app.replicas > 1 and app.priority != "placeholder" and random.random() < 0.35:
            app.budget = {"minAvailable": random.choice([app.replicas - 1, app.replicas - 1, app.replicas])}
        apps.append(app)
    # Pods that are created later can't preempt these.
    return sorted(apps, key=lambda app: app.priority != "high")


def is_down(app: App, before: int, lowest: int, final: int) -> bool:
    if app.priority == "placeholder" or not before:
        return False
    minimum, majority = app.budget.get("minAvailable", 0), app.replicas // 2 + 1
    has_quorum = app.kind == "StatefulSet" and app.replicas > 2 and before >= majority
    return lowest < (majority if has_quorum else 1) or final < min(minimum, before)


def settle(cluster: Cluster) -> None:
    """Waits until no pod has changed for longer than the scheduler's back-off and a pod's start together."""
    def versions() -> list[str]:
        return [pod["metadata"]["resourceVersion"] for pod in cluster.pods()]

    deadline, last = time.monotonic() + 60, None
    while last != (last := versions()):
        assert time.monotonic() < deadline, "the pods keep changing"
        holds_within(2.5, lambda seen=last: versions() != seen)


def lose(cluster: Cluster, seed: int) -> list[str]:
    """Returns what Slipway said and what happened, followed by any fault."""
    random = Random(seed)
    count = random.randint(3, 6)
    cluster.create(zones=ZONES, nodes=(count, "small"))
    apps = generate_apps(random, count)
    for app in apps:
        cluster.deploy(app)
    webhook = None
    if random.random() < 0.25:
        server = App("hook", random.choice([1, 2]), pod_spec={"tolerations": [TOLERATION]}, allows_downtime=True)
        cluster.deploy(server)
        webhook = Webhook(cluster, server, covers_itself=random.random() < 0.5)
    try:
        settle(cluster)
        # The control plane is in the first zone.
        target = random.choice(ZONES[1:] if random.random() < 0.35 else sorted(cluster.workers()))
        run = cluster.slipway("rehearse", "--lose", target, "-o", "json")
        forecast: Object = json.JSONDecoder().raw_decode(run.text[run.text.index("{"):])[0]
        assert (run.code == 0) == (forecast["verdict"] == "survives"), "the exit code contradicts the verdict"
        happened = "an outage" if watch_loss(cluster, set(forecast["scenarios"][0]["machines"]), apps, webhook) else "none"
    finally:
        if webhook:
            webhook.remove()
    found = [f"said {forecast['verdict']} and had {happened}"]
    return found + [UNKNOWN] * (forecast["verdict"] == "unknown") + [WRONG] * (run.code == 0 and happened != "none")


def watch_loss(cluster: Cluster, machines: set[str], apps: list[App], webhook: Webhook | None) -> bool:
    """Returns whether there was an outage."""
    def is_evicted() -> bool:
        return all("deletionTimestamp" in pod["metadata"] for pod in cluster.pods() if pod["spec"].get("nodeName") in machines)

    cluster.monitor.begin(apps)
    before: Counter[str] = count_ready(cluster.pods())
    with cluster.lock:
        cluster.kubelets.lost = machines
    wait_until("the lost pods are evicted", is_evicted)
    settle(cluster)
    final, lowest = count_ready(cluster.pods()), cluster.monitor.lowest
    cluster.transcript.append(f"ready before: {dict(before)}, at least: {lowest}, at the end: {dict(final)}")
    if webhook and before[webhook.app.name] and not final[webhook.app.name] and webhook.refusals:
        return True
    return any(is_down(app, before[app.name], lowest.get(app.name, before[app.name]), final[app.name]) for app in apps)
