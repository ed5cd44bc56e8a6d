"""Nodes and pods of realistic size. Their digests and IDs differ as real ones do, so they compress no better."""

import hashlib
import itertools
from ipaddress import IPv4Network

from api import Object
from kubelet import now
from workloads import POOL

# The label of the pods that have a real controller.
LIVE = "live"
ZONE = "topology.kubernetes.io/zone"
# Each address is used once, because `validate` reports pods that share one.
POD_RANGE, POD_NUMBERS = IPv4Network("10.244.0.0/14"), itertools.count(1)


def digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def node_status(name: str, version: str, addresses: list[str]) -> Object:
    resources = {"cpu": "2", "memory": "2Gi", "pods": "110"}
    conditions = {"MemoryPressure": "False", "DiskPressure": "False", "PIDPressure": "False", "Ready": "True"}
    images = [f"images.invalid/app-{digest(f'{name}{number}')[:2]}" for number in range(25)]
    return {
        "capacity": resources, "allocatable": resources, "addresses": [{"type": "InternalIP", "address": one} for one in addresses],
        "conditions": [{"type": kind, "status": status, "lastHeartbeatTime": now()} for kind, status in conditions.items()],
        "images": [{"names": [f"{image}@sha256:{digest(image)}", f"{image}:1"], "sizeBytes": 90_000_000} for image in images],
        "nodeInfo": {"kubeletVersion": version, "machineID": digest(name)[:32], "bootID": digest(name)[32:]}}


def volume(name: str, zone: str) -> Object:
    """Returns a cloud's disk, which every drain has to tell from one on the machine."""
    in_zone = {"key": ZONE, "operator": "In", "values": [zone]}
    return {
        "metadata": {"name": f"pvc-{digest(name)[:36]}", "annotations": {"pv.kubernetes.io/provisioned-by": "disks.invalid"}},
        "spec": {
            "capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": "standard",
            "csi": {"driver": "disks.invalid", "volumeHandle": f"vol-{digest(name)[36:53]}", "fsType": "ext4"},
            "claimRef": {"namespace": "default", "name": name, "uid": digest(name)[28:]},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [in_zone]}]}}}}


def template(app: str, pool: str | None, is_live: bool) -> Object:
    def container(name: str, port: int) -> Object:
        probe = {"httpGet": {"path": "/healthz", "port": port}}
        return {
            "name": name, "image": f"images.invalid/{app}/{name}:1", "ports": [{"containerPort": port}],
            "env": [{"name": f"SETTING_{number}", "value": f"https://{app}.services.invalid/{number}"} for number in range(12)],
            "resources": {"requests": {"cpu": "10m", "memory": "16Mi"}, "limits": {"memory": "64Mi"}},
            "readinessProbe": probe, "livenessProbe": probe, "volumeMounts": [{"name": "settings", "mountPath": "/etc/app"}]}

    return {
        "metadata": {"labels": {"app": app} | ({LIVE: "true"} if is_live else {}), "annotations": {"checksum/settings": digest(app)}},
        "spec": {
            "containers": [container("main", 8080), container("proxy", 9090)], "nodeSelector": {POOL: pool} if pool else None,
            "volumes": [{"name": "settings", "configMap": {"name": app}}]}}


def running_status(pod: Object) -> Object:
    uid = pod["metadata"]["uid"]
    kinds = ["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]
    return {
        "phase": "Running", "startTime": now(), "podIP": str(POD_RANGE[next(POD_NUMBERS)]),
        "conditions": [{"type": kind, "status": "True", "lastTransitionTime": now()} for kind in kinds],
        "containerStatuses": [
            {"name": one["name"], "image": one["image"], "imageID": f"{one['image']}@sha256:{digest(one['image'])}", "ready": True,
             "containerID": f"containerd://{digest(uid + one['name'])}", "started": True, "state": {"running": {"startedAt": now()}}}
            for one in pod["spec"]["containers"]]}
