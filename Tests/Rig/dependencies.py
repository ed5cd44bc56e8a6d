"""Stories about applications that depend on each other, and about teams that deploy during a roll."""

import re
import time
from collections.abc import Callable

from api import Object, is_ready, wait_until
from cluster import Cluster
from single_pods import is_cordoned, uids, with_single_pod
from stories import causes, expect_clean_roll, expect_no_harm, explains_wait, story
from teams import START_FIRST
from workloads import App, collection


def once_at(pattern: str, action: Callable[[], object]) -> Callable[[str], None]:
    pending = [action]

    def watch(line: str) -> None:
        if pending and re.search(pattern, line):
            pending.pop()()

    return watch


def history(cluster: Cluster) -> list[str | None]:
    """Returns the change causes that `kubectl rollout history` shows, oldest first."""
    revisions: list[Object] = [item["metadata"]["annotations"] for item in cluster.api.items(collection("ReplicaSet", cluster.namespace))]
    revisions.sort(key=lambda item: int(item["deployment.kubernetes.io/revision"]))
    return [item.get("kubernetes.io/change-cause") for item in revisions]


def with_database(cluster: Cluster, replicas: int = 1) -> App:
    cluster.create(nodes=(1, "small"))
    api = App("api", replicas, depends_on="db", start_time=3)
    cluster.deploy(App("db", 1, "StatefulSet", start_time=1), api)
    cluster.resize("medium")
    return api


@story
def api_outlives_its_database(cluster: Cluster) -> None:
    for replicas in (1, 2):
        with_database(cluster, replicas)
        assert cluster.roll().code == 0 and list(cluster.monitor.dips) == ["db"], f"ready pods fell to {cluster.monitor.dips}"


@story
def database_is_down_in_another_pool(cluster: Cluster) -> None:
    cluster.create(east=(1, "small"), west=(1, "small"))
    api = App("api", 2, depends_on="db", pool="west", start_time=1)
    cluster.deploy(App("db", 1, "StatefulSet", pool="east", start_time=4), api)
    cluster.require("set", "pools.west.update.soak=30s")
    cluster.resize("medium", "east", "west")
    assert cluster.roll().code == 0 and list(cluster.monitor.dips) == ["db"], f"ready pods fell to {cluster.monitor.dips}"


@story
def failed_rollout_spares_the_database(cluster: Cluster) -> None:
    api = with_database(cluster)
    before = uids(cluster)
    api.can_start = False
    run = cluster.roll("--drain-timeout", "20s")
    expect_no_harm(cluster)
    assert run.code == 77 and run.says('configmap "app" not found')
    wait_until("only the old pods are left", lambda: uids(cluster) == before)


@story
def unready_spell(cluster: Cluster) -> None:
    for replicas, moment in [(1, "starts first"), (1, "start +create-machine"), (2, "start +create-machine")]:
        cluster.create(nodes=(1, "small"))
        app = App("web", replicas, start_time=2)
        cluster.deploy(app)
        cluster.resize("medium")
        expect_clean_roll(cluster, "medium", once_at(moment, lambda app=app: setattr(app, "spell_end", time.time() + 3)))


@story
def unready_while_the_plan_is_made(cluster: Cluster) -> None:
    for seconds in (5, 600):
        cluster.create(nodes=(1, "small"))
        app = App("web", 1, start_time=1)
        cluster.deploy(app)
        cluster.resize("medium")
        app.spell_end = time.time() + seconds
        wait_until("the pod is unready", lambda: not any(map(is_ready, cluster.pods())))
        # An application that stays down blocks nothing.
        assert cluster.roll().code == 0 and bool(cluster.monitor.dips) == (seconds == 600), f"ready pods fell to {cluster.monitor.dips}"


@story
def deploy_before_the_plan(cluster: Cluster) -> None:
    app = with_single_pod(cluster, start_time=3)
    cluster.resize("medium")
    cluster.release(app)
    assert causes(cluster) == {}
    expect_clean_roll(cluster, "medium")


@story
def stuck_deploy_is_fixed_after_the_plan(cluster: Cluster) -> None:
    app = with_single_pod(cluster, start_time=1)
    cluster.release(app, is_broken=True)
    cluster.resize("medium")
    wait_until("the preview sees the failure", lambda: causes(cluster) == {"blog": "single-replica"})
    expect_clean_roll(cluster, "medium", once_at("start +create-machine", lambda: cluster.release(app)))


