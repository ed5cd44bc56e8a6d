"""What the owners of the applications do during a seeded roll, and which of its effects are therefore theirs."""

import time
from random import Random

from api import Object, holds_within
from cluster import Cluster, Run
from workloads import App

ACTIONS = ["nothing", "kill", "kill", "scale", "spell", "deploy", "deploy", "deploy", "broken deploy"]
START_FIRST = "slipway.dev/start-first"


class Team:
    def __init__(self, cluster: Cluster, random: Random) -> None:
        self.cluster = cluster
        self.action = random.choice(ACTIONS)
        # A deploy of these needs no room, so it is healthy unless its image is missing.
        names = ["web", "api", "blog"] + ["db"] * (self.action == "deploy")
        self.app = random.choice([app for app in cluster.apps.values() if app.name in names and app.quota != 1])
        moments = ["-node", "-node", "starts first", "soaking for"] + ["before the plan"] * self.action.endswith("deploy")
        self.moment = random.choice(moments)
        # If that moment never comes, one of the last steps stands in for it.
        self.steps_left = random.randint(2, 16) if self.moment == "-node" else 20
        self.has_acted = False
        self.deployed: App | None = None
        self.broken = False
        self.consented: set[str] = set()

    def roll(self) -> Run:
        if self.moment == "before the plan" and not self.has_acted:
            self.act(self.moment)
        return self.cluster.roll("-o", "json", kill_at=self.read)

    def read(self, line: str) -> bool:
        """Returns whether to kill the command."""
        if not line.startswith('{"'):
            return False
        if f"leader {START_FIRST}=false" in line:
            self.consented.add("leader")
            self.cluster.patch(self.cluster.apps["leader"], {"metadata": {"annotations": {START_FIRST: "false"}}})
        self.steps_left -= "-node" in line
        is_due = self.steps_left < 0 or self.moment != "-node" and self.moment in line
        return is_due and not self.has_acted and self.act(line)

    def act(self, moment: str) -> bool:
        self.has_acted = True
        self.cluster.transcript.append(f"disturbance: {self.action} of {self.app.name} at {moment.strip()}")
        if self.action == "scale":
            self.cluster.scale(self.cluster.apps["web"], 5)
        # A soak is right to stop for a pod that doesn't stay ready.
        if self.action == "spell" and not any("soak=" in entry for entry in self.cluster.transcript):
            self.app.spell_end = time.time() + 1.5
        if self.action.endswith("deploy"):
            self.deployed, self.broken = self.app, self.action != "deploy"
            self.cluster.release(self.app, self.broken)
        return self.action == "kill"

    def dips(self) -> set[str]:
        """Returns the applications that were down, other than by their owners' doing. A StatefulSet's deploy ends its pod first."""
        own = {self.app.name} if self.deployed and self.app.kind == "StatefulSet" else set()
        return self.cluster.monitor.dips.keys() - own - self.consented

    def harmed(self) -> set[str]:
        if self.deployed and not self.broken:
            holds_within(20, lambda: self.cluster.is_rolled_out(self.app) and not self.cluster.monitor.harmed())
        return set(self.cluster.monitor.harmed()) - ({self.app.name} if self.broken else set())

    def is_blamed(self, run: Run) -> bool:
        """Returns whether the command failed over the healthy deploy."""
        if not self.deployed or self.broken:
            return False
        errors = [line for line in run.text.splitlines() if '"kind":"step-failed"' in line or '"kind":"error"' in line]
        names = [app.name for app in self.cluster.apps.values() if self.app.name in (app.name, app.depends_on)]
        is_named = any(f"/{name}" in line for line in errors for name in names)
        return is_named and holds_within(20, lambda: self.cluster.is_rolled_out(self.app))

    def spared_by_a_healthy_deploy(self, plans: list[Object]) -> set[str]:
        """Returns the deployed application, if a plan gave its rollout as the reason for an outage."""
        outages = [outage for plan in plans for outage in plan.get("outages", []) if "rollout" in outage["explanation"]]
        is_named = any(outage["application"]["name"] == self.app.name for outage in outages)
        return {self.app.name} if self.deployed and not self.broken and is_named else set()
