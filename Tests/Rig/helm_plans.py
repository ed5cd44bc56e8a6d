"""Stories about what a plan with `helmReleases` foresees, and what it may touch."""

import json
import os

from api import Object, is_ready, wait_until
from charts import Charts
from cluster import Cluster
from stories import story

CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "2Gi"}}}


def write_chart(charts: Charts, name: str, *objects: Object | str, **fields: object) -> Object:
    """Writes a chart with these objects or templates, and returns its entry."""
    folder = charts.cluster.home / name
    (folder / "templates").mkdir(parents=True, exist_ok=True)
    (folder / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": name, "version": "1.0.0", **fields}))
    (folder / "templates/objects.yaml").write_text("\n---\n".join(item if isinstance(item, str) else json.dumps(item) for item in objects))
    return charts.entry(name=name, chart=name)


def core(kind: str, name: str, annotations: Object | None = None, **fields: object) -> Object:
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "annotations": annotations or {}}, **fields}


def pod_template(app: str, **container: object) -> Object:
    return {"metadata": {"labels": {"app": app}}, "spec": {"containers": [{"name": "main", "image": "none.invalid/none", **container}]}}


@story
def claim_as_a_hook(cluster: Cluster) -> None:
    charts = Charts(cluster)
    claim = core("PersistentVolumeClaim", "data", {"helm.sh/hook": "pre-install,pre-upgrade"}, spec=CLAIM)
    charts.update(helmReleases=[write_chart(charts, "db", claim, core("ConfigMap", "first"))])
    before = charts.uid("PersistentVolumeClaim", "data")
    changed = [write_chart(charts, "db", claim, core("ConfigMap", "second"))]
    assert charts.update(helmReleases=changed, code=77).says("is a hook, which Helm would delete with its data")
    assert charts.uid("PersistentVolumeClaim", "data") == before
    charts.update("--delete-manifest-data", helmReleases=changed)
    assert charts.uid("PersistentVolumeClaim", "data") != before


@story
def resumed_plan_keeps_a_rollback(cluster: Cluster) -> None:
    charts = Charts(cluster)
    for version in ["first", "second"]:
        other = write_chart(charts, "other", core("ConfigMap", version))
        charts.update(helmReleases=[charts.entry(), other])
    charts.write(helmReleases=[charts.entry({"pod": "broken"}, timeout="1s"), other])
    charts.run("plan", "--reconcile", "--out", "saved.plan")
    charts.run("apply", "saved.plan", "--yes", code=1)
    charts.run("apply", "saved.plan", "--yes", code=1)
    charts.helm("rollback", "other", "1")
    assert charts.run("apply", "saved.plan", "--yes", code=77).says(f"change the Helm release {charts.namespace}/other")
    assert charts.get("ConfigMap", "first")


@story
def release_stays_let_go(cluster: Cluster) -> None:
    charts = Charts(cluster)
    entry = write_chart(charts, "db", core("ConfigMap", "db"))
    charts.update(helmReleases=[entry])
    revision = "sh.helm.release.v1.db.v1"
    labels = charts.get("Secret", revision)["metadata"]["labels"]
    charts.update(helmReleases=[entry | {"managed": False}])
    charts.update()
    # A restore does this.
    cluster.api.send("PATCH", f"{charts.path('Secret')}/{revision}", {"metadata": {"labels": labels}})
    assert charts.update().says("let go of the Helm release") and charts.get("ConfigMap", "db")
    charts.update(helmReleases=[entry])
    charts.update()
    assert not charts.get("ConfigMap", "db")


@story
def claims_and_secrets_are_judged(cluster: Cluster) -> None:
    charts = Charts(cluster)

    def chart(pin: object = "1", **claim: object) -> list[Object]:
        objects = core("PersistentVolumeClaim", "data", spec=CLAIM | claim), core("Secret", "db", stringData={"pin": pin})
        return [write_chart(charts, "db", *objects) | {"wait": False}]

    charts.update(helmReleases=chart())
    status = {"phase": "Bound", "capacity": {"storage": "2Gi"}}
    cluster.api.send("PATCH", f"{charts.path('PersistentVolumeClaim')}/data/status", {"status": status})
    sizes = [{"resources": {"requests": {"storage": size}}} for size in ("1Gi", "3Gi")]
    for change in [{"accessModes": ["ReadWriteMany"]}, *sizes, {"pin": 918273645}]:
        run = charts.update(helmReleases=chart(**change), code=77)
        assert run.says("the API will reject") and not run.says("918273645") and charts.revisions("db") == ["deployed"]


@story
def release_needs_an_earlier_one(cluster: Cluster) -> None:
    charts = Charts(cluster)
    reader = '''{apiVersion: v1, kind: ConfigMap, metadata: {name: {{ .Release.Name }}},
      data: {token: {{ (lookup "v1" "Secret" .Release.Namespace "token").data.token }}}}'''
    source, entry = write_chart(charts, "source", core("Secret", "token", data={"token": "YWJj"})), write_chart(charts, "reader", reader)
    assert charts.update(helmReleases=[source, entry]).says("can be compared only once")
    assert charts.get("ConfigMap", "reader")["data"] == {"token": "YWJj"}

    # The replacement can't be rendered, which shows only during the run.
    write_chart(charts, "source", core("Secret", "renamed", data={"token": "YWJj"}))
    (cluster.home / "reader/templates/objects.yaml").write_text(reader.replace('"token")', '"missing")'))
    charts.update(helmReleases=[source, entry | {"release": "moved"}], code=65)
    assert charts.get("ConfigMap", "reader")


