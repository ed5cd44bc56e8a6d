"""Many simulated machines on the rig's control plane, with 30 pods and three volumes for each worker."""

import json
import os
import subprocess
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from api import Object, holds_within, is_ready
from control_plane import TIED, ControlPlane
from link import Link
from objects import LIVE, ZONE, digest, node_status, running_status, template, volume
from workloads import HOST, POOL, collection

BOOT_SECONDS, START_SECONDS, STOP_SECONDS = 5, 3, 2
DAEMONS, PODS_PER_NODE, REPLICAS, APPS_PER_NAMESPACE = 5, 30, 5, 20
VOLUMES_PER_NODE = 3


@dataclass
class Cost:
    seconds: float
    bytes: int
    requests: int
    megabytes_of_memory: float


class LargeCluster:
    def __init__(self, program: Path, mirror: Path, has_controllers: bool) -> None:
        self.program = program
        self.control_plane = ControlPlane(mirror, has_controllers)
        self.api, self.home = self.control_plane.api, self.control_plane.folder
        self.link = Link(self.api.port)
        self.control_plane.write_kubeconfig("linked", self.link.port)
        (self.home / "rig").write_text(self.control_plane.description(self.link.port, speed=1))
        # The simulator's nodes, by name.
        self.nodes: dict[str, Object] = {}
        # The node of each ready pod that has a controller, by UID, and whether that is a DaemonSet.
        self.ready: dict[str, tuple[str, bool]] = {}
        self.writers = ThreadPoolExecutor(4)
        self.api.items("/api/v1/pods")
        threading.Thread(target=self.run_kubelets, daemon=True).start()

    def run_kubelets(self) -> None:
        seen: set[tuple[str, bool]] = set()
        for event in self.api.events("/api/v1/pods", LIVE):
            pod = event["object"]
            uid, is_ending = pod["metadata"]["uid"], "deletionTimestamp" in pod["metadata"] or event["type"] == "DELETED"
            if is_ready(pod) and not is_ending:
                self.ready[uid] = (pod["spec"]["nodeName"], pod["metadata"]["ownerReferences"][0]["kind"] == "DaemonSet")
            else:
                self.ready.pop(uid, None)
            if "nodeName" in pod["spec"] and (uid, is_ending) not in seen:
                seen.add((uid, is_ending))
                threading.Timer(STOP_SECONDS if is_ending else START_SECONDS, self.writers.submit, (self.report, pod, is_ending)).start()

    def report(self, pod: Object, is_ending: bool = False) -> None:
        path = f"/api/v1/namespaces/{pod['metadata']['namespace']}/pods/{pod['metadata']['name']}"
        if is_ending:
            self.api.send("DELETE", path, {"gracePeriodSeconds": 0})
        else:
            self.api.send("PATCH", f"{path}/status", {"status": running_status(pod)})

    def grow(self, count: int, surge: int | str = 1) -> list[str]:
        """Creates the machines on the simulator alone, copies their nodes to the API server, and returns the new workers."""
        (self.home / "spec.yaml").write_text(json.dumps({
            "apiVersion": "slipway.dev/v1alpha1", "kind": "Cluster", "metadata": {"name": "rig"},
            "spec": {
                "cloud": {"provider": "simulated", "local": {"cidr": "100.96.0.0/20"}}, "network": {"podCIDR": "10.128.0.0/12"},
                "assets": {"source": "/mirror"}, "addons": [],
                "pools": [{"name": "nodes", "count": count, "instanceType": "local.small", "update": {"maxSurge": surge}}]}}))
        self.run(self.program, "apply", "-f", "spec.yaml", "--yes", SLIPWAY_SIMULATED_BENCHMARK="0")
        with (self.home / "world").open() as world:
            (network,) = json.loads(world.readline())["contents"]["networks"].values()
        new = {node["name"]: node for node in network["nodes"] if node["name"] not in self.nodes}
        self.nodes |= new
        list(self.writers.map(self.register, new.values()))
        workers = [name for name, node in new.items() if node["labels"][POOL] == "nodes"]
        disks = [volume(f"{name}-{number}", new[name]["labels"][ZONE]) for name in workers for number in range(VOLUMES_PER_NODE)]
        list(self.writers.map(lambda disk: self.api.send("POST", "/api/v1/persistentvolumes", disk), disks))
        return workers

    def register(self, node: Object) -> None:
        # Without controllers, nothing else would remove the taint that a new node gets.
        spec = {key: node.get(key) for key in ("providerID", "podCIDR", "taints")}
        self.api.send("POST", "/api/v1/nodes", {
            "metadata": {key: node.get(key) for key in ("name", "labels", "annotations")}, "spec": spec,
            "status": node_status(node["name"], node["kubeletVersion"], node["addresses"])})
        self.api.send("PATCH", f"/api/v1/nodes/{node['name']}", {"spec": {"taints": node["taints"]}})

    def join(self, name: str, taints: list[Object]) -> None:
        model = next(node for node in self.nodes.values() if node["labels"][POOL] == "nodes")
        self.register({
            "name": name, "providerID": model["providerID"].replace(model["name"], name), "labels": model["labels"] | {HOST: name},
            "taints": taints, "kubeletVersion": model["kubeletVersion"], "addresses": model["addresses"]})

    def namespace(self, prefix: str, app: int) -> str:
        name = f"{prefix}-{app // APPS_PER_NAMESPACE}"
        self.api.send("POST", "/api/v1/namespaces", {"metadata": {"name": name}})
        return name

    def fill(self, nodes: list[str]) -> None:
        """Creates running pods directly. They have no controller, so they must never move."""
        def create(number: int) -> None:
            app, namespace = f"app-{number}", self.namespace(f"idle-{len(self.nodes)}", number)
            pod, revision = template(app, None, is_live=False), digest(app)[:10]
            owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": f"{app}-{revision}", "controller": True}
            pod["metadata"] |= {"generateName": f"{app}-{revision}-", "ownerReferences": [owner | {"uid": digest(revision)[:36]}]}
            pod["metadata"]["labels"]["pod-template-hash"] = revision
            for replica in range(REPLICAS):
                pod["spec"]["nodeName"] = nodes[(number * REPLICAS + replica) % len(nodes)]
                self.report(self.api.send("POST", f"/api/v1/namespaces/{namespace}/pods", pod))

        list(self.writers.map(create, range(len(nodes) * PODS_PER_NODE // REPLICAS)))

    def deploy(self, workers: int) -> None:
        """Creates the DaemonSets and the Deployments, and waits for their pods."""
        deployments = workers * (PODS_PER_NODE - DAEMONS) // REPLICAS
        for number, kind in enumerate(["DaemonSet"] * DAEMONS + ["Deployment"] * deployments):
            app, is_daemon = f"app-{number}", kind == "DaemonSet"
            spec = {"selector": {"matchLabels": {"app": app}}, "template": template(app, None if is_daemon else "nodes", is_live=True)}
            item = {"metadata": {"name": app}, "spec": spec | ({} if is_daemon else {"replicas": REPLICAS})}
            self.api.send("POST", collection(kind, self.namespace("team", number)), item)
        assert holds_within(900, lambda: len(self.ready) >= deployments * REPLICAS + workers * DAEMONS), "the pods don't start"

    def ready_replicas(self) -> int:
        return sum(not is_daemon for _, is_daemon in list(self.ready.values()))

    def slipway(self, verb: str, *arguments: str) -> Cost:
        def join_new_machine(line: str) -> None:
            event = json.loads(line) if line.startswith('{"') else {}
            if (event.get("kind"), event.get("action")) == ("step-done", "create-machine"):
                self.join(event["address"].partition("/")[2], [{"key": "slipway.dev/starting", "effect": "NoSchedule"}])

        return self.run(
            self.program, verb, "cluster", "rig", *arguments, on_line=join_new_machine, SLIPWAY_SIMULATED_RIG="rig",
            SLIPWAY_SIMULATED_BENCHMARK=str(BOOT_SECONDS))

    def kubectl(self, *arguments: str) -> Cost:
        return self.run("kubectl", "--kubeconfig=linked", *arguments)

    def run(self, *command: str | Path, on_line: Callable[[str], None] = lambda _: None, **variables: str) -> Cost:
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.home), "SLIPWAY_SIMULATED_WORLD": str(self.home / "world"), **variables}
        self.link.bytes = self.link.requests = 0
        start, lines = time.monotonic(), []
        with subprocess.Popen(
            [*TIED, *command], cwd=self.home, env=environment, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        ) as process:
            for line in process.stdout or []:
                lines.append(line)
                on_line(line)
            _, status, usage = os.wait4(process.pid, 0)
        assert status == 0, f"{command} failed:\n{''.join(lines[-30:])}"
        return Cost(time.monotonic() - start, self.link.bytes, self.link.requests, usage.ru_maxrss / 1000)
