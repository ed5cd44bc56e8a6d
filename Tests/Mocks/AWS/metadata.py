"""An instance's metadata service, version 2, as far as it lends the credentials of the instance's role.

It listens on the machine's own loopback address. Programs are told so, and none asks at AWS' own address."""

import json
import secrets
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from moto.core import DEFAULT_ACCOUNT_ID
from moto.sts.models import sts_backends

from machines import host

ADDRESS = ("127.0.0.1", 8254)
URL = "http://%s:%d" % ADDRESS
TTL = "X-aws-ec2-metadata-token-ttl-seconds"
ROLES = "/latest/meta-data/iam/security-credentials/"


def documents(machine):
    """What is to be had, by path. Whoever calls holds moto's turn: clients wait only a second, so no request waits for it."""
    if not machine.role:
        return {}
    lent = sts_backends[DEFAULT_ACCOUNT_ID]["aws"].assume_role(
        region_name="us-east-1", role_session_name=machine.id, role_arn=machine.role, policy=None, duration=6 * 3600, external_id=None)
    name = machine.role.rpartition("/")[2]
    return {ROLES: name, ROLES + name: json.dumps({
        "Code": "Success", "Type": "AWS-HMAC", "AccessKeyId": lent.access_key_id, "SecretAccessKey": lent.secret_access_key,
        "Token": lent.session_token, "Expiration": lent.expiration.strftime("%Y-%m-%dT%H:%M:%SZ")}, indent=2)}


class Metadata:
    def __init__(self, namespace, found):
        token = secrets.token_urlsafe()

        class Handler(BaseHTTPRequestHandler):
            def do_PUT(self):
                asks = self.path == "/latest/api/token" and self.headers.get(TTL)
                self._answer(*((200, token) if asks else (400, "")))

            def do_GET(self):
                if self.headers.get("X-aws-ec2-metadata-token") != token:
                    self._answer(401, "")
                else:
                    self._answer(200 if self.path in found else 404, found.get(self.path, ""))

            def _answer(self, status, text):
                self.send_response(status)
                if self.command == "PUT" and status == 200:
                    # The SDK for Go rejects a token without it.
                    self.send_header(TTL, self.headers[TTL])
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text.encode())

            def log_message(self, *_):
                pass

        self.server = host.in_namespace(namespace, lambda: ThreadingHTTPServer(ADDRESS, Handler))
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self):
        """Its socket would keep the machine's namespace alive."""
        self.server.shutdown()
        self.server.server_close()
