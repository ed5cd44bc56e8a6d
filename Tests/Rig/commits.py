"""Generates the commits of a repository with an operator and two applications, whose charts are in `history`."""

import copy
from dataclasses import dataclass, field
from random import Random

from api import Object
from workloads import CRASH

OPERATOR = "operator"
APPS = ("shop", "blog")
# The choices for each value of an application. None leaves it out.
GOOD: dict[str, list[object]] = {
    "note": ["first", "second"], "variable": ["COLOR", "REGION"], "port": [9090, 9091], "mount": ["/cache", "/scratch"],
    "settings": ["plain", "fancy"], "token": ["token-one", "token-two"], "verbs": [["get", "list"]], "cpu": ["0.01", "0.02"],
    "probe": [{"exec": {"command": ["true"]}}, {"httpGet": {"port": 80}}], "recreate": [True], "database": [True],
    "account": ["reader"],
    "widget": [{"size": "s"}, {"size": "s", "public": True, "backup": {"to": "wrong"}}, {"size": "m", "backup": {"at": "night"}},
               {"size": "l", "zones": ["a", "b"]}],
}
BAD: dict[str, list[object]] = {"crash": [CRASH], "failingHook": ["pre", "post"], "name": [""]}


@dataclass
class Commit:
    """The values of each release, and the releases that are in the second namespace."""

    values: dict[str, Object] = field(default_factory=dict)
    moved: set[str] = field(default_factory=set)

    def is_broken(self, name: str) -> bool:
        return not BAD.keys().isdisjoint(self.values[name])

    @property
    def is_healthy(self) -> bool:
        return not any(map(self.is_broken, self.values))

    def without(self, keys: set[str]) -> "Commit":
        values = {name: {key: value for key, value in old.items() if key not in keys} for name, old in self.values.items()}
        return Commit(values, set(self.moved))

    def completed(self) -> "Commit":
        """Adds what the applications need from the operator."""
        commit = copy.deepcopy(self)
        for size in [values["widget"]["size"] for values in self.values.values() if "widget" in values]:
            commit.values.setdefault(OPERATOR, {}).update({"large": True} if size == "l" else {})
        return commit


def change(random: Random, values: Object, count: int) -> None:
    for key in random.choices([*GOOD, "widget", "widget", *(key for key in values if key in GOOD)], k=count):
        if key in values and random.random() < 0.5:
            del values[key]
        else:
            values[key] = random.choice(GOOD[key])


def first_commit(random: Random) -> Commit:
    commit = Commit({"shop": {}})
    change(random, commit.values["shop"], 4)
    return breaking(random, commit, "shop") if random.random() < 0.4 else commit.completed()


def breaking(random: Random, commit: Commit, app: str) -> Commit:
    key = random.choices(list(BAD), weights=[4, 4, 1])[0]
    commit.values[app][key] = random.choice(BAD[key])
    return commit.completed()


def next_commit(random: Random, last: Commit, worked: list[Commit]) -> tuple[str, Commit]:
    """Returns a commit and its subject."""
    commit = copy.deepcopy(last).without(set(BAD))
    present = [name for name in APPS if name in last.values]
    # People keep working on the application that is broken.
    app = next((name for name in present if last.is_broken(name)), random.choice(present or APPS))
    kind = random.choices(["change", "break", "revert", "move", "add or remove"], weights=[3, 5, 2, 1.5, 1.5])[0]
    if kind == "revert":
        return kind, random.choice(worked[-3:])
    if kind == "move":
        commit.moved ^= {random.choice(list(commit.values) or APPS)}
    if kind == "add or remove":
        name = random.choice([OPERATOR, *APPS])
        if commit.values.pop(name, None) is None:
            commit.values[name] = {}
        elif name == OPERATOR:
            return kind, commit.without({"widget"})
        return kind, commit.completed()
    change(random, commit.values.setdefault(app, {}), random.randint(1, 4))
    if OPERATOR in commit.values and random.random() < 0.2:
        commit.values[OPERATOR] = {"note": random.choice(["first", "second"])}
    return kind, breaking(random, commit, app) if kind == "break" else commit.completed()
