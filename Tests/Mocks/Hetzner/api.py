"""Answers a request to Hetzner's API: the token, the request budget, faults, lists and pages."""

import json
import math
import re
import secrets
import time
import urllib.parse
from dataclasses import dataclass, field

import balancers  # noqa: F401, because importing it registers its operations
import catalog
import resources  # noqa: F401, because importing it registers the other operations
from checks import Object, Refusal, check_shape, require, selector, valid
from fields import FieldChange
from project import KINDS, OPERATIONS, Project

BUDGET = 3600
# The fields that each list can be filtered by, besides the labels.
FILTERS = {
    "servers": ["name", "status"], "ssh_keys": ["name", "fingerprint"], "placement_groups": ["name", "type"], "volumes": ["name", "status"],
    "primary_ips": ["name", "ip"], "images": ["name", "type", "status", "architecture"], "members": ["type", "status", "subnet"],
    "actions": ["id", "status"],
}


@dataclass
class Response:
    status: int
    body: Object | None
    headers: dict[str, str] = field(default_factory=dict)
    # Whether the connection closes without it.
    is_lost: bool = False


class API:
    def __init__(self, project: Project) -> None:
        self.project = project
        self.token, self.read_only_token = secrets.token_hex(32), secrets.token_hex(32)
        self.log: list[Object] = []
        self.faults: list[Object] = []
        self.field_change = FieldChange([])
        self.refilled = time.monotonic()

    def answer(self, method: str, url: str, headers: dict[str, str], text: str) -> Response:
        """Answers a client. The caller holds the project's lock until it has encoded the response."""
        name, fault = operation_name(method, url), {}
        try:
            scheme, _, token = headers.get("authorization", "").partition(" ")
            require(scheme == "Bearer" and token in (self.token, self.read_only_token), "unauthorized", "unable to authenticate")
            self.refill()
            require(self.project.settings["budget"] >= 1, "rate_limit_exceeded", f"limit of {BUDGET} requests per hour reached")
            self.project.settings["budget"] -= 1
            require(method == "GET" or token == self.token, "token_readonly", "the token is read-only")
            fault = self.take_fault(name)
            require(fault.get("kind") != "error", fault.get("code", ""), "injected fault")
            require(not text or headers.get("content-type", "").startswith("application/json"), "json_error", "the body isn't JSON")
            self.project.doom = fault["code"] if fault.get("kind") == "action" else None
            response = self.perform(method, url, text)
            if response.body and self.field_change.fields:
                response.body = self.field_change.apply(response.body)
        except Refusal as refusal:
            response = Response(refusal.status, refusal.body)
        finally:
            self.project.doom = None
        code = (response.body or {}).get("error", {}).get("code")
        self.log.append({"operation": name, "url": url, "body": text, "status": response.status, "code": code})
        left = self.project.settings["budget"]
        response.is_lost = fault.get("kind") == "lost"
        response.headers = {
            "RateLimit-Limit": str(BUDGET), "RateLimit-Remaining": str(int(left)), "X-Correlation-Id": secrets.token_hex(8),
            "RateLimit-Reset": str(math.ceil(time.time() + BUDGET - left)),
        }
        return response

    def refill(self) -> None:
        settings, now = self.project.settings, time.monotonic()
        settings["budget"] = min(BUDGET, settings["budget"] + (now - self.refilled) * settings["refillPerSecond"])
        self.refilled = now

    def take_fault(self, name: str) -> Object:
        for fault in self.faults:
            if fault["count"] > 0 and fault["operation"] in (name, "*", None if name.startswith("GET ") else "mutating"):
                if fault["after"] == 0:
                    fault["count"] -= 1
                    return fault
                fault["after"] -= 1
        return {}

    def perform(self, method: str, url: str, text: str) -> Response:
        project, name = self.project, operation_name(method, url)
        project.advance()
        path, _, query_text = url.partition("?")
        require(path.startswith("/v1/"), "not_found", "not found")
        kind, *rest = path.removeprefix("/v1/").split("/")
        require(kind != "datacenters", "deprecated_api_endpoint", "this API endpoint was removed")
        if name == "GET /pricing":
            return Response(200, {"pricing": catalog.pricing(project.each("server_types"))})
        require(kind in project.all, "not_found", "not found")
        item = None
        if rest and rest[0].isdecimal():
            item = project.all[kind].get(int(rest[0]))
            require(item, "not_found", f"{kind[:-1]} with ID '{rest[0]}' not found")
        query = urllib.parse.parse_qs(query_text, keep_blank_values=True)
        if method == "GET":
            return Response(200, self.read(name.removeprefix(f"GET /{kind}"), kind, item, query))
        valid(not query, "query", "only GET has parameters")
        try:
            body = json.loads(text or "{}")
        except ValueError:
            raise Refusal("json_error", "invalid JSON") from None
        if kind in KINDS and name == f"PUT /{kind}/{{id}}":
            return Response(200, self.update(kind, item, body))
        if name == f"POST /{kind}/{{id}}/actions/change_protection" and kind in KINDS and "protection" in item:
            return Response(201, self.protect(kind, item, body))
        require(name in OPERATIONS, "not_found", f"this mock has no {name}")
        handler, shape = OPERATIONS[name]
        check_shape(body, shape)
        require(method != "DELETE" or not item.get("protection", {}).get("delete"), "protected", f"{kind[:-1]} is protected")
        result = handler(project, item, body)
        return Response(201 if method == "POST" else 200 if result else 204, result)

    def protect(self, kind: str, item: Object, body: Object) -> Object:
        check_shape(body, dict.fromkeys(item["protection"], bool))
        wanted = item["protection"] | {key: value for key, value in body.items() if value is not None}
        valid(len(set(wanted.values())) == 1, "rebuild", "delete and rebuild must have the same value")
        return {"action": self.project.act("change_protection", {kind[:-1]: item}, lambda: item.update(protection=wanted))}

    def update(self, kind: str, item: Object, body: Object) -> Object:
        """Replaces the name or all labels."""
        check_shape(body, {"name": str, "labels": dict} | ({"description": str} if "description" in item else {}))
        self.project.check_name_and_labels(kind, body, item)
        item.update({key: value for key, value in body.items() if value is not None})
        return {kind[:-1]: self.project.show(kind, item)}

    def read(self, rest: str, kind: str, item: Object | None, query: dict[str, list[str]]) -> Object:
        project = self.project
        if rest == "/{id}":
            valid(not query, "query", "this operation has no parameters")
            return {kind[:-1]: project.show(kind, item)}
        if rest == "/{id}/members" and kind == "networks":
            return self.page("members", item["_members"], query)
        if rest == "/{id}/actions":
            return self.page("actions", [a for a in project.each("actions") if any(r["id"] == item["id"] for r in a["resources"])], query)
        require(not rest, "not_found", "not found")
        if kind == "actions":
            valid(0 < len(query.get("id", [])) <= 50 and query.keys() == {"id"}, "id", "needs 1 to 50 IDs, and nothing else")
            return {"actions": [action for action in project.each(kind) if str(action["id"]) in query["id"]]}
        return self.page(kind, project.each(kind), query)

    def page(self, kind: str, items: list[Object], query: dict[str, list[str]]) -> Object:
        filters = FILTERS.get(kind, ["name"])
        others = ["label_selector"] * (kind in KINDS) + ["label_selector", "include_deprecated"] * (kind == "images")
        for key in query.keys() - {*filters, *others, "page", "per_page", "sort"}:
            valid(False, key, "is not a known parameter")
        for key in ("page", "per_page"):
            valid(re.fullmatch("[1-9][0-9]*", query.get(key, ["1"])[0]), key, "must be a positive number")
        matches = selector(query.get("label_selector", [""])[0])
        found = [i for i in items if matches(i.get("labels", {})) and all(str(i[key]) in query[key] for key in filters if key in query)]
        for order in reversed(query.get("sort", [])):
            key, _, direction = order.partition(":")
            valid(direction in ("", "asc", "desc") and key in ("id", "name", "created"), "sort", "is not a known order")
            found.sort(key=lambda entry, key=key: entry.get(key, 0), reverse=direction == "desc")
        number = int(query.get("page", ["1"])[0])
        size = min(int(query.get("per_page", ["25"])[0]), int(self.project.settings["pageSize"]))
        last = max(1, math.ceil(len(found) / size))
        pagination = {
            "page": number, "per_page": size, "previous_page": number - 1 or None, "next_page": number + 1 if number < last else None,
            "last_page": last, "total_entries": len(found),
        }
        shown = [self.project.show(kind, entry) for entry in found[(number - 1) * size:number * size]]
        return {kind: shown, "meta": {"pagination": pagination}}


def operation_name(method: str, url: str) -> str:
    return f"{method} {re.sub(r'/[0-9]+(?=/|$)', '/{id}', url.partition('?')[0].removeprefix('/v1'))}"
