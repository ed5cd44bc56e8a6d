"""The applications that run in the rig: their objects, how their pods behave, and what they need."""

from dataclasses import dataclass, field

from api import Object

HOST = "kubernetes.io/hostname"
POOL = "slipway.dev/pool"
# Each kind's API version and resource. A Herd belongs to the rig's operator.
KINDS = {
    "Deployment": ("apps/v1", "deployments"), "ReplicaSet": ("apps/v1", "replicasets"), "StatefulSet": ("apps/v1", "statefulsets"),
    "DaemonSet": ("apps/v1", "daemonsets"), "Job": ("batch/v1", "jobs"), "Herd": ("rig.slipway.dev/v1", "herds"),
    "PodDisruptionBudget": ("policy/v1", "poddisruptionbudgets"), "CronJob": ("batch/v1", "cronjobs"),
    "ResourceQuota": ("v1", "resourcequotas"),
}
PRIORITIES = {"high": 1000, "placeholder": -10}
# A pod with this image never starts.
MISSING_IMAGE = "none.invalid/missing"
# Nor does one with this variable.
CRASH = "CRASH"


def collection(kind: str, namespace: str) -> str:
    version, resource = KINDS[kind]
    return f"/{'api' if version == 'v1' else 'apis'}/{version}/namespaces/{namespace}/{resource}"


@dataclass
class App:
    name: str
    replicas: int
    kind: str = "Deployment"
    mebibytes: int = 16
    millicores: int = 10
    priority: str | None = None
    pool: str | None = None
    is_apart: bool = False
    is_spread: bool = False
    beside: str | None = None
    has_budget: bool = False
    is_ordered: bool = True
    allows_downtime: bool = False
    min_ready: int = 0
    # The number of pods that a quota allows. Only one application of a namespace can have one.
    quota: int | None = None
    # The fields of a budget other than the usual one.
    budget: Object = field(default_factory=dict)
    pod_spec: Object = field(default_factory=dict)
    # The stand-in for kubelet reads the rest. Times are real seconds, and a pod keeps those that it started with.
    start_time: float = 0.2
    # After this time a Job's pod succeeds, and any other pod crashes and restarts.
    run_time: float = float("inf")
    can_start: bool = True
    # Only the oldest pod is ready.
    has_standbys: bool = False
    unready: set[str] = field(default_factory=set)
    # The pods are ready only while this application has a ready pod.
    depends_on: str | None = None
    # As with a liveness probe that calls that application.
    restarts_without_it: bool = False
    # The time at which a spell ends in which no pod is ready.
    spell_end: float = 0

    @property
    def needed(self) -> int:
        """The number of ready pods below which the application is down."""
        if self.kind in ("Job", "CronJob", "DaemonSet") or self.priority == "placeholder":
            return 0
        return max(1, self.replicas - 1) if self.kind == "StatefulSet" or self.has_budget else 1

    def template(self) -> Object:
        def term(app: str) -> Object:
            return {"topologyKey": HOST, "labelSelector": {"matchLabels": {"app": app}}}

        required = "requiredDuringSchedulingIgnoredDuringExecution"
        requests = {"memory": f"{self.mebibytes}Mi", "cpu": f"{self.millicores}m"}
        if self.quota is not None:
            requests["ephemeral-storage"] = "1Mi"
        pools = {"key": POOL, "operator": "In" if self.pool else "NotIn", "values": [self.pool or "control-plane"]}
        spec: Object = {
            "containers": [{"name": "main", "image": "none.invalid/none", "resources": {"requests": requests}}],
            "affinity": {"nodeAffinity": {required: {"nodeSelectorTerms": [{"matchExpressions": [pools]}]}}},
            "priorityClassName": self.priority, "restartPolicy": "Never" if self.kind.endswith("Job") else "Always", **self.pod_spec}
        if self.is_apart:
            spec["affinity"]["podAntiAffinity"] = {required: [term(self.name)]}
        if self.beside:
            spec["affinity"]["podAffinity"] = {required: [term(self.beside)]}
        if self.is_spread:
            spec["topologySpreadConstraints"] = [{**term(self.name), "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}]
        annotations = {"annotations": {"slipway.dev/allow-downtime": "true"}} if self.allows_downtime else {}
        return {"metadata": {"labels": {"app": self.name}, **annotations}, "spec": spec}

    def objects(self) -> list[Object]:
        selector = {"matchLabels": {"app": self.name}}
        spec: Object = {"template": self.template()}
        if self.kind == "CronJob":
            spec = {"schedule": "0 0 1 1 *", "jobTemplate": {"spec": spec}}
        elif self.kind != "Job":
            spec |= {"selector": selector, "minReadySeconds": self.min_ready}
        if self.kind not in ("Job", "CronJob", "DaemonSet"):
            spec["replicas"] = self.replicas
        if self.kind == "StatefulSet":
            spec["podManagementPolicy"] = "OrderedReady" if self.is_ordered else "Parallel"
        specs = {} if self.quota is None else {"ResourceQuota": {"hard": {"requests.ephemeral-storage": f"{self.quota}Mi"}}}
        specs[self.kind] = spec
        if self.has_budget or self.budget:
            specs["PodDisruptionBudget"] = {"selector": selector, **(self.budget or {"minAvailable": self.replicas - 1})}
        return [{"apiVersion": KINDS[kind][0], "kind": kind, "metadata": {"name": self.name}, "spec": specs[kind]} for kind in specs]
