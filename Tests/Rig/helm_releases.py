"""Stories about `helmReleases`."""

import os
import signal
import subprocess
from collections.abc import Callable
from pathlib import Path

from api import Object, wait_until
from charts import PLANTED, Charts
from cluster import Cluster
from stories import story
from workloads import CRASH, App


def hold_hooks(charts: Charts, seconds: float) -> None:
    charts.cluster.apps["hook"] = App("hook", 1, "Job", start_time=0, run_time=seconds)


def helm_processes(charts: Charts) -> dict[int, bytes]:
    """Returns the arguments and variables of each Helm that Slipway has started for this story."""
    found = {}
    for process in Path("/proc").glob("[0-9]*"):
        try:
            text = (process / "cmdline").read_bytes() + (process / "environ").read_bytes()
        except OSError:
            continue
        if text.startswith(b"helm\0") and f"HOME={charts.cluster.home}/tmp/".encode() in text:
            found[int(process.name)] = text
    return found


def during_hook(charts: Charts, hook: str, *, kills_helm: bool) -> Callable[[str], bool]:
    """Returns a `kill_at` that waits until the hook runs, and checks that the running Helm exposes no secret."""
    def is_due(line: str) -> bool:
        if "waiting for helm" not in line:
            return False
        wait_until("the hook runs", lambda: charts.get("Job", hook).get("status", {}).get("ready"))
        (number, text), = helm_processes(charts).items()
        assert b"planted" not in text
        charts.expect_nowhere("planted-8d41c7")
        assert not list((charts.cluster.home / "tmp").rglob("kubeconfig"))
        if kills_helm:
            os.kill(number, signal.SIGSTOP)
        return True

    return is_due


@story
def same_as_helm(cluster: Cluster) -> None:
    charts = Charts(cluster)
    charts.define_carts("colour")
    first: Object = {"greeting": PLANTED, "cart": {"colour": "red"}}
    # Server-side apply would reject the strategy and the repeated name.
    second = {"env": [{"name": "A", "value": "1"}, {"name": "A", "value": "2"}], "recreate": True}
    mode = ["--server-side=false"] if charts.helm("version", "--short").startswith("v4") else []
    passwords = set()
    for values, change in [(first, "install the Helm release"), (second, ".spec.strategy.type"), (first, f"Cart {charts.namespace}/ours")]:
        charts.write(helmReleases=[charts.entry(values)])
        before = charts.objects("ours"), charts.revisions()
        assert charts.run("plan", "--out", "saved.plan").says(change)
        assert (charts.objects("ours"), charts.revisions()) == before, "the plan has changed the cluster"
        # The plan has the chart and the values.
        (cluster.home / "shop").rename(cluster.home / "away")
        charts.run("apply", "saved.plan", "--yes")
        (cluster.home / "away").rename(cluster.home / "shop")
        charts.helm("upgrade", "theirs", "--install", "--wait", *mode, values=values)
        assert charts.objects("ours") == charts.objects("theirs"), f"{charts.objects('ours')} differs from {charts.objects('theirs')}"
        passwords.add(charts.password())
        charts.expect_no_changes()
    assert len(passwords) == 1 and charts.get("Job", "ours-migrate") and charts.get("ConfigMap")["data"]["hasHerds"] == "true"
    assert charts.revisions() == charts.revisions("theirs") == ["superseded", "superseded", "deployed"]

    charts.helm("rollback", "ours", "2")
    assert charts.run("plan", "--detailed-exit-code", code=2).says("rolled back outside Slipway")
    charts.run("update", "--yes")
    assert charts.get("ConfigMap")["data"]["greeting"] == PLANTED

    assert charts.update().says("hooks before uninstalling: Job")
    charts.helm("uninstall", "theirs")
    assert charts.objects("ours") == charts.objects("theirs") and not charts.get("Deployment") and not charts.revisions()
    charts.expect_nowhere("planted-8d41c7", *passwords)


@story
def adopt_and_let_go(cluster: Cluster) -> None:
    charts = Charts(cluster)
    values = {"keepsPassword": False, "greeting": "first"}
    charts.helm("install", "ours", values=values)
    before, password = charts.objects("ours"), charts.password()
    assert charts.update(helmReleases=[charts.entry(values)]).says("adopt the Helm release")
    assert (charts.objects("ours"), charts.password(), charts.revisions()) == (before, password, ["deployed"])
    charts.expect_no_changes()

    changed = [charts.entry(values | {"greeting": "second"})]
    run = charts.update(helmReleases=changed, code=77)
    assert run.says(f"~! Secret {charts.namespace}/ours: new data in .data.password") and run.says("--overwrite-manifest-data")
    assert (charts.objects("ours"), charts.password()) == (before, password)
    charts.update(helmReleases=changed, allowDataLoss=[f"Secret {charts.namespace}/ours"])
    assert charts.password() != password

    before = charts.objects("ours")
    cluster.variables["PATH"] = "/nowhere"
    cluster.require("set", "helmReleases.ours.managed=false")
    assert cluster.require("update", "--yes").says("let go of the Helm release")
    charts.update()
    assert charts.objects("ours") == before
    charts.helm("rollback", "ours", "1")
    charts.expect_no_changes()


