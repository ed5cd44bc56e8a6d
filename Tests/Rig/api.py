"""A small client for the rig's API server."""

import http.client
import json
import ssl
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

Object = dict[str, Any]
INTERRUPTED = "Interrupted"


class API:
    def __init__(self, port: int, certificate: Path, key: Path) -> None:
        self.port = port
        self.certificate = certificate
        self.key = key
        self.tls = ssl.create_default_context(cafile=certificate)
        self.tls.load_cert_chain(certificate, key)
        self.local = threading.local()

    def connect(self) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection("127.0.0.1", self.port, context=self.tls)

    def send(self, method: str, path: str, body: Object | None = None) -> Object:
        """Returns an empty object after a 404 or a 409, which mean that someone else was faster."""
        # The server closes idle connections.
        if time.monotonic() - getattr(self.local, "used", float("-inf")) > 30:
            self.local.connection = self.connect()
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        self.local.connection.request(method, path, body and json.dumps(body), {"Content-Type": kind})
        response = self.local.connection.getresponse()
        text = response.read()
        self.local.used = time.monotonic()
        if response.status == 429:
            time.sleep(0.5)
            return self.send(method, path, body)
        if response.status in (404, 409):
            return {}
        if response.status >= 300:
            raise OSError(f"{method} {path}: {text.decode()}")
        return json.loads(text)

    def items(self, path: str) -> list[Object]:
        return self.send("GET", path).get("items", [])

    def events(self, path: str, labels: str = "") -> Iterator[Object]:
        """The server ends a watch that falls behind, so this continues from the last event."""
        version = ""
        while True:
            connection = self.connect()
            connection.request("GET", f"{path}?watch=1&timeoutSeconds=86400&labelSelector={labels}&resourceVersion={version}")
            for event in map(json.loads, connection.getresponse()):
                if event["type"] == "ERROR":
                    raise OSError(f"the watch of {path} has ended: {event['object']['message']}")
                version = event["object"]["metadata"]["resourceVersion"]
                yield event


class Watch:
    """Keeps a copy of a collection, and reports each of its states."""

    def __init__(self, api: API, path: str, changed: Callable[[list[Object]], None] = lambda _: None) -> None:
        self.objects: list[Object] = []
        # This waits until the server's cache is ready.
        api.items(path)
        threading.Thread(target=self.follow, args=(api, path, changed), daemon=True).start()

    def follow(self, api: API, path: str, changed: Callable[[list[Object]], None]) -> None:
        known: dict[str, Object] = {}
        for event in api.events(path):
            uid = event["object"]["metadata"]["uid"]
            known[uid] = event["object"]
            if event["type"] == "DELETED":
                del known[uid]
            self.objects = list(known.values())
            changed(self.objects)


def holds_within(seconds: float, condition: Callable[[], object]) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.1)
    return True


def wait_until(what: str, condition: Callable[[], object]) -> None:
    if not holds_within(180, condition):
        raise TimeoutError(f"timed out waiting until {what}")


def condition_of(item: Object, kind: str) -> Object:
    return next((entry for entry in item.get("status", {}).get("conditions", []) if entry["type"] == kind), {})


def app_of(pod: Object) -> str | None:
    """Returns None for the pods with which Slipway pulls images."""
    return pod["metadata"].get("labels", {}).get("app")


def works(pod: Object) -> bool:
    """Returns whether the pod is ready, or has been and only waits for something that will pass."""
    return is_ready(pod) or condition_of(pod, "Ready").get("reason") == INTERRUPTED and "deletionTimestamp" not in pod["metadata"]


def is_ready(pod: Object) -> bool:
    return condition_of(pod, "Ready").get("status") == "True" and "deletionTimestamp" not in pod["metadata"]
