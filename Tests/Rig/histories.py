"""Applies a seeded history of commits to `helmReleases`, with failures, kills and manual rollbacks, and checks two rules.

- After a run that exits with 0, the live objects are those of a fresh installation.
- A commit without a mistake succeeds, or is refused before any change, with a way out that works.
"""

import json
import shutil
import subprocess
import time
from pathlib import Path
from random import Random

import yaml
from api import Object, wait_until
from charts import Charts
from cluster import Cluster, Run
from commits import APPS, BAD, OPERATOR, Commit, first_commit, next_commit
from helm_releases import helm_processes

LENGTH = 5
OWNER = "meta.helm.sh/release-name"
# An annotation that another manager sets.
FOREIGN = "example.com/owner"
NOT_FROM_THE_CHART = {OWNER, "meta.helm.sh/release-namespace", "app.kubernetes.io/managed-by", "deployment.kubernetes.io/revision", FOREIGN}
# Each kind's API and resource.
KINDS = {
    "Secret": ("/api/v1", "secrets"), "ConfigMap": ("/api/v1", "configmaps"), "Service": ("/api/v1", "services"),
    "Deployment": ("/apis/apps/v1", "deployments"), "StatefulSet": ("/apis/apps/v1", "statefulsets"),
    "Widget": ("/apis/{}.example.com/v1", "widgets"), "ClusterRole": ("/apis/rbac.authorization.k8s.io/v1", "clusterroles"),
    "CustomResourceDefinition": ("/apis/apiextensions.k8s.io/v1", "customresourcedefinitions"),
}
CLUSTER_SCOPED = ("ClusterRole", "CustomResourceDefinition")


def content(item: Object) -> Object:
    marks = item["metadata"].get("labels", {}) | item["metadata"].get("annotations", {})
    fields = {key: item[key] for key in ("spec", "data", "rules") if key in item}
    return fields | {"marks": {key: value for key, value in marks.items() if key not in NOT_FROM_THE_CHART}}