@story
def deployment_is_paused_after_the_plan(cluster: Cluster) -> None:
    app = with_single_pod(cluster)
    cluster.resize("medium")
    run = cluster.roll("--drain-timeout", "10s", kill_at=once_at("start +create", lambda: cluster.patch(app, {"spec": {"paused": True}})))
    expect_no_harm(cluster)
    assert run.code == 77 and run.says("the Deployment is paused")
    assert causes(cluster) == {"blog": "single-replica"} and cluster.roll().code == 0


@story
def deploy_during_the_soak(cluster: Cluster) -> None:
    for is_broken in (False, True):
        cluster.create(nodes=(1, "small"))
        app = App("web", 4, start_time=2)
        cluster.deploy(app)
        cluster.require("set", "pools.nodes.update.soak=45s")
        cluster.resize("medium")
        run = cluster.roll(kill_at=once_at("soaking for", lambda app=app, is_broken=is_broken: cluster.release(app, is_broken)))
        assert run.code == (77 if is_broken else 0), f"the roll exited with {run.code}"
        assert is_broken or cluster.is_rolled_out(app)


@story
def quota_allows_no_second_pod(cluster: Cluster) -> None:
    with_single_pod(cluster, quota=1)
    cluster.resize("medium")
    plan = cluster.preview()
    assert "startsFirst" not in plan and "quota" in plan["outages"][0]["explanation"]
    assert cluster.roll().code == 0 and not cluster.monitor.harmed()


@story
def quota_allows_no_replacement(cluster: Cluster) -> None:
    cluster.create(nodes=(1, "small"))
    cluster.deploy(App("web", 2, quota=2))
    lower = {"spec": {"hard": {"requests.ephemeral-storage": "1Mi"}}}
    cluster.api.send("PATCH", f"{collection('ResourceQuota', cluster.namespace)}/web", lower)
    cluster.await_quota("web")
    cluster.resize("medium")
    run = cluster.roll()
    expect_no_harm(cluster)
    assert run.code == 77 and run.says("quota") and list(cluster.workers().values()) == ["small"]
    # Kubernetes shows that the refusal was right.
    assert cluster.roll("--skip-pod-wait").code == 0 and cluster.monitor.harmed() == ["web"]


@story
def leader_lock(cluster: Cluster) -> None:
    app = with_single_pod(cluster, has_standbys=True)
    cluster.resize("medium")
    decline = {"metadata": {"annotations": {START_FIRST: "false"}}}
    run = cluster.roll(kill_at=once_at(f"{START_FIRST}=false", lambda: cluster.patch(app, decline)))
    assert run.code == 0 and not cluster.monitor.harmed() and cluster.kubelets.pulls and history(cluster) == [None]
    # Unlike with allow-downtime, the roll still waits for the new pod.
    app.can_start = False
    cluster.resize("large")
    assert causes(cluster) == {"blog": "single-replica"}
    assert cluster.roll(kill_at=explains_wait).says("0 of 1 pods") and "medium" in cluster.workers().values()


@story
def pending_revision(cluster: Cluster) -> None:
    app = with_single_pod(cluster, kind="StatefulSet")
    cluster.patch(app, {"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": None}}})
    cluster.release(app, is_broken=True)
    cluster.resize("medium")
    wait_until("the preview warns", lambda: any("blog-0" in text and "not yet deployed" in text for text in cluster.preview()["warnings"]))
    run = cluster.roll("--drain-timeout", "5s")
    expect_no_harm(cluster)
    assert run.code == 77 and run.says("none.invalid/missing")
    app.mebibytes = 5000
    cluster.release(app)
    assert causes(cluster) == {"blog": "no-room"}


@story
def cron_job_fits_nowhere(cluster: Cluster) -> None:
    cluster.create(nodes=(1, "medium"))
    cluster.deploy(App("nightly", 0, "CronJob", mebibytes=2500), App("idle", 0, mebibytes=2500), App("huge", 0, "CronJob", mebibytes=9000))
    cluster.resize("small")
    assert sorted(re.findall(r"trial-\d+/(\w+)", " ".join(cluster.preview()["warnings"]))) == ["idle", "nightly"]
    cluster.resize("large")
    assert not cluster.preview()["warnings"]


