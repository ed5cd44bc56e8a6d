"""Stories about applications with one pod, and about soaking."""

import json
import signal
from pathlib import Path

from api import Object, is_ready, wait_until
from cluster import Cluster
from stories import causes, expect_clean_roll, expect_no_harm, explains_wait, story
from workloads import App, collection


def with_single_pod(cluster: Cluster, nodes: int = 1, **fields: object) -> App:
    cluster.create(nodes=(nodes, "small"))
    app = App("blog", 1, **fields)
    cluster.deploy(app)
    return app


def deployment(cluster: Cluster) -> Object:
    return cluster.api.send("GET", f"{collection('Deployment', cluster.namespace)}/blog")


def uids(cluster: Cluster) -> set[str]:
    return {pod["metadata"]["uid"] for pod in cluster.pods()}


def is_cordoned(cluster: Cluster) -> bool:
    return any(node["spec"].get("unschedulable") for node in cluster.api.items("/api/v1/nodes"))


@story
def single_replica(cluster: Cluster) -> None:
    with_single_pod(cluster, start_time=2, budget={"minAvailable": 1})
    cluster.resize("medium")
    plan = cluster.preview()
    assert [app["name"] for app in plan["startsFirst"]] == ["blog"] and "outages" not in plan and not plan["warnings"]
    assert cluster.roll(kill_at=lambda line: "replacement starts first" in line).code < 0
    expect_clean_roll(cluster, "medium")
    assert len(cluster.kubelets.containers) == 2, "the rerun began another rollout"
    cluster.require("update", "--detailed-exit-code")


@story
def single_replica_cannot_start(cluster: Cluster) -> None:
    app = with_single_pod(cluster, mebibytes=1500)
    # The annotation that this leaves is the one to restore.
    cluster.require("rolling-update", "--pool", "nodes", "--force", "--yes")
    spec, before = deployment(cluster)["spec"], uids(cluster)
    app.can_start = False
    cluster.resize("medium")
    cluster.roll(kill_at=explains_wait)
    for _ in range(2):
        run = cluster.roll("--drain-timeout", "10s")
        expect_no_harm(cluster)
        assert run.code == 77 and run.says('configmap "app" not found') and not is_cordoned(cluster)
        assert deployment(cluster)["spec"] == spec
    wait_until("the new pod is gone", lambda: uids(cluster) == before)
    app.can_start = True
    expect_clean_roll(cluster, "medium")


@story
def single_replica_in_every_command(cluster: Cluster) -> None:
    cluster.create(east=(1, "small"), west=(1, "small"))
    cluster.deploy(App("blog", 1, mebibytes=600, start_time=1), App("shop", 1, mebibytes=600, start_time=1))
    in_place = [f"pools.{pool}.{field}" for pool in ("east", "west") for field in ("update.strategy=inPlace", "instanceType=local.medium")]
    for assignments, verb in [
        (in_place, "reconcile"),
        (["pools.east.taints=[{key: closed, effect: NoExecute}]"], "update"),
        (["pools.east.taints=[]"], "update"),
        (["pools.west.count=0"], "update"),
    ]:
        cluster.require("set", *assignments)
        cluster.require(verb, "--yes")
        expect_no_harm(cluster)


@story
def single_pods_without_a_second_copy(cluster: Cluster) -> None:
    cluster.create(nodes=(1, "small"))
    zone = {"topologyKey": "topology.kubernetes.io/zone", "labelSelector": {"matchLabels": {"app": "alone"}}}
    apart = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [zone]}}
    changes: dict[str, Object] = {
        "recreate": {"spec": {"strategy": {"type": "Recreate", "rollingUpdate": None}}}, "paused": {"spec": {"paused": True}},
        # The garbage collector doesn't know this kind, and so can't find that the owner is missing.
        "owned": {"metadata": {"ownerReferences": [{"apiVersion": "other.example/v1", "kind": "Shop", "name": "a", "uid": "a"}]}},
        "exempt": {"metadata": {"annotations": {"slipway.dev/allow-downtime": "true"}}}}
    cluster.deploy(
        *(App(name, 1) for name in changes), App("db", 1, "StatefulSet"), App("alone", 1, pod_spec={"affinity": apart}),
        App("files", 1, pod_spec={"volumes": [{"name": "data", "hostPath": {"path": "/data"}}]}))
    for name, change in changes.items():
        cluster.patch(cluster.apps[name], change)
    cluster.resize("medium")
    assert len({outage["explanation"] for outage in cluster.preview()["outages"]}) == len(cluster.apps)
    assert cluster.roll().code == 0
    assert all(cluster.monitor.peaks[name] == 1 for name in cluster.apps), f"the most pods were {cluster.monitor.peaks}"


