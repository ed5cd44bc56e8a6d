"""The Kubernetes objects that the steps create. Every pod runs busybox."""

from typing import Any

Object = dict[str, Any]

PAGE = "Hello from a cluster that Slipway created."
PORT = 8080
SERVE = f"busybox mkdir -p /www && echo '{PAGE}' >/www/index.html && exec busybox httpd -f -p {PORT} -h /www"


def named(version: str, kind: str, name: str, spec: Object, annotations: dict[str, str] | None = None) -> Object:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "annotations": annotations or {}}, "spec": spec}


def server(kind: str, name: str, image: str, pod: Object, container: Object | None = None, **spec: object) -> Object:
    """Returns a Deployment or DaemonSet whose pods serve PAGE."""
    labels = {"app": name}
    serving = {
        "name": name, "image": image, "imagePullPolicy": "IfNotPresent", "command": ["/bin/busybox", "sh", "-c", SERVE],
        "readinessProbe": {"httpGet": {"port": PORT}, "periodSeconds": 2, "timeoutSeconds": 10},
    }
    template = {
        "metadata": {"labels": labels}, "spec": {"terminationGracePeriodSeconds": 1, "containers": [serving | (container or {})]} | pod,
    }
    return named("apps/v1", kind, name, {"selector": {"matchLabels": labels}, "template": template} | spec)


def service(name: str, kind: str, annotations: dict[str, str] | None = None) -> Object:
    spec = {"type": kind, "selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": PORT}]}
    return named("v1", "Service", name, spec, annotations)


def site(image: str) -> list[Object]:
    """A web site that survives a rolling update, and a pod on every node to send requests from."""
    selector = {"matchLabels": {"app": "web"}}
    spread = {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway", "labelSelector": selector}
    return [
        server(
            "Deployment", "web", image, {"topologySpreadConstraints": [spread], "terminationGracePeriodSeconds": 12},
            {"lifecycle": {"preStop": {"sleep": {"seconds": 10}}}}, replicas=3),
        named("policy/v1", "PodDisruptionBudget", "web", {"maxUnavailable": 1, "selector": selector}),
        service("web", "NodePort"),
        server("DaemonSet", "peer", image, {"tolerations": [{"operator": "Exists"}]}),
    ]


def claim_with_pod(name: str, image: str, snapshot: str | None = None) -> list[Object]:
    """A claim, and a Deployment that mounts it at /data."""
    claim: Object = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    if snapshot:
        claim["dataSource"] = {"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": snapshot}
    return [
        named("v1", "PersistentVolumeClaim", name, claim),
        server(
            "Deployment", name, image, {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]},
            {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}, strategy={"type": "Recreate"}),
    ]