@story
def revert_after_a_kill(cluster: Cluster) -> None:
    for flags in (["reconcile"], ["rolling-update", "--skip-pod-wait"], ["rolling-update"]):
        app = with_single_pod(cluster)
        spec = cluster.read(app)["spec"]
        app.can_start = False
        cluster.resize("medium")
        assert cluster.roll(kill_at=explains_wait).code < 0
        app.can_start = True
        if flags == ["reconcile"]:
            cluster.resize("small")
        if flags == ["rolling-update"]:
            cluster.patch(app, {"metadata": {"annotations": {"slipway.dev/allow-downtime": "true"}}})
        cluster.require(*flags, "--yes")
        assert cluster.read(app)["spec"] == spec and history(cluster) == [None] and not is_cordoned(cluster)
        wait_until("the rollout has ended", lambda app=app: cluster.is_rolled_out(app))


@story
def history_names_the_move(cluster: Cluster) -> None:
    app = with_single_pod(cluster, start_time=2)
    cluster.resize("medium")
    assert cluster.require("rolling-update", "--yes").says("--to-revision")
    moved = "Slipway moved the pod off rig-nodes-a-1; otherwise the same as revision 1"
    assert history(cluster) == [None, moved]
    # A bad deploy during the next move is the owner's to undo, so it must stay one revision.
    cluster.resize("large")
    run = cluster.roll("--drain-timeout", "20s", kill_at=once_at("starts first", lambda: cluster.release(app, is_broken=True)))
    expect_no_harm(cluster)
    assert run.code == 77 and len(history(cluster)) == 4 and history(cluster)[-1] is None, f"the history is {history(cluster)}"


@story
def failed_check_harms_no_other_pool(cluster: Cluster) -> None:
    cluster.create(east=(1, "small"), west=(1, "small"))
    cluster.deploy(App("web", 2, is_apart=True))
    cluster.resize("medium", "east", "west")
    run = cluster.roll("--check", "./typo.sh")
    expect_no_harm(cluster)
    assert run.code == 77 and run.says("typo.sh") and not run.says("still missing")


@story
def failed_drain_blames_no_other_application(cluster: Cluster) -> None:
    """Both pools have a pod of `web`, and each drain fails after it has evicted its own."""
    cluster.create(east=(1, "small"), west=(1, "small"))
    blogs = [App(f"blog-{pool}", 1, pool=pool) for pool in ("east", "west")]
    cluster.deploy(App("web", 2, is_apart=True), *blogs)
    for app in blogs:
        app.can_start = False
    cluster.resize("medium", "east", "west")
    run = cluster.roll("--drain-timeout", "20s")
    expect_no_harm(cluster)
    assert run.code == 77 and run.says("/blog") and not run.says("still missing")


@story
def pods_move_once_when_a_pool_shrinks(cluster: Cluster) -> None:
    cluster.create(nodes=(3, "large"))
    cluster.deploy(*(App(f"db{number}", 1, "StatefulSet", mebibytes=500) for number in range(6)))
    cluster.require("set", "pools.nodes.count=1", "pools.nodes.instanceType=local.medium")
    assert cluster.roll().code == 0 and not cluster.monitor.harmed()
    assert len(cluster.kubelets.containers) == 12, f"6 databases have had {len(cluster.kubelets.containers)} pods"


@story
def api_crashes_without_its_database(cluster: Cluster) -> None:
    cluster.create(nodes=(1, "small"))
    db = App("db", 1, "StatefulSet", start_time=1)
    cluster.deploy(db, App("api", 1, depends_on="db", restarts_without_it=True))
    cluster.require("set", "pools.nodes.update.soak=20s")
    cluster.resize("medium")
    run = cluster.roll(kill_at=once_at("soaking for", lambda: cluster.release(db)))
    assert run.code == 0 and list(cluster.monitor.dips) == ["db"], f"the roll exited with {run.code}"
    assert run.says("the soak waits for") and run.says("because it has restarted")


@story
def pod_takes_the_new_machine_of_another_pool(cluster: Cluster) -> None:
    """The pod for which that machine was meant then preempts it."""
    cluster.create(east=(1, "large"), west=(1, "large"))
    cluster.deploy(App("pay", 1, mebibytes=2000, priority="high", pool="east"))
    cluster.deploy(App("blog", 1, mebibytes=2000))
    cluster.resize("medium", "east", "west")
    assert causes(cluster) == {"blog": "preempted"}