@story
def single_replica_without_room(cluster: Cluster) -> None:
    with_single_pod(cluster, nodes=2, mebibytes=1200)
    cluster.deploy(App("shop", 1, mebibytes=1200))
    cluster.require("set", "pools.nodes.update.strategy=inPlace", "pools.nodes.instanceType=local.medium")
    named = causes(cluster)
    assert cluster.roll().code == 0 and cluster.monitor.dips.keys() == named.keys() and len(named) == 1


@story
def budget_forbids_the_rollout(cluster: Cluster) -> None:
    with_single_pod(cluster, budget={"maxUnavailable": 0})
    cluster.resize("medium")
    run = cluster.roll("--drain-timeout", "10s")
    assert run.says("holds up the drain")
    assert run.code == 77 and run.says("blocked by PodDisruptionBudget") and len(cluster.kubelets.containers) == 1


@story
def webhook_for_deployments_is_down(cluster: Cluster) -> None:
    with_single_pod(cluster)
    path = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
    cluster.api.send("POST", path, {"metadata": {"name": "down"}, "webhooks": [{
        "name": "down.slipway.invalid", "clientConfig": {"url": "https://127.0.0.1:9"}, "sideEffects": "None",
        "admissionReviewVersions": ["v1"], "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": cluster.namespace}},
        "rules": [{"apiGroups": ["apps"], "apiVersions": ["v1"], "resources": ["deployments"], "operations": ["UPDATE"]}]}]})
    cluster.resize("medium")
    run = cluster.roll()
    expect_no_harm(cluster)
    assert run.code == 77 and run.says("starting a new pod first") and run.says("down.slipway.invalid")


@story
def start_first_is_off(cluster: Cluster) -> None:
    with_single_pod(cluster)
    spec = deployment(cluster)["spec"]
    cluster.resize("medium")
    cluster.require("plan", "--reconcile", "--out", "plan")
    earlier = json.loads((cluster.home / "plan").read_text())
    del earlier["preparesSinglePods"], earlier["plan"]["startsFirst"]
    (cluster.home / "plan").write_text(json.dumps(earlier))
    assert cluster.require("apply", "plan", "--yes").says("an earlier release saved the plan")
    cluster.require("set", "pools.nodes.update.startFirst=false", "pools.nodes.update.pullFirst=false")
    cluster.resize("large")
    assert cluster.require("rolling-update", "--yes").says("update.startFirst is false")
    assert deployment(cluster)["spec"] == spec and not cluster.kubelets.pulls


@story
def image_is_gone(cluster: Cluster) -> None:
    with_single_pod(cluster, kind="StatefulSet")
    before = uids(cluster)
    least = {"metadata": {"name": "least"}, "spec": {"limits": [{"type": "Container", "min": {"cpu": "10m"}}]}}
    cluster.api.send("POST", f"/api/v1/namespaces/{cluster.namespace}/limitranges", least)
    cluster.kubelets.has_images = False
    cluster.resize("medium")
    cluster.roll(kill_at=lambda line: "manifest unknown" in line)
    run = cluster.roll("--drain-timeout", "5s")
    expect_no_harm(cluster)
    assert run.code == 77 and run.says("manifest unknown") and not is_cordoned(cluster)
    wait_until("the test pod is gone", lambda: uids(cluster) == before)
    cluster.kubelets.has_images = True
    assert cluster.roll().code == 0 and set(cluster.kubelets.pulls) == cluster.workers().keys() and len(cluster.pods()) == 1


@story
def rerun_soaks_again(cluster: Cluster) -> None:
    for strategy in ("replace", "inPlace"):
        cluster.create(nodes=(2, "small"))
        app = App("web", 2, is_apart=True)
        cluster.deploy(app)
        before, machines = uids(cluster), cluster.workers()
        cluster.require("set", "pools.nodes.update.soak=5m", f"pools.nodes.update.strategy={strategy}")
        cluster.resize("medium")
        cluster.roll(kill_at=lambda line: "soaking for" in line)
        (moved,) = (pod["metadata"]["name"] for pod in cluster.pods() if pod["metadata"]["uid"] not in before)
        run = cluster.roll(kill_at=lambda line, app=app, moved=moved: "soaking for" in line and app.unready.add(moved))
        assert run.code == 77 and run.says("soaking the moved") and machines.keys() <= cluster.workers().keys() and not is_cordoned(cluster)
        assert len(before & uids(cluster)) == sum(map(is_ready, cluster.pods())) == 1


@story
def check_ends_with_slipway(cluster: Cluster) -> None:
    cluster.create(nodes=(1, "small"))
    cluster.resize("medium")
    # The command's grandparent is Slipway.
    assert cluster.roll("--check", "echo $$ >check; kill -KILL $(cut -d ' ' -f 4 /proc/$PPID/stat); exec sleep 600").code == -signal.SIGKILL
    process = Path("/proc", (cluster.home / "check").read_text().strip())
    wait_until("the check has ended", lambda: not (process / "exe").exists())
