"""Rolls that each put one safeguard to the test. The first assertion after a roll is about what the monitor saw."""

import re
from collections.abc import Callable

from api import holds_within, is_ready, wait_until
from cluster import Cluster
from workloads import HOST, App

STORIES: dict[str, Callable[[Cluster], None]] = {}


def story(function: Callable[[Cluster], None]) -> Callable[[Cluster], None]:
    STORIES[function.__name__.replace("_", "-")] = function
    return function


def expect_no_harm(cluster: Cluster) -> None:
    assert not cluster.monitor.dips, f"ready pods fell to {cluster.monitor.dips}"
    assert not cluster.monitor.harmed(), f"{cluster.monitor.harmed()} lack pods"


def expect_clean_roll(cluster: Cluster, size: str, during: Callable[[str], None] = lambda _: None) -> None:
    run = cluster.roll(kill_at=during)
    assert not cluster.monitor.dips, f"ready pods fell to {cluster.monitor.dips}"
    assert run.code == 0, f"the roll exited with {run.code}"
    expect_no_harm(cluster)
    assert set(cluster.workers().values()) == {size}


def causes(cluster: Cluster) -> dict[str, str]:
    return {outage["application"]["name"]: outage["cause"] for outage in cluster.preview().get("outages", [])}


def explains_wait(line: str) -> bool:
    return "waits another" in line


@story
def type_too_small(cluster: Cluster) -> None:
    cluster.create(nodes=(2, "large"))
    cluster.deploy(App("big", 1, mebibytes=3072))
    before = cluster.workers()
    cluster.resize("small")
    assert not cluster.require("rolling-update").says("--yes")
    run = cluster.roll()
    expect_no_harm(cluster)
    assert run.code == 77 and run.says("local.small is too small for") and cluster.workers() == before


@story
def count_too_small(cluster: Cluster) -> None:
    cluster.create(nodes=(2, "medium"))
    cluster.deploy(App("pay", 1, mebibytes=3072, priority="high"))
    cluster.deploy(App("blog", 3, mebibytes=1024))
    cluster.require("set", "pools.nodes.count=1")
    run = cluster.slipway("update", "--yes")
    expect_no_harm(cluster)
    assert run.code == 77 and run.says("/blog") and len(cluster.workers()) == 2


@story
def suggested_count(cluster: Cluster) -> None:
    cluster.create(nodes=(2, "medium"))
    cluster.deploy(App("web", 5, mebibytes=700))
    cluster.resize("small")
    run = cluster.roll()
    expect_no_harm(cluster)
    assert run.code == 77 and run.says("slipway set cluster rig pools.nodes.count=3") and run.says("47% -> 105%")
    cluster.require("set", "pools.nodes.count=3")
    expect_clean_roll(cluster, "small")


def break_first_replacement(cluster: Cluster, replicas: int) -> App:
    """Kills a roll while it waits for a pod that can't start."""
    cluster.create(nodes=(replicas, "small"))
    app = App("db", replicas, "StatefulSet", is_apart=True, is_ordered=False)
    cluster.deploy(app)
    app.can_start = False
    cluster.resize("medium")
    cluster.roll(kill_at=explains_wait)
    return app


@story
def rerun_keeps_the_machine(cluster: Cluster) -> None:
    app = break_first_replacement(cluster, 1)
    warnings = cluster.preview()["warnings"]
    run = cluster.roll()
    assert run.code == 77, f"the rerun exited with {run.code} while {cluster.monitor.harmed()} lacked pods"
    assert "small" in cluster.workers().values() and run.says('configmap "app" not found')
    assert any("0 of 1 pods" in warning for warning in warnings)
    report = cluster.slipway("validate")
    assert report.code == 2 and report.says("0 of 1 pods") and cluster.slipway("status").says("0 of 1 pods")
    cluster.scale(app, 0)
    assert cluster.roll().code == 0
    cluster.require("validate")


@story
def rerun_keeps_the_quorum(cluster: Cluster) -> None:
    break_first_replacement(cluster, 3)
    run = cluster.roll(kill_at=explains_wait)
    assert not cluster.monitor.dips, f"ready pods fell to {cluster.monitor.dips}"
    assert run.code != 0 and run.says("2 of 3 pods")
    cluster.resize("small")
    run = cluster.roll()
    assert run.code == 0 and list(cluster.workers().values()) == ["small"] * 3 and not cluster.monitor.dips
    assert run.says("the former size is back, but 2 of 3 pods")


@story
def rerun_waits_for_the_operator(cluster: Cluster) -> None:
    cluster.create(nodes=(2, "small"))
    cluster.deploy(App("herd", 2, "Herd", is_apart=True))
    cluster.operator.is_paused = True
    cluster.resize("medium")
    for _ in range(2):
        cluster.roll(kill_at=explains_wait)
    cluster.operator.is_paused = False
    expect_clean_roll(cluster, "medium")


