"""Stories about charts in `manifests`, which Slipway renders and applies itself."""

import base64

from charts import PLANTED, Charts
from cluster import Cluster
from stories import story


@story
def rendered_keeps_passwords(cluster: Cluster) -> None:
    charts = Charts(cluster)
    charts.leave_claim()
    run = charts.update(manifests=[charts.entry({"certificate": True})])
    assert run.says("the chart tests for rig.slipway.dev/v1, which the cluster has") and run.says("claims exist already: data-ours-0")
    generated = charts.password()
    assert charts.update(manifests=[charts.entry({"secret": False})], code=77).says("would be deleted with its generated data")
    assert charts.update(manifests=[charts.entry({"greeting": "second"})]).says("always rendered as an installation")
    assert charts.password() == generated and not charts.get("Secret", "ours-tls")

    charts.update(manifests=[charts.entry({"token": True})])
    assert charts.update(manifests=[charts.entry()], code=77).says("would lose its generated token")
    charts.run("update", "--yes", "--overwrite-manifest-data")
    charts.write(manifests=[charts.entry({"password": "chosen"})])
    assert charts.run("plan").says("~! Secret")
    charts.write(manifests=[charts.entry()])

    charts.edit("Secret", {"password": base64.b64encode(b"rotated-by-hand").decode()})
    charts.edit("ConfigMap", {"greeting": "edited"})
    drift = charts.run("plan", "--reconcile", "--detailed-exit-code", code=2)
    assert drift.says(".data.password (kubectl-patch)") and drift.says(".data.greeting (kubectl-patch)")
    run = charts.update(manifests=[charts.entry({"greeting": "third"})], code=77)
    assert run.says(f"~! Secret {charts.namespace}/ours") and charts.password() == "rotated-by-hand"
    charts.update(manifests=[charts.entry({"greeting": "third", "password": "rotated-by-hand"})])
    assert not charts.update(manifests=[charts.entry({"greeting": "third", "password": "chosen"})]).says("~!")
    assert charts.update(manifests=[charts.entry({"greeting": "third"}, secretsRevision=1)]).says("~! Secret")
    assert charts.password() not in ("rotated-by-hand", generated)
    assert charts.update().says("Helm might run these hooks to uninstall it")

    charts.helm("install", "ours", values={})
    password = charts.password()
    assert charts.update(manifests=[charts.entry()], code=77).says("to adopt the Helm release")
    for kind in ["Secret", "ConfigMap", "Deployment", "StatefulSet"]:
        cluster.api.send("PATCH", f"{charts.path(kind)}/ours", {"metadata": {"labels": {"slipway.dev/addon": "ours"}}})
    cluster.api.send("DELETE", f"{charts.path('Job')}/ours-init")
    assert charts.run("update", "--yes", code=77).says("would get generated data") and charts.password() == password
    charts.run("update", "--yes", "--overwrite-manifest-data")
    assert charts.password() != password
    charts.expect_nowhere("rotated-by-hand", generated, password)


@story
def rendered_keeps_fields(cluster: Cluster) -> None:
    charts = Charts(cluster)
    charts.define_carts("colour")
    charts.update(manifests=[charts.entry(), charts.entry(name="other")])
    # The API can't judge the new field before the CRD has it.
    charts.define_carts("colour", "bucket")
    charts.update(manifests=[charts.entry({"cart": {"bucket": "b"}}), charts.entry(name="other", crds="skip")])
    charts.define_carts("colour")
    assert charts.update(manifests=[charts.entry()], code=77).says("would erase .spec.bucket")
    assert charts.get("Cart")["spec"] == {"bucket": "b"}

    entries = [charts.entry(crds="skip")]
    charts.update(manifests=entries)
    assert charts.run("plan").says(f"Cart {charts.namespace}/ours") and charts.get("Cart")["spec"] == {"bucket": "b"}
    charts.update(manifests=entries, allowDataLoss=[f"Cart {charts.namespace}/ours"])
    assert not charts.get("Cart") and cluster.api.send("GET", charts.path("Cart"))
    charts.expect_no_changes()


@story
def rejection_fails_the_plan(cluster: Cluster) -> None:
    charts = Charts(cluster)
    charts.update(manifests=[charts.entry()])
    before = (charts.objects("ours"), charts.uid("Job", "ours-init"))
    cases = [
        ({"size": "2Gi"}, "updates to statefulset spec"), ({"env": {"URL": PLANTED}}, "expected list"),
        ({"env": [{"name": "PIN", "value": 90210417}]}, "expected string"), ({"recreate": True}, "see helmReleases"),
        ({"budget": True}, "doesn't serve PodDisruptionBudget in policy/v1beta1")]
    for change, reason in cases:
        charts.write(manifests=[charts.entry(change | {"greeting": "changed"})])
        assert charts.run("plan", "--reconcile", "--out", "saved.plan", "-o", "markdown", code=77).says(reason)
        charts.run("update", "--yes", code=77)
    assert (charts.objects("ours"), charts.uid("Job", "ours-init")) == before and not (cluster.home / "saved.plan").exists()

    # A pod can't be changed, but a hook is created anew, and again after the upgrade.
    for argument in ["first", "second"]:
        charts.update(manifests=[charts.entry({"podHook": argument})])
    pod = cluster.api.send("GET", f"/api/v1/namespaces/{charts.namespace}/pods/ours-twice")
    assert pod["spec"]["containers"][0]["args"] == ["second"] and pod["metadata"]["annotations"]["slipway.dev/digest"].endswith("-after")

    # In a new namespace, only the run can ask the API. It does so before the first object.
    plain = f"""{{apiVersion: v1, kind: ConfigMap, metadata: {{name: first}}}}
---
{{apiVersion: v1, kind: Service, metadata: {{name: second}}, spec: {{ports: [{{port: 80}}], type: '{PLANTED}'}}}}"""
    charts.update(manifests=[charts.entry(), {"name": "plain", "namespace": f"{charts.namespace}-new", "content": plain}], code=77)
    assert not cluster.api.items(f"/api/v1/namespaces/{charts.namespace}-new/configmaps")
    charts.expect_nowhere("planted-8d41c7", "90210417")
