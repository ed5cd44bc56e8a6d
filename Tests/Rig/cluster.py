"""A cluster of simulated machines on the real control plane, and Slipway's commands on it."""

import json
import re
import shutil
import subprocess
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from api import Object, app_of, condition_of, is_ready, wait_until
from control_plane import TIED, ControlPlane
from herds import Operator
from kubelet import Kubelets
from monitor import Monitor
from workloads import KINDS, MISSING_IMAGE, PRIORITIES, App, collection

CORE = ("pods", "events", "secrets")


@dataclass
class Run:
    code: int
    text: str

    def says(self, words: str) -> bool:
        return words in " ".join(self.text.split())

    @property
    def plan(self) -> Object:
        """The first plan in the output of a command with `-o json`."""
        documents = (json.JSONDecoder().raw_decode(self.text, start.start())[0] for start in re.finditer("^{", self.text, re.MULTILINE))
        return next(document for document in documents if "steps" in document)


class Cluster:
    def __init__(self, program: Path, mirror: Path, speed: int, evicts: bool = False) -> None:
        self.program = program
        self.speed = speed
        self.control_plane = ControlPlane(mirror, collects_garbage=True, evicts=evicts)
        self.api = self.control_plane.api
        self.home = self.control_plane.folder / "home"
        self.operator = Operator(self.api)
        self.monitor = Monitor(self.api)
        self.apps: dict[str, App] = {}
        self.kubelets = Kubelets(self.api, self.home / "world", self.apps)
        self.generation = 0
        self.variables: dict[str, str] = {}
        self.transcript: list[str] = []
        self.lock = threading.Lock()
        for name, value in PRIORITIES.items():
            self.api.send("POST", "/apis/scheduling.k8s.io/v1/priorityclasses", {"metadata": {"name": name}, "value": value})
        threading.Thread(target=self.run_stand_ins, daemon=True).start()

    @property
    def namespace(self) -> str:
        return f"trial-{self.generation}"

    @property
    def namespaces(self) -> set[str]:
        return {self.namespace, f"{self.namespace}-moved"}

    def run_stand_ins(self) -> None:
        while True:
            with self.lock:
                # A controller may create one more pod after its deletion.
                for old in {pod["metadata"]["namespace"] for pod in self.monitor.pods.objects} - self.namespaces:
                    self.clear(old)
                self.kubelets.step(self.pods())
                self.operator.step(self.namespace, self.pods())
            time.sleep(0.1)

    def clear(self, namespace: str) -> None:
        paths = [collection(kind, namespace) for kind in KINDS] + [f"/api/v1/namespaces/{namespace}/{name}" for name in CORE]
        for path in paths:
            self.api.send("DELETE", path, {"gracePeriodSeconds": 0, "propagationPolicy": "Background"})

    def create(self, has_objects: bool = False, zones: list[str] | None = None, **pools: tuple[int, str]) -> None:
        """Replaces the cluster with an empty one. Each pool has a count and a size. With `has_objects`, add-ons use the real API too."""
        with self.lock:
            self.monitor.begin([])
            for namespace in self.namespaces:
                self.clear(namespace)
            self.api.send("DELETE", "/api/v1/nodes")
            self.api.send("DELETE", "/api/v1/persistentvolumes")
            self.generation += 1
            self.api.send("POST", "/api/v1/namespaces", {"metadata": {"name": self.namespace}})
            shutil.rmtree(self.home, ignore_errors=True)
            self.home.mkdir()
            self.apps.clear()
            self.kubelets = Kubelets(self.api, self.home / "world", self.apps)
            self.operator.is_paused = False
            self.variables = {}
        (self.home / "rig").write_text(self.control_plane.description(self.api.port, self.speed, has_objects))
        (self.home / "spec.yaml").write_text(json.dumps({
            "apiVersion": "slipway.dev/v1alpha1", "kind": "Cluster", "metadata": {"name": "rig"},
            "spec": {
                "cloud": {"provider": "simulated"}, "assets": {"source": "/mirror"}, "addons": [],
                "pools": [
                    {"name": name, "count": count, "instanceType": f"local.{size}", **({"zones": zones} if zones else {})}
                    for name, (count, size) in pools.items()]}}))
        self.require("create", "-f", "spec.yaml", "--yes")
        self.transcript = [f"pools: {pools}"]

    def pods(self, app: str | None = None) -> list[Object]:
        own = [pod for pod in self.monitor.pods.objects if pod["metadata"]["namespace"] in self.namespaces]
        return [pod for pod in own if app in (None, app_of(pod))]

    def workers(self) -> dict[str, str]:
        """Returns each worker's size."""
        records = [machine["record"] for machine in self.kubelets.read_machines().values()]
        return {record["name"]: record["instanceType"].removeprefix("local.") for record in records if record["role"] == "worker"}

    def deploy(self, *apps: App) -> None:
        """Creates the applications, waits until their pods run or have no room, and takes that as the monitor's beginning."""
        for app in apps:
            self.apps[app.name] = app
            self.transcript.append(str(app))
            for item in app.objects():
                self.api.send("POST", collection(item["kind"], self.namespace), item)
                if item["kind"] == "ResourceQuota":
                    self.await_quota(app.name)
        wait_until("the applications have started", lambda: all(map(self.has_started, self.apps.values())))
        self.monitor.begin(self.apps.values())

    def await_quota(self, name: str) -> None:
        path = f"{collection('ResourceQuota', self.namespace)}/{name}"

        def is_enforced() -> bool:
            quota = self.api.send("GET", path)
            return quota["status"].get("hard") == quota["spec"]["hard"] and "used" in quota["status"]

        wait_until("the quota is enforced", is_enforced)

    def has_started(self, app: App) -> bool:
        pods = self.pods(app.name)
        waiting = sum(condition_of(pod, "PodScheduled").get("status") == "False" for pod in pods)
        started = sum(pod["status"]["phase"] != "Pending" and "deletionTimestamp" not in pod["metadata"] for pod in pods)
        if app.depends_on and not waiting and any(map(is_ready, self.pods(app.depends_on))) and not all(map(is_ready, pods)):
            return False
        return waiting + started == len(pods) and (len(pods) >= app.replicas or waiting > 0)

    def make_unready(self, app: App, pod: str) -> None:
        app.unready.add(pod)
        wait_until(f"{pod} is unready", lambda: not all(map(is_ready, self.pods(app.name))))
        self.monitor.begin(self.apps.values())

    def patch(self, app: App, change: Object) -> None:
        self.api.send("PATCH", f"{collection(app.kind, self.namespace)}/{app.name}", change)

    def release(self, app: App, is_broken: bool = False) -> None:
        """Deploys a new version, as its owner would."""
        container = app.template()["spec"]["containers"][0]
        container["image"] = MISSING_IMAGE if is_broken else f"none.invalid/none:{time.time_ns()}"
        self.patch(app, {"spec": {"template": {"spec": {"containers": [container]}}}})

    def read(self, app: App) -> Object:
        return self.api.send("GET", f"{collection(app.kind, self.namespace)}/{app.name}")

    def is_rolled_out(self, app: App) -> bool:
        live = self.read(app)
        counts = {live["status"].get(name) for name in ("replicas", "updatedReplicas", "readyReplicas")}
        return live["status"].get("observedGeneration") == live["metadata"]["generation"] and counts == {app.replicas}

    def scale(self, app: App, replicas: int) -> None:
        app.replicas = replicas
        self.patch(app, {"spec": {"replicas": replicas}})

    def slipway(self, verb: str, *arguments: str, kill_at: Callable[[str], object] = lambda _: False) -> Run:
        """Runs a command on the cluster. `kill_at` sees each line of its output, and may end it with SIGKILL."""
        environment = {
            "PATH": "/usr/bin:/bin", "HOME": str(self.home), "SLIPWAY_STATE": str(self.home / "state"),
            "SLIPWAY_SIMULATED_WORLD": str(self.home / "world"), "SLIPWAY_SIMULATED_RIG": str(self.home / "rig"), **self.variables}
        places = sorted(f"{pod['metadata']['name']} on {pod['spec'].get('nodeName')}" for pod in self.pods())
        text = ""
        with subprocess.Popen(
            [*TIED, self.program, verb, *([] if verb == "apply" else ["cluster", "rig"]), *arguments], cwd=self.home, env=environment,
            text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        ) as process:
            for line in process.stdout or []:
                text += line
                if kill_at(line):
                    process.kill()
        shown = "" if "json" in arguments and "--yes" not in arguments and process.returncode == 0 else text
        self.transcript.append(f"pods: {', '.join(places)}\n$ slipway {verb} {' '.join(arguments)}\n{shown}exit code {process.returncode}")
        return Run(process.returncode, text)

    def require(self, verb: str, *arguments: str) -> Run:
        run = self.slipway(verb, *arguments)
        assert run.code == 0, f"{verb} exited with {run.code}"
        return run

    def resize(self, size: str, *pools: str) -> None:
        self.require("set", *[f"pools.{pool}.instanceType=local.{size}" for pool in pools or ["nodes"]])

    def preview(self) -> Object:
        return self.require("rolling-update", "-o", "json").plan

    def roll(self, *flags: str, kill_at: Callable[[str], object] = lambda _: False) -> Run:
        return self.slipway("rolling-update", "--yes", *flags, kill_at=kill_at)
