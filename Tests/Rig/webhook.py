"""A webhook on new pods that fails closed. It listens on its Service's loopback address, and answers while it has a ready pod."""

import base64
import json
import ssl
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from api import is_ready
from cluster import Cluster
from workloads import App

CONFIGURATIONS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"


class Webhook:
    def __init__(self, cluster: Cluster, app: App, covers_itself: bool) -> None:
        self.cluster = cluster
        self.app = app
        self.refusals = 0
        self.services = f"/api/v1/namespaces/{cluster.namespace}/services"
        folder, webhook = cluster.control_plane.folder, self
        cluster.control_plane.run(
            "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "hook.key",
            "-out", "hook.crt", "-subj", "/CN=hook", "-addext", f"subjectAltName=DNS:{app.name}.{cluster.namespace}.svc")

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                if not any(map(is_ready, cluster.pods(app.name))):
                    webhook.refusals += 1
                    return
                response = {"uid": review.pop("request")["uid"], "allowed": True}
                self.send_response(200)
                self.send_header("Content-Type", "application/json")
                self.end_headers()
                self.wfile.write(json.dumps({**review, "response": response}).encode())

            def log_message(self, *_: object) -> None:
                pass

        spec = {"selector": {"app": app.name}, "ports": [{"port": 1}]}
        address = cluster.api.send("POST", self.services, {"metadata": {"name": app.name}, "spec": spec})["spec"]["clusterIP"]
        self.server = ThreadingHTTPServer((address, 0), Handler)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(folder / "hook.crt", folder / "hook.key")
        self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        port = self.server.server_port
        cluster.api.send("PATCH", f"{self.services}/{app.name}", {"spec": {"ports": [{"port": port}]}})
        spared = [] if covers_itself else [{"key": "app", "operator": "NotIn", "values": [app.name]}]
        cluster.transcript.append(f"a webhook that covers itself: {covers_itself}")
        cluster.api.send("POST", CONFIGURATIONS, {"metadata": {"name": app.name}, "webhooks": [{
            "name": "hook.rig.slipway.dev", "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "objectSelector": {"matchExpressions": spared},
            "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}],
            "clientConfig": {
                "service": {"namespace": cluster.namespace, "name": app.name, "port": port},
                "caBundle": base64.b64encode((folder / "hook.crt").read_bytes()).decode()}}]})

    def remove(self) -> None:
        for path in (CONFIGURATIONS, self.services):
            self.cluster.api.send("DELETE", f"{path}/{self.app.name}")
        self.server.shutdown()
        self.server.server_close()