@story
def kind_is_gone(cluster: Cluster) -> None:
    charts = Charts(cluster)
    charts.define_carts("colour")
    charts.update(helmReleases=[charts.entry({"cart": {"colour": "red"}})])
    cluster.api.send("DELETE", f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/carts.{charts.namespace}.example.com")
    wait_until("the kind is gone", lambda: not cluster.api.send("GET", f"/apis/{charts.namespace}.example.com/v1"))
    charts.update("--delete-manifest-data")
    assert not charts.revisions() and not charts.get("Deployment")


@story
def rebuilt_dependency(cluster: Cluster) -> None:
    charts = Charts(cluster)
    write_chart(charts, "common", core("ConfigMap", "first"))
    entry = write_chart(charts, "db", dependencies=[{"name": "common", "version": "1.0.0", "repository": "file://../common"}])

    def build(time: int) -> bytes:
        (cluster.home / "db/Chart.lock").unlink(missing_ok=True)
        for file in (cluster.home / "common").rglob("*"):
            os.utime(file, (time, time))
        charts.helm("dependency", "build", "db")
        return (cluster.home / "db/Chart.lock").read_bytes() + (cluster.home / "db/charts/common-1.0.0.tgz").read_bytes()

    first = build(1_000_000)
    charts.update(helmReleases=[entry])
    assert build(2_000_000) != first
    charts.expect_no_changes()
    write_chart(charts, "common", core("ConfigMap", "second"))
    build(2_000_000)
    charts.update(helmReleases=[entry])
    assert charts.get("ConfigMap", "second")


@story
def schema_and_jobs(cluster: Cluster) -> None:
    charts = Charts(cluster)
    template = pod_template("broken")
    template["spec"]["restartPolicy"] = "Never"
    entry = write_chart(charts, "db", {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "db"}, "spec": {"template": template}})
    schema = {"properties": {"policy": {"$ref": "#/definitions/policy"}}, "definitions": {"policy": {"enum": ["sync"]}}}
    (cluster.home / "db/values.schema.json").write_text(json.dumps(schema))
    assert charts.update(helmReleases=[entry | {"values": {"policy": "other"}}], code=65).says("policy")
    charts.update(helmReleases=[entry | {"waitForJobs": True, "timeout": "2s"}], code=1)
    (cluster.home / "db/values.schema.json").write_text(json.dumps({"$ref": "http://127.0.0.1:9/schema.json"}))
    charts.update(helmReleases=[entry | {"wait": False}])


@story
def smaller_workers_and_requests(cluster: Cluster) -> None:
    charts = Charts(cluster)

    def commit(size: str, memory: str) -> None:
        template = pod_template("web", resources={"requests": {"memory": memory}})
        spec = {"selector": {"matchLabels": {"app": "web"}}, "template": template}
        entry = write_chart(charts, "web", {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec})
        charts.write(helmReleases=[entry], pools=[{"name": "nodes", "count": 1, "instanceType": f"local.{size}"}])

    commit("medium", "2500Mi")
    charts.run("reconcile", "--yes")
    commit("small", "100Mi")
    assert charts.run("reconcile", "--yes", code=77).says("apply that first: slipway update cluster -f")
    charts.run("update", "--yes")
    charts.run("reconcile", "--yes")
    assert set(cluster.workers().values()) == {"small"}


@story
def object_is_handed_over(cluster: Cluster) -> None:
    charts = Charts(cluster)

    def commit(owner: str) -> list[Object]:
        shared = core("ConfigMap", "shared", data={"a": "b"})
        return [write_chart(charts, name, core("ConfigMap", name), *[shared] * (name == owner)) for name in ("first", "second")]

    charts.update(helmReleases=commit("second"))
    before = charts.uid("ConfigMap", "shared")
    assert charts.update(helmReleases=commit("first"), code=77).says("meta.helm.sh/release-name=first")
    cluster.api.send("PATCH", f"{charts.path('ConfigMap')}/shared", {"metadata": {"annotations": {"meta.helm.sh/release-name": "first"}}})
    charts.update(helmReleases=commit("first"))
    assert charts.uid("ConfigMap", "shared") == before


@story
def reverts_that_helm_misses(cluster: Cluster) -> None:
    charts = Charts(cluster)

    def commit(version: str, app: str, pod: Object, **scaling: object) -> None:
        template = pod_template(app)
        template["metadata"]["labels"]["part"] = "db"
        template["spec"] |= pod
        spec = {"selector": {"matchLabels": {"part": "db"}}, "template": template}
        target = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db"}, "maxReplicas": 2, **scaling}
        objects = [
            {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": spec},
            {"apiVersion": f"autoscaling/{version}", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "db"}, "spec": target}]
        charts.update(helmReleases=[write_chart(charts, "store", *objects) | {"wait": False}])

    commit("v1", "web", {})
    wait_until("the pod is ready", lambda: any(map(is_ready, cluster.pods("web"))))
    commit("v2", "broken", {"serviceAccountName": "reader"}, behavior={"scaleDown": {"selectPolicy": "Disabled"}})
    wait_until("the pod fails", lambda: any("containerStatuses" in pod["status"] for pod in cluster.pods("broken")))
    commit("v1", "web", {})
    assert not cluster.pods("broken") and "serviceAccountName" not in charts.get("StatefulSet", "db")["spec"]["template"]["spec"]
    autoscaler = cluster.api.send("GET", f"/apis/autoscaling/v2/namespaces/{charts.namespace}/horizontalpodautoscalers/db")
    assert "behavior" not in autoscaler["spec"]