@story
def members_in_two_pools(cluster: Cluster) -> None:
    cluster.create(east=(2, "small"), west=(1, "small"))
    cluster.deploy(App("db", 3, "StatefulSet", is_apart=True, start_time=1))
    cluster.resize("medium", "east", "west")
    expect_clean_roll(cluster, "medium")


@story
def member_behind_an_unready_one(cluster: Cluster) -> None:
    cluster.create(nodes=(3, "small"))
    app = App("db", 3, "StatefulSet", is_apart=True)
    cluster.deploy(app)
    cluster.make_unready(app, "db-0")
    cluster.resize("medium")
    named = causes(cluster)
    run = cluster.roll(kill_at=explains_wait)
    expect_no_harm(cluster)
    assert run.code != 0 and named == {"db": "blocked"}


@story
def strict_spread(cluster: Cluster) -> None:
    cluster.create(nodes=(2, "small"))
    cluster.deploy(App("web", 4, is_spread=True))
    cluster.resize("medium")
    assert causes(cluster) == {}
    expect_clean_roll(cluster, "medium")


@story
def scheduler_misses_a_deletion(cluster: Cluster) -> None:
    """The scheduler's race can't be forced, so a second empty node stands in for the one that it still counts."""
    def count_a_gone_node(line: str) -> None:
        if re.search("start +drain-node node/rig-nodes-a-1", line):
            node = {"metadata": {"name": "gone", "labels": {HOST: "gone"}}, "spec": {"unschedulable": True}}
            cluster.api.send("POST", "/api/v1/nodes", node)
        if "replaced the pending pod" in line:
            cluster.api.send("DELETE", "/api/v1/nodes/gone")

    cluster.create(nodes=(2, "small"))
    cluster.deploy(App("web", 4, is_spread=True))
    cluster.resize("medium")
    expect_clean_roll(cluster, "medium", count_a_gone_node)
    assert "replaced the pending pod" in cluster.transcript[-1]


@story
def standby(cluster: Cluster) -> None:
    cluster.create(nodes=(2, "small"))
    app = App("vault", 2, "StatefulSet", is_apart=True, is_ordered=False, has_standbys=True)
    cluster.deploy(app)
    cluster.resize("medium")
    named = causes(cluster)
    run = cluster.roll(kill_at=explains_wait)
    expect_no_harm(cluster)
    assert run.code != 0 and named == {"vault": "blocked"}, f"the roll exited with {run.code} after a preview of {named}"
    cluster.patch(app, {"metadata": {"annotations": {"slipway.dev/allow-downtime": "true"}}})
    assert "blocked" not in causes(cluster).values() and cluster.roll().code == 0


@story
def crashing_replacement(cluster: Cluster) -> None:
    cluster.create(nodes=(2, "small"))
    app = App("web", 2, is_apart=True, min_ready=6)
    cluster.deploy(app)
    good = {pod["metadata"]["uid"] for pod in cluster.pods()}
    path = f"/apis/apps/v1/namespaces/{cluster.namespace}/deployments/web"
    wait_until("the pods are available", lambda: cluster.api.send("GET", path)["status"].get("availableReplicas") == 2)
    app.run_time = 3
    cluster.resize("medium")
    run = cluster.roll()
    assert good & {pod["metadata"]["uid"] for pod in cluster.pods()}, f"only crashing pods are left after exit code {run.code}"
    assert run.code == 77 and not cluster.monitor.dips


@story
def unrelated_failure(cluster: Cluster) -> None:
    cluster.create(nodes=(1, "small"), other=(1, "small"))
    app = App("db", 1, "StatefulSet", pool="other")
    cluster.deploy(app, App("web", 2, pool="nodes"))
    cluster.resize("medium")
    run = cluster.roll(kill_at=lambda line: "create-machine" in line and app.unready.add("db-0"))
    assert run.code == 0 and run.says("/db"), f"the roll exited with {run.code}"


@story
def passing_job(cluster: Cluster) -> None:
    cluster.create(nodes=(1, "small"))
    cluster.resize("medium")
    cluster.deploy(App("report", 1, "Job", run_time=8, pod_spec={"volumes": [{"name": "scratch", "emptyDir": {}}]}))
    expect_clean_roll(cluster, "medium")
    path = f"/apis/batch/v1/namespaces/{cluster.namespace}/jobs/report"
    assert holds_within(60, lambda: cluster.api.send("GET", path)["status"].get("succeeded"))
    assert not cluster.api.send("GET", path)["status"].get("failed")


@story
def operator_scales_down(cluster: Cluster) -> None:
    cluster.create(nodes=(2, "small"))
    app = App("herd", 4, "Herd", start_time=1)
    cluster.deploy(app)
    cluster.resize("medium")
    expect_clean_roll(cluster, "medium", lambda line: cluster.scale(app, 3) if re.search("start +drain-node", line) else None)


