"""A stand-in for the kubelets of the simulator's machines. It registers nodes and reports on pods, but runs no container."""

import json
import time
from dataclasses import dataclass
from pathlib import Path

from api import API, INTERRUPTED, Object, app_of, is_ready
from workloads import CRASH, HOST, MISSING_IMAGE, POOL, App

MEBIBYTES = {"local.small": 2048, "local.medium": 4096, "local.large": 8192}
RESERVED = 384
BACK_OFF = 0.6
IMAGE_ID = "none.invalid/none@sha256:0"


def now() -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


@dataclass
class Container:
    start: float
    run_time: float
    can_start: bool
    reported: object = None
    was_ready: bool = False
    was_restarted: bool = False


def has_missing_image(pod: Object) -> bool:
    return pod["spec"]["containers"][0]["image"] == MISSING_IMAGE


class Kubelets:
    def __init__(self, api: API, world: Path, apps: dict[str, App]) -> None:
        self.api = api
        self.world = world
        self.apps = apps
        self.modified = 0
        self.machines: dict[str, Object] = {}
        self.reported: dict[str, tuple[str, bool]] = {}
        self.containers: dict[str, Container] = {}
        self.has_images = True
        # The machines that have stopped responding, although the simulator still has them.
        self.lost: set[str] = set()
        # The nodes on which Slipway has pulled an image.
        self.pulls: list[str] = []

    def step(self, pods: list[Object]) -> None:
        self.report_nodes()
        leaders: dict[str, str] = {}
        available = {app_of(pod) for pod in pods if is_ready(pod)}
        for pod in pods:
            metadata, node = pod["metadata"], pod["spec"].get("nodeName")
            path = f"/api/v1/namespaces/{metadata['namespace']}/pods/{metadata['name']}"
            if node is None:
                continue
            if "deletionTimestamp" in metadata:
                if self.runs_kubelet(node):
                    self.api.send("DELETE", path, {"gracePeriodSeconds": 0, "preconditions": {"uid": metadata["uid"]}})
                continue
            if app_of(pod) is None:
                self.pull(pod, path)
                continue
            app = self.apps[metadata["labels"]["app"]]
            is_standby = leaders.setdefault(app.name, metadata["uid"]) != metadata["uid"] and app.has_standbys
            variables = [variable["name"] for variable in pod["spec"]["containers"][0].get("env", [])]
            can_start = app.can_start and not has_missing_image(pod) and CRASH not in variables
            container = self.containers.setdefault(metadata["uid"], Container(time.time() + app.start_time, app.run_time, can_start))
            state, restarts = self.state(container, app)
            is_healthy = state == "running" and self.is_running(node) and not is_standby and metadata["name"] not in app.unready
            is_interrupted = time.time() < app.spell_end or app.depends_on not in (None, *available)
            ready = is_healthy and not is_interrupted
            reason = INTERRUPTED if is_healthy and is_interrupted and container.was_ready else None
            container.was_restarted |= app.restarts_without_it and reason is not None
            restarts += container.was_restarted
            if state != "starting" and container.reported != (state, restarts, ready, reason):
                status = self.status(state, restarts, ready, reason)
                change = {"metadata": {"resourceVersion": metadata["resourceVersion"]}, "status": status}
                if self.api.send("PATCH", f"{path}/status", change):
                    container.reported = (state, restarts, ready, reason)
                    container.was_ready |= ready

    def pull(self, pod: Object, path: str) -> None:
        """Reports on a pod whose command doesn't exist."""
        if "containerStatuses" in pod["status"]:
            return
        self.pulls.append(pod["spec"]["nodeName"])
        if self.has_images and not has_missing_image(pod):
            phase, container = "Failed", {"imageID": IMAGE_ID, "state": {"terminated": {"exitCode": 128, "reason": "StartError"}}}
        else:
            phase, container = "Pending", {"state": {"waiting": {"reason": "ErrImagePull", "message": "manifest unknown"}}}
        self.api.send("PATCH", f"{path}/status", {"status": {"phase": phase, "containerStatuses": [{"name": "main", **container}]}})

    @staticmethod
    def state(container: Container, app: App) -> tuple[str, int]:
        age = time.time() - container.start
        if age < 0 or not container.can_start:
            return "starting" if age < 0 else "misconfigured", 0
        if app.kind == "Job" and age > container.run_time:
            return "finished", 0
        restarts, into = divmod(age, container.run_time + BACK_OFF)
        return "running" if into < container.run_time else "crashed", int(restarts)

    @staticmethod
    def status(state: str, restarts: int, ready: bool, reason: str | None) -> Object:
        phase, current = {
            "running": ("Running", {"running": {"startedAt": now()}}),
            "finished": ("Succeeded", {"terminated": {"exitCode": 0}}),
            "crashed": ("Running", {"waiting": {"reason": "CrashLoopBackOff", "message": "back-off restarting failed container"}}),
            "misconfigured": ("Pending", {"waiting": {"reason": "CreateContainerConfigError", "message": 'configmap "app" not found'}}),
        }[state]
        last = {"terminated": {"exitCode": 1}} if restarts or state == "crashed" else {}
        return {
            "phase": phase, "conditions": [{"type": "Ready", "status": str(ready), "reason": reason, "lastTransitionTime": now()}],
            "containerStatuses": [
                {"name": "main", "imageID": IMAGE_ID, "ready": ready, "restartCount": restarts, "state": current, "lastState": last}]}

    def is_running(self, name: str) -> bool:
        return name in self.machines and name not in self.lost and self.machines[name]["record"]["status"] == "running"

    def runs_kubelet(self, name: str) -> bool:
        return self.is_running(name) and self.machines[name]["services"].get("kubelet") == "active"

    def read_machines(self) -> dict[str, Object]:
        return {name: machine for line in self.world.read_text().splitlines()[1:] for name, machine in json.loads(line).items()}

    def report_nodes(self) -> None:
        # File times are coarse, so a file that has just changed may change again without a new time.
        if not self.lost and (not self.world.exists() or self.world.stat().st_mtime_ns < self.modified - 20_000_000):
            return
        self.modified = time.time_ns()
        self.machines = self.read_machines()
        for name, machine in self.machines.items():
            record, is_up = machine["record"], self.runs_kubelet(name)
            if self.reported.get(name) == (record["instanceType"], is_up):
                continue
            self.reported[name] = (record["instanceType"], is_up)
            memory = MEBIBYTES[record["instanceType"]]
            status = {
                "capacity": {"cpu": "2", "memory": f"{memory}Mi", "ephemeral-storage": "9Gi", "pods": "110"},
                "allocatable": {"cpu": "1900m", "memory": f"{memory - RESERVED}Mi", "ephemeral-storage": "9Gi", "pods": "110"},
                "conditions": [{"type": "Ready", "status": "True" if is_up else "Unknown", "lastHeartbeatTime": now()}],
                "addresses": [{"type": "InternalIP", "address": record["address"]}],
                "nodeInfo": {"kubeletVersion": f"v{machine.get('kubeletRelease')}"}}
            if not self.api.send("PATCH", f"/api/v1/nodes/{name}/status", {"status": status}) and is_up:
                labels = {HOST: name, POOL: record["tags"][POOL], "topology.kubernetes.io/zone": record["zone"]}
                spec = {"providerID": record["providerID"], "taints": [{"key": "slipway.dev/starting", "effect": "NoSchedule"}]}
                self.api.send("POST", "/api/v1/nodes", {"metadata": {"name": name, "labels": labels}, "spec": spec, "status": status})
