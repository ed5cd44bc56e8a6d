#!/usr/bin/python3 -I
"""Does a part of the work of three programs where no package has them: cluster DNS (CoreDNS), the
provisioner of volumes on local machines (local-path-provisioner) and an ingress controller. It is started as they are, with their
rights, and is as ready as they are. For the demo and the tests alone.
"""
import base64
import http.client
import http.server
import json
import os
import signal
import socketserver
import ssl
import struct
import sys
import tempfile
import threading
import time

import yaml

ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
CORE = "/api/v1"


# ---- the API ---------------------------------------------------------------


def ask(method, path, body=None):
    """The API's answer; None where there is no such object."""
    context = ssl.create_default_context(cafile=f"{ACCOUNT}/ca.crt")
    address = os.environ["KUBERNETES_SERVICE_HOST"], int(os.environ["KUBERNETES_SERVICE_PORT"])
    with open(f"{ACCOUNT}/token") as file:
        headers = {"Authorization": f"Bearer {file.read()}", "Content-Type": "application/json"}
    connection = http.client.HTTPSConnection(*address, context=context, timeout=10)
    try:
        connection.request(method, path, json.dumps(body) if body else None, headers)
        response = connection.getresponse()
        found = json.loads(response.read())
    finally:
        connection.close()
    if response.status == 404:
        return None
    if response.status >= 400:
        raise OSError(f"{method} {path}: {found.get('message')}")
    return found


lists = {}  # by path: when it was read, and what it was


def items(path):
    """A list of the API's, a second old at most. Where the API is silent, the last one serves."""
    when, found = lists.get(path, (0, None))
    if time.monotonic() - when > 1:
        try:
            found = ask("GET", path)["items"]
        except OSError:
            if found is None:
                raise
        lists[path] = time.monotonic(), found
    return found


def find(path, name, namespace=None):
    for item in items(path):
        if item["metadata"]["name"] == name and item["metadata"].get("namespace") == namespace:
            return item
    return None


def serve(server):
    threading.Thread(target=server.serve_forever, daemon=True).start()