@story
def pod_tolerates_cordons(cluster: Cluster) -> None:
    cluster.create(nodes=(2, "small"))
    cluster.deploy(App("busy", 1, mebibytes=1200, millicores=1200))
    cluster.deploy(App("friend", 2, beside="busy"))
    cluster.deploy(App("tolerant", 1, pod_spec={"tolerations": [{"operator": "Exists", "effect": "NoSchedule"}]}))
    cluster.require("set", "pools.nodes.count=1")
    cluster.require("update", "--yes")
    assert not cluster.monitor.harmed() and list(cluster.monitor.dips) == ["tolerant"] and len(cluster.kubelets.containers) == 5


@story
def pod_fits_only_during_the_surge(cluster: Cluster) -> None:
    cluster.create(nodes=(2, "small"))
    cluster.deploy(App("web", 3, is_apart=True))
    cluster.resize("medium")
    expect_clean_roll(cluster, "medium")


@story
def compressed_lists(cluster: Cluster) -> None:
    """The API server compresses responses above 128 KiB."""
    cluster.create(nodes=(1, "small"))
    container = {"name": "main", "image": "none.invalid/none", "env": [{"name": "PADDING", "value": "x" * 100_000}]}
    cluster.deploy(App("web", 2, pod_spec={"containers": [container]}))
    cluster.resize("medium")
    expect_clean_roll(cluster, "medium")


@story
def volume_appears_among_many(cluster: Cluster) -> None:
    """Beyond one page of volumes, a drain learns of a new one from a watch."""
    def add_volume(name: str, node: str) -> None:
        on_node = {"matchExpressions": [{"key": HOST, "operator": "In", "values": [node]}]}
        cluster.api.send("POST", "/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": {
            "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": "/data"},
            "claimRef": {"namespace": "shop", "name": name}, "nodeAffinity": {"required": {"nodeSelectorTerms": [on_node]}}}})

    cluster.create(nodes=(2, "small"))
    for number in range(501):
        add_volume(f"other-{number}", "elsewhere")
    last = max(cluster.workers())
    cluster.resize("medium")
    run = cluster.roll("-o", "json", kill_at=lambda line: "step-started" in line and add_volume("orders", last))
    assert run.code == 77 and run.says("shop/orders") and cluster.workers()[last] == "small"


@story
def daemon_too_large(cluster: Cluster) -> None:
    cluster.create(nodes=(2, "medium"))
    cluster.deploy(App("agent", 2, "DaemonSet", mebibytes=2048), App("spare", 2, mebibytes=500, priority="placeholder"))
    cluster.resize("small")
    assert causes(cluster) == {"agent": "no-room", "spare": "preempted"}
    assert cluster.roll().code == 77 and list(cluster.workers().values()) == ["medium"] * 2


@story
def rerun_waits_for_the_daemon(cluster: Cluster) -> None:
    cluster.create(nodes=(2, "small"))
    app = App("agent", 2, "DaemonSet")
    cluster.deploy(app)
    before = cluster.workers()
    app.can_start = False
    cluster.resize("medium")
    # The first run gives up and uncordons, so the second is free to choose the other machine.
    assert cluster.roll().code == 77
    run = cluster.roll(kill_at=explains_wait)
    assert before.keys() <= cluster.workers().keys() and run.says("DaemonSet pod isn't ready")


@story
def placeholder_without_room(cluster: Cluster) -> None:
    cluster.create(nodes=(1, "medium"))
    cluster.deploy(App("spare", 2, "StatefulSet", mebibytes=1800, priority="placeholder"))
    cluster.resize("small")
    expect_clean_roll(cluster, "small")


@story
def pod_crashes_on_a_later_node(cluster: Cluster) -> None:
    """As when a resize is taken back: the only good pod is on the machine that goes first, and the other crashes because of its own."""
    cluster.create(nodes=(2, "small"))
    cluster.deploy(App("web", 2, is_apart=True))
    crashing = max(cluster.pods(), key=lambda pod: pod["spec"]["nodeName"])
    cluster.kubelets.containers[crashing["metadata"]["uid"]].run_time = 0
    wait_until("the pod crashes", lambda: not all(map(is_ready, cluster.pods())))
    cluster.monitor.begin(cluster.apps.values())
    cluster.resize("medium")
    expect_clean_roll(cluster, "medium")
    assert all(map(is_ready, cluster.pods()))


@story
def pods_name_their_node(cluster: Cluster) -> None:
    """Every replacement returns to the drained node."""
    cluster.create(nodes=(2, "small"))
    cluster.deploy(App("web", 2, pod_spec={"nodeName": min(cluster.workers())}))
    cluster.resize("medium")
    run = cluster.roll()
    expect_no_harm(cluster)
    assert run.code == 77 and run.says("nodeName") and list(cluster.workers().values()) == ["small"] * 2
    cluster.require("set", "pools.nodes.update.strategy=inPlace")
    assert causes(cluster) == {"web": "no-other-node"}
    assert cluster.roll().code == 0 and not cluster.monitor.harmed() and list(cluster.workers().values()) == ["medium"] * 2
