"""The chart in `shop` on the rig's API server, through Slipway and through Helm alone."""

import base64
import json
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path

from api import Object
from cluster import Cluster, Run
from control_plane import TIED
from workloads import App

PLANTED = "postgres://app:planted-8d41c7@db/app"
PATHS = {
    "Secret": "/api/v1/namespaces/{0}/secrets", "ConfigMap": "/api/v1/namespaces/{0}/configmaps",
    "PersistentVolumeClaim": "/api/v1/namespaces/{0}/persistentvolumeclaims", "Deployment": "/apis/apps/v1/namespaces/{0}/deployments",
    "StatefulSet": "/apis/apps/v1/namespaces/{0}/statefulsets", "Job": "/apis/batch/v1/namespaces/{0}/jobs",
    "Cart": "/apis/{0}.example.com/v1/namespaces/{0}/carts",
}


class Charts:
    def __init__(self, cluster: Cluster) -> None:
        self.program = shutil.which("helm") or ""
        assert self.program, "helm is not on PATH"
        cluster.create(has_objects=True, nodes=(1, "small"))
        self.cluster = cluster
        self.namespace = cluster.namespace
        cluster.apps.update(
            web=App("web", 1), broken=App("broken", 1, can_start=False), hook=App("hook", 1, "Job", start_time=0, run_time=0))
        (cluster.home / "tmp").mkdir()
        cluster.variables = {"PATH": f"{Path(self.program).parent}:/usr/bin:/bin", "TMPDIR": str(cluster.home / "tmp")}
        shutil.copytree(Path(__file__).parent / "shop", cluster.home / "shop")
        self.spec = json.loads((cluster.home / "spec.yaml").read_text())

    def entry(self, values: Object | None = None, name: str = "ours", **fields: object) -> Object:
        return {"name": name, "namespace": self.namespace, "chart": "shop", "values": values or {}, **fields}

    def define_carts(self, *fields: str) -> None:
        """Puts a CRD with these fields into the chart's `crds` folder."""
        group = f"{self.namespace}.example.com"
        spec = {"type": "object", "properties": {name: {"type": "string"} for name in fields}}
        schema = {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}
        (self.cluster.home / "shop/crds").mkdir(exist_ok=True)
        (self.cluster.home / "shop/crds/cart.yaml").write_text(json.dumps({
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": f"carts.{group}"},
            "spec": {
                "group": group, "scope": "Namespaced", "names": {"kind": "Cart", "plural": "carts"},
                "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}}))

    def leave_claim(self) -> None:
        """Creates the claim that the chart's StatefulSet would have left."""
        spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        self.cluster.api.send("POST", self.path("PersistentVolumeClaim"), {"metadata": {"name": "data-ours-0"}, "spec": spec})

    def write(self, **fields: object) -> None:
        """Writes a spec with these fields besides those of the empty cluster."""
        (self.cluster.home / "spec.yaml").write_text(json.dumps({**self.spec, "spec": self.spec["spec"] | fields}))

    def run(self, verb: str, *flags: str, code: int = 0, kill_at: Callable[[str], object] = lambda _: False) -> Run:
        run = self.cluster.slipway(verb, *([] if verb == "apply" else ["-f", "spec.yaml"]), *flags, kill_at=kill_at)
        assert run.code == code, f"{verb} exited with {run.code}, not {code}"
        return run

    def update(self, *flags: str, code: int = 0, **fields: object) -> Run:
        self.write(**fields)
        return self.run("update", "--yes", *flags, code=code)

    def expect_no_changes(self) -> None:
        assert self.run("plan", "--reconcile", "--detailed-exit-code").says("matches its spec")

    def helm_command(self, *arguments: str) -> list[str]:
        kubeconfig = self.cluster.control_plane.folder / "kubeconfig"
        return [*TIED, self.program, "--kubeconfig", str(kubeconfig), "--namespace", self.namespace, *arguments]

    def helm(self, *arguments: str, values: Object | None = None, chart: str = "shop") -> str:
        result = subprocess.run(
            self.helm_command(*arguments, *([] if values is None else [chart, "--values", "-"])), input=json.dumps(values), text=True,
            capture_output=True, cwd=self.cluster.home, env={"HOME": str(self.cluster.home / "helm"), "PATH": "/usr/bin:/bin"}, check=False)
        self.cluster.transcript.append(f"$ helm {' '.join(arguments)}\n{result.stderr}")
        assert result.returncode == 0, f"helm {arguments[0]} failed"
        return result.stdout

    def revisions(self, release: str = "ours") -> list[str]:
        items = self.cluster.api.items(f"{self.path('Secret')}?labelSelector=owner%3Dhelm,name%3D{release}")
        return [labels["status"] for labels in sorted((item["metadata"]["labels"] for item in items), key=lambda x: int(x["version"]))]

    def path(self, kind: str) -> str:
        return PATHS[kind].format(self.namespace)

    def get(self, kind: str, name: str = "ours") -> Object:
        return self.cluster.api.send("GET", f"{self.path(kind)}/{name}")

    def uid(self, kind: str, name: str = "ours") -> str | None:
        return self.get(kind, name).get("metadata", {}).get("uid")

    def password(self, name: str = "ours") -> str:
        return base64.b64decode(self.get("Secret", name)["data"]["password"]).decode()

    def edit(self, kind: str, data: Object) -> None:
        """Changes an object's data as `kubectl patch` would."""
        self.cluster.api.send("PATCH", f"{self.path(kind)}/ours?fieldManager=kubectl-patch", {"data": data})

    def objects(self, release: str) -> Object:
        """Returns a release's objects without its name, its password and what the API server has assigned."""
        found = {}
        for kind in PATHS:
            for item in self.cluster.api.items(self.path(kind)):
                if item["metadata"]["name"].startswith(release):
                    marks = {key: item["metadata"].get(key) for key in ("labels", "annotations")}
                    content = sorted(item["data"]) if kind == "Secret" else item.get("spec") or item["data"]
                    found[f"{kind} {item['metadata']['name']}"] = None if kind == "Job" else [marks, content]
        return json.loads(json.dumps(found).replace(release, "NAME"))

    def expect_nowhere(self, *secrets: str) -> None:
        """Checks the output of all commands, and every file that Slipway has written."""
        texts = {"the output": "\n".join(self.cluster.transcript).encode()}
        texts |= {str(path): path.read_bytes() for path in self.cluster.home.rglob("*") if path.is_file() and path.name != "spec.yaml"}
        for form in [form for secret in secrets for form in (secret.encode(), base64.b64encode(secret.encode()))]:
            assert not (places := [place for place, text in texts.items() if form in text]), f"a secret is in {places}"