class Health(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


# ---- names -----------------------------------------------------------------

NO_ERROR, NO_SUCH_NAME = 0, 3


def addresses(labels):
    """Those of a Service, or of a pod of one that has no address; None for names of no Service."""
    *pod, service, namespace = labels
    found = find(f"{CORE}/services", service, namespace)
    if not found or len(pod) > 1:
        return None
    if not pod and found["spec"]["clusterIP"] != "None":
        return [found["spec"]["clusterIP"]]
    ready = [
        address
        for subset in (find(f"{CORE}/endpoints", service, namespace) or {}).get("subsets") or []
        for address in subset.get("addresses") or []
        if not pod or address.get("hostname") == pod[0]
    ]
    return [address["ip"] for address in ready] or (None if pod else [])


def answer(message):
    """To a question of one name, as RFC 1035 has it."""
    number, flags = struct.unpack("!HH", message[:4])
    labels, end = [], 12
    while length := message[end]:
        labels.append(message[end + 1 : end + 1 + length].decode().lower())
        end += 1 + length
    kind = struct.unpack("!H", message[end + 1 : end + 3])[0]
    found, status = [], NO_SUCH_NAME
    if labels[-2:] == ["cluster", "local"]:
        known = addresses(labels[:-3]) if labels[-3:-2] == ["svc"] and len(labels) > 4 else None
        status = NO_SUCH_NAME if known is None else NO_ERROR
        found = (known or []) if kind == 1 else []
    records = b"".join(struct.pack("!HHHIH4B", 0xC00C, 1, 1, 5, 4, *map(int, ip.split("."))) for ip in found)
    head = struct.pack("!HHHHHH", number, 0x8480 | flags & 0x100 | status, 1, len(found), 0, 0)
    return head + message[12 : end + 5] + records


class Datagram(socketserver.BaseRequestHandler):
    def handle(self):
        message, socket = self.request
        socket.sendto(answer(message), self.client_address)


class Stream(socketserver.StreamRequestHandler):
    def handle(self):
        while length := self.rfile.read(2):
            reply = answer(self.rfile.read(*struct.unpack("!H", length)))
            self.wfile.write(struct.pack("!H", len(reply)) + reply)


def names():
    serve(socketserver.ThreadingUDPServer(("", 53), Datagram))
    serve(socketserver.ThreadingTCPServer(("", 53), Stream))
    serve(http.server.ThreadingHTTPServer(("", 8080), Health))
    while True:
        try:
            items(f"{CORE}/services")
            break
        except OSError as error:
            print(error, flush=True)
            time.sleep(0.5)
    http.server.ThreadingHTTPServer(("", 8181), Health).serve_forever()


# ---- volumes ---------------------------------------------------------------

PROVISIONER = "rancher.io/local-path"


class Volumes:
    """Makes and removes a folder for each claim, by a pod that runs the script of its configuration."""

    def __init__(self, settings):
        self.namespace = os.environ["POD_NAMESPACE"]
        self.settings = settings
        data = ask("GET", f"{CORE}/namespaces/{self.namespace}/configmaps/{settings}")["data"]
        config = json.loads(data["config.json"])
        self.is_shared = "sharedFileSystemPath" in config
        if self.is_shared:
            self.root = config["sharedFileSystemPath"]
        else:
            self.root = next(it["paths"][0] for it in config["nodePathMap"] if it["node"] == "DEFAULT_PATH_FOR_NON_LISTED_NODES")
        self.pod = yaml.safe_load(data["helperPod.yaml"])

    def run(self, script, folder, node=None):
        name = f"{script}-{os.path.basename(folder)}".replace("_", "-")[:63].rstrip("-")
        pod = json.loads(json.dumps(self.pod))
        pod["metadata"] = {"name": name, "namespace": self.namespace}
        spec = pod["spec"]
        spec |= {"restartPolicy": "Never", "volumes": [
            {"name": "data", "hostPath": {"path": self.root, "type": "DirectoryOrCreate"}},
            {"name": "script", "configMap": {"name": self.settings}},
        ]}
        if node:
            spec["nodeName"] = node
        spec["containers"][0] |= {
            "command": ["/bin/sh", f"/script/{script}"],
            "env": [{"name": "VOL_DIR", "value": folder}],
            "volumeMounts": [{"name": "data", "mountPath": self.root}, {"name": "script", "mountPath": "/script"}],
        }
        pods = f"{CORE}/namespaces/{self.namespace}/pods"
        if not ask("GET", f"{pods}/{name}"):
            ask("POST", pods, pod)
        phase, deadline = "", time.monotonic() + 60
        while phase not in ("Succeeded", "Failed") and time.monotonic() < deadline:
            time.sleep(0.2)
            phase = ask("GET", f"{pods}/{name}")["status"].get("phase")
        ask("DELETE", f"{pods}/{name}?gracePeriodSeconds=0")
        if phase != "Succeeded":
            raise OSError(f"{script} of {folder} ended as {phase}")

    def provision(self, claim, kind):
        about, spec = claim["metadata"], claim["spec"]
        name = f"pvc-{about['uid']}"
        folder = f"{self.root}/{name}_{about['namespace']}_{about['name']}"
        node = about["annotations"]["volume.kubernetes.io/selected-node"]
        self.run("setup", folder, node)
        term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}]}
        affinity = {} if self.is_shared else {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}
        ask("POST", f"{CORE}/persistentvolumes", {
            "metadata": {"name": name, "annotations": {"pv.kubernetes.io/provisioned-by": PROVISIONER}},
            "spec": {
                "accessModes": spec["accessModes"],
                "capacity": {"storage": spec["resources"]["requests"]["storage"]},
                "claimRef": {"kind": "PersistentVolumeClaim", "apiVersion": "v1"} | {key: about[key] for key in ("namespace", "name", "uid")},
                "hostPath": {"path": folder, "type": "DirectoryOrCreate"},
                "persistentVolumeReclaimPolicy": kind["reclaimPolicy"],
                "storageClassName": kind["metadata"]["name"],
            } | affinity,
        })

    def look(self):
        kinds = {
            kind["metadata"]["name"]: kind
            for kind in ask("GET", "/apis/storage.k8s.io/v1/storageclasses")["items"]
            if kind["provisioner"] == PROVISIONER
        }
        volumes = ask("GET", f"{CORE}/persistentvolumes")["items"]
        there = {volume["metadata"]["name"] for volume in volumes}
        for claim in ask("GET", f"{CORE}/persistentvolumeclaims")["items"]:
            about, kind = claim["metadata"], kinds.get(claim["spec"].get("storageClassName"))
            is_placed = "volume.kubernetes.io/selected-node" in about.get("annotations", {})
            if kind and is_placed and claim["status"].get("phase") == "Pending" and f"pvc-{about['uid']}" not in there:
                self.provision(claim, kind)
        for volume in volumes:
            spec, name = volume["spec"], volume["metadata"]["name"]
            is_released = volume["status"].get("phase") == "Released" and spec["persistentVolumeReclaimPolicy"] == "Delete"
            if is_released and volume["metadata"].get("annotations", {}).get("pv.kubernetes.io/provisioned-by") == PROVISIONER:
                node = None if self.is_shared else spec["nodeAffinity"]["required"]["nodeSelectorTerms"][0]["matchExpressions"][0]["values"][0]
                self.run("teardown", spec["hostPath"]["path"], node)
                ask("DELETE", f"{CORE}/persistentvolumes/{name}")