@story
def killed_helm(cluster: Cluster) -> None:
    charts = Charts(cluster)
    # The first kill takes Helm with it, as a power failure would. After the second, Helm has to stop by itself.
    for greeting, hook, kills_helm in [(PLANTED, "ours-init", True), ("second", "ours-migrate", False)]:
        hold_hooks(charts, float("inf"))
        charts.write(helmReleases=[charts.entry({"greeting": greeting})])
        charts.run("plan", "--out", "saved.plan")
        charts.run("apply", "saved.plan", "--yes", code=-signal.SIGKILL, kill_at=during_hook(charts, hook, kills_helm=kills_helm))
        wait_until("Helm and its files are gone", lambda: not helm_processes(charts) and not list((cluster.home / "tmp").glob("slipway-*")))
        assert charts.revisions()[-1] == ("pending-install" if kills_helm else "failed")
        password, stuck = charts.password(), charts.uid("Job", hook)
        hold_hooks(charts, 0)
        charts.run("apply", "saved.plan", "--yes")
        assert charts.revisions()[-1] == "deployed" and charts.password() == password and charts.uid("Job", hook) != stuck

    hold_hooks(charts, float("inf"))
    home = {"HOME": str(cluster.home / "helm"), "PATH": "/usr/bin:/bin"}
    with subprocess.Popen(charts.helm_command("upgrade", "ours", "shop"), cwd=cluster.home, env=home) as theirs:
        wait_until("their upgrade has begun", lambda: charts.revisions()[-1] == "pending-upgrade")
        theirs.kill()
    before = charts.revisions()
    assert charts.run("update", "--yes", code=77).says("Slipway didn't begin that")
    charts.update(code=77)
    assert charts.revisions() == before


@story
def mistake_after_a_killed_helm(cluster: Cluster) -> None:
    charts = Charts(cluster)
    # The chart renders only with the cluster's kinds, and its mistake may concern only one operation.
    (cluster.home / "shop/templates/checks.yaml").write_text("""
{{- if not (.Capabilities.APIVersions.Has "rig.slipway.dev/v1") }}{{ fail "herds are missing" }}{{ end }}
{{- if eq (toString .Values.failsIn) (ternary "upgrade" "install" .Release.IsUpgrade) }}
{{- fail (cat "a typo in" .Values.greeting) }}
{{- end }}
""")
    for operation, other, hook in [("install", "upgrade", "ours-init"), ("upgrade", "install", "ours-migrate")]:
        hold_hooks(charts, float("inf"))
        charts.write(helmReleases=[charts.entry({"greeting": operation})])
        charts.run("update", "--yes", code=-signal.SIGKILL, kill_at=during_hook(charts, hook, kills_helm=True))
        wait_until("Helm has ended", lambda: not helm_processes(charts))
        hold_hooks(charts, 0)

        charts.write(helmReleases=[charts.entry({"greeting": PLANTED, "failsIn": operation})])
        assert charts.run("plan", code=65).says("a typo in")
        assert charts.run("update", "--yes", code=65).says("a typo in")
        assert charts.revisions()[-1] == f"pending-{operation}"

        charts.update(helmReleases=[charts.entry({"failsIn": other})])
        assert charts.revisions()[-1] == "deployed"
    charts.expect_nowhere("planted-8d41c7")


@story
def broken_release(cluster: Cluster) -> None:
    charts = Charts(cluster)
    working = [charts.entry()]
    broken = [charts.entry({"pod": "broken", "env": [{"name": "URL", "value": PLANTED}]}, timeout="2s")]
    charts.update(helmReleases=broken, code=1)
    password = charts.password()
    charts.update(helmReleases=working)
    before = charts.get("Deployment")["spec"]["template"]["spec"]
    assert "env" not in before["containers"][0] and charts.get("Job", "ours-init") and charts.password() == password

    charts.write(helmReleases=broken, pools=[{"name": "nodes", "count": 1, "instanceType": "local.medium"}])
    assert charts.run("plan", "--reconcile").says("upgrade the Helm release")
    assert charts.run("reconcile", "--yes", code=1).says("CreateContainerConfigError")
    assert set(cluster.workers().values()) == {"medium"}

    path, cluster.variables["PATH"] = cluster.variables["PATH"], "/nowhere"
    cluster.resize("small")
    assert cluster.slipway("update", "--yes").says("helm is not installed")
    assert cluster.require("rolling-update", "--yes", "--skip-pod-wait").says("Helm releases differ from the spec")
    assert set(cluster.workers().values()) == {"small"}

    # Helm alone would leave the variable of the failed upgrade.
    cluster.variables["PATH"] = path
    charts.update(helmReleases=working)
    assert charts.get("Deployment")["spec"]["template"]["spec"] == before
    # The kubelet's message has this value of an earlier revision.
    charts.update(helmReleases=[charts.entry({"pod": "broken", "greeting": 'configmap "app"'}, wait=False)])
    run = charts.update(helmReleases=[charts.entry({"hook": "broken"}, timeout="2s")], code=1)
    assert run.says("pre-upgrade hooks failed") and run.says("<secret> not found")
    charts.expect_nowhere("planted-8d41c7")


