"""The commands that tests send to /mock/VERB. README.md describes them."""

import collections
import json
import time
from collections.abc import Callable
from datetime import datetime, timezone

from api import API
from checks import Object, check_shape, valid
from fields import FieldChange
from project import KINDS, timestamp


def call(api: API, body: Object) -> object:
    project = api.project
    before = {id(entry) for entry in project.pending}
    response = api.perform(body["method"], f"/v1{body['path']}", json.dumps(body.get("body", {})))
    for entry in project.pending:
        if id(entry) not in before:
            entry.due = time.monotonic()
    project.advance()
    return response.body


def add_fault(api: API, body: Object) -> None:
    check_shape(body, {"operation!": str, "kind!": {"error", "lost", "action"}, "code": str, "after": int, "count": int})
    api.faults.append({"after": 0, "count": 1, "code": "server_error"} | body)


def change_fields(api: API, body: Object) -> None:
    api.field_change = FieldChange(**body)


def change_settings(api: API, body: Object) -> None:
    check_shape(body, dict.fromkeys(api.project.settings, (int, float)))
    valid(1 <= body.get("pageSize", 1) <= 50, "pageSize", "must be between 1 and 50")
    api.refill()
    api.project.settings.update(body)


def sell_out(api: API, body: Object) -> None:
    kind = api.project.named("server_types", body["type"], "type")
    for offer in kind["locations"]:
        if body.get("location") in (None, "", offer["name"]):
            api.project.sold_out.add((kind["name"], offer["name"]))
            offer["available"] = not body.get("listed", True)


def restock(api: API, _: Object) -> None:
    api.project.sold_out.clear()
    for kind in api.project.each("server_types"):
        for offer in kind["locations"]:
            offer["available"] = True


def withdraw(api: API, body: Object) -> None:
    """Servers keep their own reference to a type and an image, so they go on showing them."""
    check_shape(body, {"type": str, "location": str, "image": str})
    valid(body and ("image" not in body or len(body) == 1), "image", "name an image, or a type, a location or both")
    project = api.project
    if "image" in body:
        project.named("images", body["image"], "image")
        project.all["images"] = {number: image for number, image in project.all["images"].items() if image["name"] != body["image"]}
    elif "location" in body:
        name = project.named("locations", body["location"], "location")["name"]
        for kind in [project.named("server_types", body["type"], "type")] if "type" in body else project.each("server_types"):
            kind["locations"] = [offer for offer in kind["locations"] if offer["name"] != name]
            kind["prices"] = [price for price in kind["prices"] if price["location"] != name]
    else:
        project.remove("server_types", project.named("server_types", body["type"], "type"))


def deprecate(api: API, body: Object) -> None:
    check_shape(body, {"type!": str, "location": str, "unavailableAfter!": str})
    try:
        end = datetime.fromisoformat(body["unavailableAfter"].replace("Z", "+00:00"))
    except ValueError:
        end = None
    valid(end and end.tzinfo, "unavailableAfter", "must be a time such as 2027-03-01T00:00:00Z")
    kind = api.project.named("server_types", body["type"], "type")
    offers = [offer for offer in kind["locations"] if body.get("location") in (None, "", offer["name"])]
    valid(offers, "location", "doesn't have this type")
    for offer in offers:
        offer["deprecation"] = {"announced": timestamp(), "unavailable_after": f"{end.astimezone(timezone.utc):%Y-%m-%dT%H:%M:%SZ}"}


def override_health(api: API, body: Object) -> None:
    check_shape(body, {"server!": (str, int), "status": {"healthy", "unhealthy", "unknown"}})
    server(api, body)["_health"] = body.get("status")


def server(api: API, body: Object) -> Object:
    return api.project.named("servers", body["server"], "server")


# These run with the project's lock.
COMMANDS: dict[str, Callable[[API, Object], object]] = {
    "log": lambda api, _: api.log,
    "calls": lambda api, _: collections.Counter(entry["operation"] for entry in api.log),
    "reset": lambda api, _: api.log.clear(),
    "resources": lambda api, _: sorted(f"{kind}/{item['name']}" for kind in KINDS for item in api.project.each(kind)),
    "call": call,
    "fault": add_fault,
    "nofault": lambda api, _: api.faults.clear(),
    "fields": change_fields,
    "set": change_settings,
    "sellout": sell_out,
    "restock": restock,
    "withdraw": withdraw,
    "deprecate": deprecate,
    "health": override_health,
    "status": lambda api, body: server(api, body).update(status=body["status"]),
    "lock": lambda api, body: api.project.act("migrate_server", {"server": server(api, body)}, seconds=body["seconds"]),
    "readonly": lambda api, _: {"token": api.read_only_token},
}
