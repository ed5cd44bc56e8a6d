"""A stand-in for the part of Hetzner's cloud controller that keeps a load balancer for each Service of type LoadBalancer."""

import json
import os
import re
import subprocess
import sys
import tempfile
import threading
import time

import networks
from api import API
from balancers import CHECK_DEFAULTS
from checks import Object, Refusal, check_shape, valid

UID_LABEL = "hcloud-ccm/service-uid"
EXCLUDED = "node.kubernetes.io/exclude-from-external-load-balancers"
ANNOTATION = "load-balancer.hetzner.cloud/health-check-"
UNITS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600}
POLL_SECONDS = 1


class Setback(Exception):
    """A failure that the next pass may not have."""


def annotated(service: Object, key: str, default: int) -> int:
    """Returns a health check's setting. The real controller parses times as Go durations, so it rejects a number without a unit."""
    text = service["metadata"].get("annotations", {}).get(ANNOTATION + key)
    if text is None:
        return default
    part = r"(\d+(?:\.\d+)?)(ms|s|m|h)"
    if not re.fullmatch(r"\d+" if key == "retries" else f"({part})+", text):
        raise Setback(f"{ANNOTATION}{key} is {text!r}, which isn't {'a number' if key == 'retries' else 'a duration such as 5s'}")
    return int(text) if key == "retries" else int(sum(float(number) * UNITS[unit] for number, unit in re.findall(part, text)))