@story
def release_loses_nothing(cluster: Cluster) -> None:
    charts = Charts(cluster)
    charts.define_carts("colour", "bucket")
    values: Object = {"claim": True}
    charts.update(helmReleases=[charts.entry(values, wait=False)])
    cart = {"apiVersion": f"{charts.namespace}.example.com/v1", "kind": "Cart", "metadata": {"name": "mine"}, "spec": {"bucket": "b"}}
    cluster.api.send("POST", charts.path("Cart"), cart)
    before = charts.objects("ours")
    for change, reason in [({"size": "2Gi"}, "updates to statefulset spec"), ({"env": {"URL": PLANTED}}, "Deployment")]:
        charts.write(helmReleases=[charts.entry(values | change, wait=False)])
        run = cluster.slipway("plan", "-f", "spec.yaml", "--out", "saved.plan", "-o", "markdown")
        assert run.code in (65, 77) and run.says(reason) and not (cluster.home / "saved.plan").exists()
        charts.run("update", "--yes", code=run.code)
    for gone in ["claim", "secret"]:
        assert charts.update(helmReleases=[charts.entry(values | {gone: False}, wait=False)], code=77).says("--delete-manifest-data")
    assert charts.update(code=77).says(f"PersistentVolumeClaim {charts.namespace}/ours would be deleted")
    charts.define_carts("colour")
    assert charts.update(helmReleases=[charts.entry(values, wait=False, crds="update")], code=77).says("would erase .spec.bucket")
    assert charts.objects("ours") == before and charts.revisions() == ["deployed"]

    charts.update(helmReleases=[charts.entry(values, wait=False)])
    charts.define_carts("colour", "bucket", "size")
    charts.update(helmReleases=[charts.entry(values | {"cart": {"size": "s"}}, wait=False, crds="update")])
    assert charts.get("Cart")["spec"] == {"size": "s"}
    charts.update("--delete-manifest-data")
    assert charts.get("Cart", "mine")["spec"] == {"bucket": "b"} and not charts.get("PersistentVolumeClaim")

    charts.leave_claim()
    run = charts.update(helmReleases=[charts.entry(values, timeout="4s")], code=1)
    assert run.says("claims exist already: data-ours-0") and run.says(f"the claim {charts.namespace}/ours has no volume")
    charts.expect_nowhere("planted-8d41c7")


@story
def move_from_manifests(cluster: Cluster) -> None:
    charts = Charts(cluster)
    values: Object = {"env": [{"name": "A", "value": "1"}]}
    charts.update(manifests=[charts.entry(values)])

    def facts() -> list[str | None]:
        return [charts.password(), charts.uid("Deployment"), charts.uid("Secret"), charts.uid("Job", "ours-init")]

    before = facts()
    assert charts.update(helmReleases=[charts.entry(values | {"keepsPassword": False})], code=77).says("would get generated data")
    assert charts.update(helmReleases=[charts.entry()], code=77).says("Helm wouldn't remove Deployment")
    assert charts.update(helmReleases=[charts.entry(values)]).says("takes over the objects of manifests")
    assert facts() == before and charts.revisions() == ["deployed"]
    charts.expect_no_changes()
    assert charts.update(manifests=[charts.entry(values)], code=77) and facts() == before
    charts.update(helmReleases=[charts.entry()])
    assert "env" not in charts.get("Deployment")["spec"]["template"]["spec"]["containers"][0] and charts.password() == before[0]


@story
def manifests_use_a_release(cluster: Cluster) -> None:
    charts = Charts(cluster)
    charts.define_carts("colour")
    cart = f"{{apiVersion: {charts.namespace}.example.com/v1, kind: Cart, metadata: {{name: mine}}, spec: {{colour: red}}}}"
    charts.update(manifests=[{"name": "carts", "namespace": charts.namespace, "content": cart}], helmReleases=[charts.entry()])
    assert charts.get("Cart", "mine")
    cluster.api.send("POST", charts.path("ConfigMap"), {"metadata": {"name": "other"}})
    assert charts.update(helmReleases=[charts.entry(), charts.entry(name="other")], code=77).says(f"ConfigMap {charts.namespace}/other")


@story
def failed_install_without_data(cluster: Cluster) -> None:
    charts = Charts(cluster)
    values = {"keepsPassword": False, "size": ""}
    charts.update(helmReleases=[charts.entry(values | {"pod": "broken"}, timeout="1s")], code=1)
    assert charts.update(helmReleases=[charts.entry(values)]).says("install the Helm release")
    assert charts.revisions() == ["failed", "deployed"]


@story
def failed_move_from_manifests(cluster: Cluster) -> None:
    charts = Charts(cluster)
    charts.update(manifests=[charts.entry()])
    before = charts.uid("Deployment"), charts.password()
    charts.update(helmReleases=[charts.entry({"env": [{"name": CRASH, "value": "1"}]}, timeout="2s")], code=1)
    charts.update(helmReleases=[charts.entry()])
    assert (charts.uid("Deployment"), charts.password()) == before
