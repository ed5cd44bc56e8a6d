"""An operator that owns its pods directly, as many database operators do."""

from api import API, Object, Watch, app_of, wait_until

PATH = "/apis/rig.slipway.dev/v1/herds"
DEFINITION = {
    "metadata": {"name": "herds.rig.slipway.dev"},
    "spec": {
        "group": "rig.slipway.dev", "scope": "Namespaced", "names": {"plural": "herds", "kind": "Herd"},
        "versions": [{
            "name": "v1", "served": True, "storage": True,
            "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}}


class Operator:
    def __init__(self, api: API) -> None:
        api.send("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", DEFINITION)
        wait_until("the API serves the operator's kind", lambda: api.send("GET", PATH))
        self.api = api
        self.herds = Watch(api, PATH)
        self.is_paused = False

    def step(self, namespace: str, pods: list[Object]) -> None:
        path = f"/api/v1/namespaces/{namespace}/pods"
        for herd in self.herds.objects:
            if self.is_paused or herd["metadata"]["namespace"] != namespace:
                continue
            name, template = herd["metadata"]["name"], herd["spec"]["template"]
            wanted = {f"{name}-{number}" for number in range(herd["spec"]["replicas"])}
            found = {pod["metadata"]["name"] for pod in pods if app_of(pod) == name}
            owner = {"apiVersion": herd["apiVersion"], "kind": "Herd", "name": name, "uid": herd["metadata"]["uid"], "controller": True}
            for pod in wanted - found:
                metadata = {**template["metadata"], "name": pod, "ownerReferences": [owner]}
                self.api.send("POST", path, {"metadata": metadata, "spec": template["spec"]})
            for pod in found - wanted:
                self.api.send("DELETE", f"{path}/{pod}")