def volumes(settings):
    serve(http.server.ThreadingHTTPServer(("", 8080), Health))
    while True:
        try:
            provisioner = Volumes(settings)
            while True:
                provisioner.look()
                time.sleep(0.5)
        except OSError as error:
            print(error, flush=True)
            time.sleep(0.5)


# ---- ingress ---------------------------------------------------------------

INGRESSES = "/apis/networking.k8s.io/v1/ingresses"


class Proxy(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def backend(self):
        """The Service of the longest path that the ingress of this host has for the request."""
        host, path = self.headers.get("Host", "").split(":")[0], self.path.split("?")[0]
        found = []
        for ingress in items(INGRESSES):
            for rule in ingress["spec"].get("rules") or []:
                if rule.get("host", host) == host:
                    found += [(part["path"], part["backend"]["service"], ingress) for part in rule["http"]["paths"]]
        found = [entry for entry in found if f"{path}/".startswith(f"{entry[0].rstrip('/')}/")]
        if not found:
            return None
        _, service, ingress = max(found, key=lambda entry: len(entry[0]))
        spec = find(f"{CORE}/services", service["name"], ingress["metadata"]["namespace"])["spec"]
        ports = [port["port"] for port in spec["ports"] if port.get("name") == service["port"].get("name")]
        return spec["clusterIP"], service["port"].get("number") or ports[0]

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        backend = self.backend()
        status, headers, reply = 404, [], b"no ingress has this host and path\n"
        if backend:
            connection = http.client.HTTPConnection(*backend, timeout=60)
            connection.request(self.command, self.path, body, dict(self.headers) | {"Connection": "close"})
            response = connection.getresponse()
            status, headers, reply = response.status, response.getheaders(), response.read()
            connection.close()
        self.send_response(status)
        for name, value in headers:
            if name.lower() not in ("connection", "content-length", "date", "server", "transfer-encoding"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(reply)))
        self.end_headers()
        self.wfile.write(reply)

    do_GET = do_POST = do_PUT = do_DELETE = forward


def with_certificate(connection, host, _):
    """Gives a connection the certificate of the ingress that has its host."""
    for ingress in items(INGRESSES):
        for part in ingress["spec"].get("tls") or []:
            secret = find(f"{CORE}/secrets", part["secretName"], ingress["metadata"]["namespace"])
            if host in part.get("hosts", []) and secret:
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                with tempfile.NamedTemporaryFile(dir="/dev/shm") as file:
                    file.write(b"".join(base64.b64decode(secret["data"][name]) for name in ("tls.key", "tls.crt")))
                    file.flush()
                    context.load_cert_chain(file.name)
                connection.context = context
                return


def ingress():
    secure = http.server.ThreadingHTTPServer(("", 443), Proxy)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.sni_callback = with_certificate
    # The handshake is for the connection's own thread.
    secure.socket = context.wrap_socket(secure.socket, server_side=True, do_handshake_on_connect=False)
    serve(secure)
    http.server.ThreadingHTTPServer(("", 80), Proxy).serve_forever()


if __name__ == "__main__":
    # Process 1 ignores a signal that it has no handler for.
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    if sys.argv[0].endswith("coredns"):
        names()
    elif sys.argv[0].endswith("local-path-provisioner"):
        volumes(sys.argv[sys.argv.index("--configmap-name") + 1])
    else:
        ingress()
