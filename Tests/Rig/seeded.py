"""Resizes a generated cluster, and compares what Slipway said with what the monitor saw.

A seed fixes the cluster, the workload, the change and the disturbance. Kubernetes adds randomness of its own.
"""

from random import Random

from api import Object, holds_within
from cluster import Cluster
from kubelet import MEBIBYTES, RESERVED
from teams import Team
from workloads import App

SIZES = ["small", "medium", "large"]
FAULTS = [
    "unannounced outage", "broken promise", "false success", "wrong refusal", "stopped by a healthy deploy", "promised a second pod",
    "silent about a CronJob", "rollout left behind", "error"]
# This fits on any node but a small one.
NIGHTLY_MEBIBYTES = 2500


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


def generate_services(random: Random) -> list[App]:
    """Returns small applications that depend on others, on a quota or on a lock."""
    def small(name: str, replicas: int, kind: str = "Deployment", **fields: object) -> App:
        return App(name, replicas, kind, mebibytes=0, millicores=0, **fields)

    apps = []
    if random.random() < 0.5:
        apps.append(small("db", 1, "StatefulSet", start_time=random.choice([0.3, 1])))
        apps.append(small("api", random.choice([1, 1, 2]), depends_on="db", start_time=random.choice([0.3, 2])))
    if random.random() < 0.5:
        apps.append(small("blog", 1, start_time=1.5, quota=random.choice([None, None, 1, 2])))
    if random.random() < 0.1:
        apps.append(small("leader", 1, has_standbys=True))
    if random.random() < 0.3:
        apps.append(App("nightly", 0, "CronJob", mebibytes=NIGHTLY_MEBIBYTES))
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
        style += ["soak=30s"] * (random.random() < 0.3)
        assignments += [f"pools.{name}.update.{setting}" for setting in style]
    return assignments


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
    cluster.deploy(App("web", random.choice([2, 4]), mebibytes=0, millicores=0, start_time=1), *generate_apps(random, pools))
    cluster.deploy(*generate_services(random))
    cluster.require("set", *generate_change(random, pools))
    # A preemption may have been under way.
    cluster.deploy()
    before, preview = cluster.workers(), cluster.preview()
    if refused := [outage for outage in preview.get("outages", []) if outage["needsConsent"]]:
        assert cluster.roll().code == 77 and cluster.workers() == before, "the command didn't refuse as its preview said"
        return ["refused"] + ([] if is_refusal_right(cluster, refused) else ["wrong refusal"])
    team = Team(cluster, random)
    runs = [team.roll()]
    if runs[0].code < 0:
        # The rerun has its own plan. It may find a budget used up: Kubernetes holds an interrupted eviction for two real minutes.
        runs.append(team.roll())
    plans = [run.plan for run in runs]
    last = runs[-1]
    is_warned = any(map(warns_of_a_wait, plans))
    if last.code == 0:
        outcome = "rolled" + (" after a warning" if is_warned else " without a warning")
    elif team.broken:
        outcome = "stuck after a broken deploy"
    else:
        outcome = "stuck" + (" after a warning" if is_warned else " without a warning")
    faults = broken_promises(cluster, team, plans)
    if last.code == 0 and team.harmed():
        faults.append("false success")
    if last.code != 0 and not is_warned and team.is_blamed(last):
        faults.append("stopped by a healthy deploy")
    if last.code == 0 and strands_the_cron_job(cluster, before) != any("/nightly" in text for text in preview["warnings"]):
        faults.append("silent about a CronJob")
    # A refused rerun changes nothing, so it leaves the killed run's rollout too.
    if last.says("run-started") and has_unfinished_move(cluster, team):
        faults.append("rollout left behind")
    return [outcome, *faults]


def broken_promises(cluster: Cluster, team: Team, plans: list[Object]) -> list[str]:
    announced = {outage["application"]["name"] for plan in plans for outage in plan.get("outages", []) if outage["cause"] != "blocked"}
    promised = {app["name"] for plan in plans for app in plan.get("startsFirst", [])}
    # A rerun's plan stands for itself, but an owner's healthy deploy is no reason to announce downtime.
    excused = announced - team.spared_by_a_healthy_deploy(plans)
    down = team.dips() - excused
    faults = ["broken promise"] * bool(down & promised) + ["unannounced outage"] * bool(down - promised)
    if any(cluster.apps[name].quota == 1 for name in promised):
        faults.append("promised a second pod")
    return faults


def strands_the_cron_job(cluster: Cluster, before: dict[str, str]) -> bool:
    return "nightly" in cluster.apps and set(before.values()) != {"small"} and set(cluster.workers().values()) == {"small"}


def has_unfinished_move(cluster: Cluster, team: Team) -> bool:
    """Returns whether a Deployment still tries to replace a pod for Slipway."""
    uids = {pod["metadata"]["uid"] for pod in cluster.pods() if "deletionTimestamp" not in pod["metadata"]}
    deployments = [cluster.read(app) for app in cluster.apps.values() if app.kind == "Deployment" and app is not team.deployed]
    return any(item["spec"]["template"]["metadata"].get("annotations", {}).get("slipway.dev/replaced-pod") in uids for item in deployments)
