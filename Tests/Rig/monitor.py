"""Counts each application's ready pods after every change of a pod. It knows nothing of Slipway.

A pod still counts while its database is down, or during a short unready spell. Only its end would be Slipway's doing.
"""

from collections import Counter
from collections.abc import Iterable

from api import API, Object, Watch, app_of, works
from workloads import App


def count_ready(pods: list[Object]) -> Counter[str]:
    return Counter(pod["metadata"]["labels"]["app"] for pod in pods if works(pod))


class Monitor:
    def __init__(self, api: API) -> None:
        self.api = api
        self.apps: list[App] = []
        self.before: Counter[str] = Counter()
        # The lowest count of each application that has had fewer ready pods than it needs.
        self.dips: dict[str, int] = {}
        # The highest number of pods that each application has had, apart from terminating ones.
        self.peaks: Counter[str | None] = Counter()
        # The lowest count of ready pods of each application.
        self.lowest: dict[str, int] = {}
        self.pods = Watch(api, "/api/v1/pods", self.record)

    def begin(self, apps: Iterable[App]) -> None:
        self.apps = []
        self.before = count_ready(self.pods.objects)
        self.dips = {}
        self.lowest = {}
        self.peaks = Counter()
        self.apps = [app for app in apps if app.needed]

    def record(self, pods: list[Object]) -> None:
        ready = count_ready(pods)
        self.peaks |= Counter(app_of(pod) for pod in pods if "deletionTimestamp" not in pod["metadata"])
        for app in self.apps:
            self.lowest[app.name] = min(ready[app.name], self.lowest.get(app.name, ready[app.name]))
            if ready[app.name] < self.dips.get(app.name, min(app.needed, self.before[app.name])):
                self.dips[app.name] = ready[app.name]

    def harmed(self) -> list[str]:
        """Returns the applications that now have fewer ready pods than at the beginning, and want more."""
        ready = count_ready(self.api.items("/api/v1/pods"))
        return [app.name for app in self.apps if ready[app.name] < min(app.replicas, self.before[app.name])]