class Controller:
    def __init__(self, api: API, options: Object) -> None:
        self.api, self.project, self.options = api, api.project, options
        self.ended = threading.Event()
        self.errors: list[str] = []
        # For each Service's UID, when each server was first seen to need adding or removing.
        self.noticed: dict[str, dict[int, float]] = {}
        self.thread = threading.Thread(target=self.loop, daemon=True)
        self.thread.start()

    def loop(self) -> None:
        while not self.ended.is_set():
            try:
                self.make_pass()
            except Exception as error:
                self.record(error)
            self.ended.wait(POLL_SECONDS)

    def record(self, error: Exception) -> None:
        text = error.body["error"]["message"] if isinstance(error, Refusal) else str(error) if isinstance(error, Setback) else repr(error)
        if text not in self.errors and not self.ended.is_set():
            self.errors.append(text)
            print(f"controller: {text}", file=sys.stderr, flush=True)

    def kubectl(self, *arguments: str, text: str = "") -> Object:
        """Callers use --raw, with which kubectl needs no discovery."""
        command = [self.options["kubectl"], f"--kubeconfig={self.options['kubeconfig']}", "--request-timeout=5s", *arguments]
        environment = {key: value for key, value in os.environ.items() if not key.lower().endswith("_proxy")}
        # Some builds of kubectl write a cache there, whatever their options say.
        with tempfile.TemporaryDirectory(prefix="slipway-kubectl-") as home:
            done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=20, env=environment | {"HOME": home})
        if done.returncode != 0:
            raise Setback(f"kubectl {arguments[0]} failed: {done.stderr.strip()}")
        return json.loads(done.stdout)

    def call(self, method: str, path: str, body: Object | None = None) -> Object:
        """Calls the API past the log, the faults and the budget, and waits for the action."""
        if self.ended.is_set():
            raise Setback("the controller was stopped")
        with self.project.lock:
            response = self.api.perform(method, f"/v1/load_balancers{path}", json.dumps(body or {})).body
        while response.get("action", {}).get("status") == "running" and not self.ended.wait(0.02):
            with self.project.lock:
                self.project.advance()
        return response

    def balancer(self, uid: str) -> Object | None:
        return next(iter(self.call("GET", f"?label_selector={UID_LABEL}={uid}")["load_balancers"]), None)

    def make_pass(self) -> None:
        services = {
            service["metadata"]["uid"]: service for service in self.kubectl("get", "--raw", "/api/v1/services")["items"]
            if service["spec"].get("type") == "LoadBalancer" and not service["spec"].get("loadBalancerClass")}
        nodes = self.kubectl("get", "--raw", "/api/v1/nodes")["items"] if services else []
        with self.project.lock:
            known = {f"hcloud://{server['id']}": server for server in self.project.each("servers")}
        members = [(node, known[node["spec"]["providerID"]]) for node in nodes if node["spec"].get("providerID") in known]
        wanted = {server["id"] for node, server in members if EXCLUDED not in node["metadata"].get("labels", {})}
        for uid in [*services, *self.noticed.keys() - services.keys()]:
            try:
                if uid in services:
                    self.keep(services[uid], [server for _, server in members], wanted)
                else:
                    self.delete(uid)
            except (Refusal, Setback) as error:
                self.record(error)

    def delete(self, uid: str) -> None:
        if (balancer := self.balancer(uid)) and not balancer["protection"]["delete"]:
            self.call("DELETE", f"/{balancer['id']}")
        del self.noticed[uid]

    def create(self, uid: str, servers: list[Object]) -> Object:
        with self.project.lock:
            places = [(server, network) for server in servers for network, _ in networks.memberships(self.project, server)]
        if not places:
            raise Setback("no Node has the providerID of a server in a network")
        server, network = places[0]
        return self.call("POST", "", {
            "name": f"a{uid.replace('-', '')}"[:32], "load_balancer_type": "lb11", "location": server["location"]["name"],
            "network": network["id"], "labels": {UID_LABEL: uid}})["load_balancer"]

    def keep(self, service: Object, servers: list[Object], wanted: set[int]) -> None:
        uid = service["metadata"]["uid"]
        self.noticed.setdefault(uid, {})
        balancer = self.balancer(uid) or self.create(uid, servers)
        self.keep_services(service, balancer)
        self.keep_targets(uid, balancer, wanted)
        status = {"ingress": [{"ip": balancer["public_net"]["ipv4"]["ip"], "ipMode": "VIP"}]}
        if service.get("status", {}).get("loadBalancer") != status:
            path = f"/api/v1/namespaces/{service['metadata']['namespace']}/services/{service['metadata']['name']}/status"
            changed = service | {"apiVersion": "v1", "kind": "Service", "status": service.get("status", {}) | {"loadBalancer": status}}
            self.kubectl("replace", "--raw", path, "--validate=false", "-f", "-", text=json.dumps(changed))

    def keep_services(self, service: Object, balancer: Object) -> None:
        spec, actions = service["spec"], f"/{balancer['id']}/actions"
        timing = {key: annotated(service, key, default) for key, default in CHECK_DEFAULTS.items()}
        is_local = spec.get("externalTrafficPolicy") == "Local" and self.options.get("usesHealthCheckNodePort") is not False
        present = {entry["listen_port"]: entry for entry in balancer["services"]}
        for port in (port for port in spec["ports"] if port.get("protocol", "TCP") == "TCP"):
            protocol, checked = ("http", spec["healthCheckNodePort"]) if is_local else ("tcp", port["nodePort"])
            check = timing | {"protocol": protocol, "port": checked}
            old = present.pop(port["port"], None)
            if not old or old["destination_port"] != port["nodePort"] or not check.items() <= old["health_check"].items():
                self.call("POST", f"{actions}/{'update' if old else 'add'}_service", {
                    "protocol": "tcp", "listen_port": port["port"], "destination_port": port["nodePort"],
                    "health_check": check | ({"http": {"path": "/healthz"}} if is_local else {})})
        for number in present:
            self.call("POST", f"{actions}/delete_service", {"listen_port": number})

    def keep_targets(self, uid: str, balancer: Object, wanted: set[int]) -> None:
        """Removes targets before it adds any, as the real controller does."""
        present, now = {target["server"]["id"] for target in balancer["targets"]}, time.monotonic()
        noticed = self.noticed[uid] = {server: self.noticed[uid].get(server, now) for server in present ^ wanted}
        for server in sorted(noticed, key=lambda server: (server in wanted, server)):
            if now >= noticed[server] + (self.options.get("delaySeconds") or 0):
                verb, more = ("add", {"use_private_ip": True}) if server in wanted else ("remove", {})
                self.call("POST", f"/{balancer['id']}/actions/{verb}_target", {"type": "server", "server": {"id": server}} | more)
                del noticed[server]


class Switch:
    """The command `controller`. It runs without the project's lock, because it waits for the previous loop."""

    def __init__(self, api: API) -> None:
        self.api, self.lock = api, threading.Lock()
        self.running: Controller | None = None

    def __call__(self, body: Object) -> Object:
        if body:
            check_shape(body, {"kubectl!": str, "kubeconfig!": str, "delaySeconds": (int, float), "usesHealthCheckNodePort": bool})
            valid(os.path.isfile(body["kubectl"]) and os.access(body["kubectl"], os.X_OK), "kubectl", "must be the path of a program")
            valid(os.path.isfile(body["kubeconfig"]), "kubeconfig", "must be the path of a file")
        with self.lock:
            if previous := self.running:
                previous.ended.set()
                previous.thread.join()
            self.running = Controller(self.api, body) if body else None
        return {"errors": previous.errors if previous else []}
