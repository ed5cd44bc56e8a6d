"""Runs slipway and kubectl for one cluster, and keeps what they print."""

import contextlib
import json
import os
import re
import shlex
import signal
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar

Value = TypeVar("Value")

# Slipway's line about a request that the cloud keeps refusing.
REFUSAL = re.compile(r"(?:AWS|Hetzner): (\S+(?: /\S+)?) (?:is refused|has failed) for now \((\S+)\), next try in (\d+) s")


class Failure(Exception):
    """A check didn't hold."""


def require(condition: object, problem: str) -> None:
    if not condition:
        raise Failure(problem)


def say(text: str = "") -> None:
    # A closed terminal must not stop the cleanup.
    with contextlib.suppress(OSError):
        print(text, flush=True)


def tail(text: str, lines: int = 25) -> str:
    return "\n".join(text.strip().splitlines()[-lines:])


def eventually(seconds: int, attempt: Callable[[], Value]) -> Value:
    """Repeats `attempt` until it raises no Failure, and raises the last one after `seconds`."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return attempt()
        except Failure:
            if time.monotonic() > deadline:
                raise
            time.sleep(3)


class Commands:
    def __init__(self, name: str, folder: Path) -> None:
        self.name = name
        self.folder = folder
        self.binary = os.environ["SLIPWAY_TEST_BINARY"]
        # The user's own state, key and kubeconfig are left alone.
        self.settings = {
            "SLIPWAY_STATE": f"{folder}/state", "SLIPWAY_KEY_FILE": f"{folder}/key", "KUBECONFIG": f"{folder}/kubeconfig",
        }
        # The seconds that Slipway waited, by operation and error code.
        self.refusals: dict[tuple[str, str], int] = {}

    def run(self, words: list[str], *, text: str = "", minutes: int = 5, secret: bool = False) -> subprocess.CompletedProcess[str]:
        """Runs a program in its own session, so that only this script decides whether Ctrl-C reaches it."""
        theirs = ("SLIPWAY_KEY", "SLIPWAY_KMS", "SLIPWAY_PASSPHRASE")
        environment = {key: value for key, value in os.environ.items() if not key.startswith(theirs)} | self.settings
        process = subprocess.Popen(
            words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, errors="replace",
            env=environment | {"KUBECACHEDIR": f"{self.folder}/cache"}, start_new_session=True)
        interrupt = None
        try:
            output, errors = process.communicate(text, timeout=minutes * 60)
        except (KeyboardInterrupt, subprocess.TimeoutExpired) as reason:
            interrupt = reason if isinstance(reason, KeyboardInterrupt) else None
            output, errors = self.stop(process)
            errors += "\ninterrupted" if interrupt else f"\nno result after {minutes} minutes"
        with open(self.folder / "commands.log", "a") as log:
            log.write(f"\n{time.strftime('%H:%M:%S')} $ {shlex.join(words)}\n{'' if secret else output}{errors}")
        for operation, code, seconds in REFUSAL.findall(errors):
            self.refusals[operation, code] = self.refusals.get((operation, code), 0) + int(seconds)
        if interrupt:
            raise interrupt
        return subprocess.CompletedProcess(words, process.returncode, output, errors)

    @staticmethod
    def stop(process: subprocess.Popen[str]) -> tuple[str, str]:
        """Gives Slipway time to save its state and release its lock."""
        process.send_signal(signal.SIGINT)
        try:
            return process.communicate(timeout=90)
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
            return process.communicate()

    @staticmethod
    def checked(result: subprocess.CompletedProcess[str]) -> str:
        command = shlex.join([Path(result.args[0]).name, *result.args[1:]])
        require(result.returncode == 0, f"{command} exited with {result.returncode}:\n{tail(result.stdout + result.stderr)}")
        return result.stdout

    def slipway(self, *words: str, minutes: int = 90) -> str:
        """The default time limit only catches a command that hangs. The run as a whole has a deadline."""
        return self.checked(self.run([self.binary, *words], minutes=minutes))

    def cluster(self, command: str, *words: str) -> str:
        """Runs `slipway COMMAND cluster NAME WORDS...`."""
        return self.slipway(command, "cluster", self.name, *words)

    def validate(self, *words: str) -> None:
        self.cluster("validate", "--wait", "10m", *words)

    def update(self, *assignments: str) -> None:
        if assignments:
            self.cluster("set", *assignments)
        self.cluster("update", "--yes")

    def machines(self, pool: str | None = None) -> list[dict[str, Any]]:
        """Returns the running machines."""
        items = json.loads(self.slipway("get", "machines", self.name, "-o", "json"))["items"]
        return [machine for machine in items if machine["status"] == "running" and pool in (None, machine["pool"])]

    def on(self, machine: str, script: str) -> str:
        return self.slipway("ssh", self.name, machine, "--", script, minutes=5).strip()

    def kubectl(self, *words: str, text: str = "", secret: bool = False) -> str:
        return self.checked(self.run(["kubectl", *words], text=text, minutes=12, secret=secret)).strip()

    def apply(self, *objects: dict[str, Any]) -> None:
        self.kubectl("apply", "-f", "-", text=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def await_rollout(self, workload: str) -> None:
        self.kubectl("rollout", "status", workload, "--timeout=10m")

    def in_pod(self, pod: str, script: str, secret: bool = False) -> str:
        return self.kubectl("exec", pod, "--", "/bin/busybox", "sh", "-c", script, secret=secret)