class History:
    def __init__(self, cluster: Cluster, seed: int) -> None:
        self.random = Random(seed)
        self.cluster = cluster
        self.charts = Charts(cluster)
        self.trial = cluster.namespace
        self.namespaces = sorted(cluster.namespaces)
        self.worked = [Commit()]
        self.events: set[str] = set()
        # The UIDs of the objects that have the other manager's annotation.
        self.annotated: set[str] = set()
        shutil.copytree(Path(__file__).parent / "history", cluster.home, dirs_exist_ok=True)

    def entries(self, commit: Commit) -> list[Object]:
        return [
            {
                "name": name, "namespace": self.namespaces[name in commit.moved], "chart": OPERATOR if name == OPERATOR else "app",
                "values": {"name": name, "trial": self.trial} | commit.values[name], "timeout": "1s" if commit.is_broken(name) else "40s"}
            for name in (OPERATOR, *APPS) if name in commit.values]

    def collection(self, kind: str, namespace: str) -> str:
        api, resource = KINDS[kind]
        return api.format(self.trial) + ("" if kind in CLUSTER_SCOPED else f"/namespaces/{namespace}") + f"/{resource}"

    def revisions(self) -> list[tuple[str, str, int, str]]:
        """Returns the namespace, release, number and status of each revision."""
        found = [item["metadata"] for item in self.cluster.api.items("/api/v1/secrets?labelSelector=owner%3Dhelm")]
        marks = [item["labels"] | {"namespace": item["namespace"]} for item in found]
        return sorted((mark["namespace"], mark["name"], int(mark["version"]), mark["status"]) for mark in marks)

    def live(self) -> dict[str, Object]:
        """Returns the objects of all releases by their paths."""
        found = {}
        for path in {self.collection(kind, namespace) for kind in KINDS for namespace in self.namespaces}:
            for item in self.cluster.api.items(path):
                is_own = item["metadata"].get("annotations", {}).get("meta.helm.sh/release-namespace") in self.namespaces
                if is_own and "deletionTimestamp" not in item["metadata"]:
                    found[f"{path}/{item['metadata']['name']}"] = item
        return found

    def fresh(self, commit: Commit) -> dict[str, Object]:
        """Returns what the API server would make of Helm's objects in an empty cluster."""
        found = {}
        for entry in self.entries(commit):
            text = self.charts.helm("template", entry["name"], "--no-hooks", chart=entry["chart"], values=entry["values"])
            for item in filter(None, yaml.safe_load_all(text)):
                path = f"{self.collection(item['kind'], entry['namespace'])}/{item['metadata']['name']}"
                if item["kind"] == "CustomResourceDefinition":
                    item["spec"]["names"] |= {"singular": "widget", "listKind": "WidgetList"}
                    item["spec"]["conversion"] = {"strategy": "None"}
                    found[path] = item
                else:
                    item["metadata"]["name"] += "-fresh"
                    found[path] = self.cluster.api.send("POST", f"{self.collection(item['kind'], 'default')}?dryRun=All", item)
        return found

    def expect_fresh(self, commit: Commit) -> None:
        live, fresh = self.live(), self.fresh(commit)
        assert live.keys() == fresh.keys(), f"left over or missing: {sorted(live.keys() ^ fresh.keys())}"
        for path, item in live.items():
            assert content(item) == content(fresh[path]), f"{path} has {content(item)}, not {content(fresh[path])}"
            assert item["metadata"]["uid"] not in self.annotated or FOREIGN in item["metadata"]["annotations"], f"{path} has lost {FOREIGN}"
            self.cluster.api.send("PATCH", f"{path}?fieldManager=other", {"metadata": {"annotations": {FOREIGN: "team"}}})
            self.annotated.add(item["metadata"]["uid"])
        for entry in self.entries(commit):
            hook = f"/api/v1/namespaces/{entry['namespace']}/serviceaccounts/{entry['name']}-installed"
            assert entry["name"] == OPERATOR or self.cluster.api.send("GET", hook), f"{entry['name']} has skipped its last hook"

    def update(self, commit: Commit, *flags: str) -> Run:
        self.charts.write(helmReleases=self.entries(commit))
        before = self.revisions()
        run = self.cluster.slipway("update", "-f", "spec.yaml", "--yes", *flags)
        if run.code == 0:
            assert commit.is_healthy, "a broken commit has succeeded"
            self.expect_fresh(commit)
        assert run.code in (0, 1) or self.revisions() == before, f"the run has changed a release before it exited with {run.code}"
        return run

    def apply(self, commit: Commit) -> None:
        run = self.update(commit)
        if run.code == 77 and run.says("in an earlier commit"):
            self.events.add("took two commits")
            # First the applications drop their widgets while the operator stays where it is, and then the operator changes.
            first = commit.without({"widget", *BAD})
            operator = next(namespace for namespace, name, _, _ in self.revisions() if name == OPERATOR)
            first.moved = first.moved - {OPERATOR} | ({OPERATOR} if operator != self.trial else set())
            first.values.setdefault(OPERATOR, {})
            for step in (first, commit.without({"widget", *BAD})):
                assert self.update(step, "--delete-manifest-data").code == 0, "the way out of a refusal has failed"
            run = self.update(commit)
        if run.code == 77 and run.says("--delete-manifest-data"):
            self.events.add("needed consent")
            run = self.update(commit, "--delete-manifest-data")
        assert run.code == 0 or not commit.is_healthy, f"a commit without a mistake exited with {run.code}"
        if run.code == 0:
            self.worked.append(commit)
        else:
            self.events.add("had a failure")

    def kill(self, commit: Commit) -> None:
        delay = self.random.random() * 0.6

        def is_due(line: str) -> bool:
            if "waiting for helm" not in line:
                return False
            time.sleep(delay)
            return True

        self.charts.write(helmReleases=self.entries(commit))
        self.cluster.slipway("update", "-f", "spec.yaml", "--yes", kill_at=is_due)
        wait_until("Helm has ended", lambda: not helm_processes(self.charts))
        self.events.add("had a kill")

    def roll_back(self) -> None:
        """Goes back to an earlier revision of an application, as someone would in an incident."""
        revisions, choice = self.revisions(), self.random.random()
        busy = {(namespace, name) for namespace, name, _, status in revisions if status.startswith(("pending", "uninstalling"))}
        earlier = [each[:3] for each in revisions if each[1] in APPS and each[3] == "superseded" and each[:2] not in busy]
        if not earlier:
            return
        namespace, name, number = earlier[int(choice * len(earlier))]
        manifest = self.charts.helm("get", "manifest", name, f"--revision={number}", f"--namespace={namespace}")
        # Helm can't go back to a kind that is gone.
        if "Widget" in manifest and not self.cluster.api.send("GET", f"/apis/{self.trial}.example.com/v1"):
            return
        command = self.charts.helm_command("rollback", name, str(number), f"--namespace={namespace}", "--no-hooks")
        result = subprocess.run(command, env={"HOME": str(self.cluster.home / "helm")}, capture_output=True, text=True, check=False)
        self.cluster.transcript.append(f"$ helm rollback {name} {number}\n{result.stderr}")
        self.events.add("had a rollback")


def run(cluster: Cluster, seed: int) -> list[str]:
    history = History(cluster, seed)
    random = history.random
    subject, commit = "first", first_commit(random)
    for number in range(LENGTH + 1):
        cluster.transcript.append(f"commit {number} ({subject}): {json.dumps(history.entries(commit))}")
        is_last, accident = number == LENGTH, random.random()
        if accident < 0.15:
            history.kill(commit)
        elif accident < 0.3:
            history.roll_back()
        # Half of the killed runs are overtaken by the next commit.
        if accident > 0.075 or is_last:
            history.apply(commit)
        subject, commit = next_commit(random, commit, history.worked)
        if number == LENGTH - 1:
            subject, commit = "last revert", random.choice(history.worked[1:] or [commit.without(set(BAD))])
    history.charts.expect_no_changes()
    return ["converged", *sorted(history.events)]
