"""Tests Slipway in your AWS account: creates a cluster of six machines, uses it, changes it, deletes it, and writes a report.

It shows the account and the price, and asks before it creates anything. It deletes the cluster after a failure or Ctrl-C too.
Credentials and the region come from the same places as for the AWS CLI.
"""

import argparse
import contextlib
import ipaddress
import json
import os
import re
import secrets
import shlex
import shutil
import signal
import sys
import threading
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

import extras
import report
from account import Account
from botocore.exceptions import BotoCoreError, ClientError
from commands import Commands, Failure, eventually, require, say, tail
from report import Result
from steps import LARGE, SMALL, Steps

ADDRESS_SERVICE = "https://checkip.amazonaws.com"
SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def parse_options() -> argparse.Namespace:
    def names(text: str) -> list[str]:
        return text.split(",")

    skippable = [name for name in Steps.NAMES if name not in ("create", "deploy")]
    parser = argparse.ArgumentParser(prog="scripts/testing/test-aws", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--yes", action="store_true", help="don't ask before spending money")
    add("--access", type=ipaddress.IPv4Network, metavar="RANGE", help=f"where you connect from (default: ask {ADDRESS_SERVICE})")
    add("--zones", type=names, metavar="A,B,C,D", help="three zones, and a fourth to move to (default: the region's first four)")
    add("--also", type=names, default=[], metavar="STEP,...", help=f"further steps, which need an administrator: {', '.join(extras.NAMES)}")
    add("--skip", type=names, default=[], metavar="STEP,...", help=f"steps to leave out: {', '.join(skippable)}")
    add("--hours", type=int, choices=range(1, 7), metavar="N", help="when the machines terminate themselves (default: 2, or 3 with --also)")
    add("--assets", metavar="SOURCE", help="where machines get Kubernetes (default: the official servers)")
    add("--image", default="public.ecr.aws/docker/library/busybox:1.37", help="the busybox image of the test pods")
    add("--load", action="append", metavar="ARCHIVE", help="an image archive to load, that of --image first")
    add("--outside-url", default="http://checkip.amazonaws.com/", metavar="URL", help="what a pod fetches to test its internet access")
    add("--out", type=Path, default=Path(__file__).parents[3] / "artifacts/test-aws", metavar="FOLDER", help="where the report goes")
    options = parser.parse_args()
    for name in {*options.also} - {*extras.NAMES} | {*options.skip} - {*skippable}:
        parser.error(f"{name!r} isn't one of the steps that --help lists for this option")
    if options.zones and (len(options.zones) < 3 or len(set(options.zones)) < len(options.zones)):
        parser.error("--zones needs three or four different zones")
    for archive in options.load or []:
        if not Path(archive).is_file():
            parser.error(f"there is no file {archive}")
    return options


def power_off_script(deadline: float) -> str:
    """Returns a script that makes a machine power itself off at the deadline, in case nobody deletes the cluster."""
    moment = time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(deadline))
    unit = "/etc/systemd/system/test-deadline"
    return (
        f"printf '[Service]\\nExecStart=/bin/systemctl poweroff\\n' >{unit}.service\n"
        f"printf '[Timer]\\nOnCalendar={moment}\\nPersistent=true\\n[Install]\\nWantedBy=timers.target\\n' >{unit}.timer\n"
        "systemctl enable --now test-deadline.timer\n")


class Run:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.account = Account(options.zones[0][:-1] if options.zones else None)
        offered = self.account.zones([SMALL, LARGE])
        options.zones = options.zones or offered
        for zone in options.zones:
            require(zone in offered, f"{zone} isn't one of the zones with {SMALL} and {LARGE}: {', '.join(offered)}")
        require(len(options.zones) >= 3, f"{self.account.region} has fewer than three zones with {SMALL} and {LARGE}")
        if not options.access:
            with urllib.request.urlopen(ADDRESS_SERVICE, timeout=20) as response:
                options.access = ipaddress.IPv4Network(response.read().decode().strip())
        self.name = f"slipway-test-{secrets.token_hex(4)}"
        self.folder: Path = options.out.resolve() / self.name
        self.folder.mkdir(mode=0o700, parents=True)
        self.commands = Commands(self.name, self.folder)
        self.commands.settings["AWS_REGION"] = self.account.region
        self.steps = Steps(self.commands, self.account, options)
        self.extras = extras.Extras(self.steps)
        self.hours: int = options.hours or (3 if options.also else 2)
        self.results: list[Result] = []
        self.diagnostics = ""

    def write_spec(self) -> None:
        options, script = self.options, power_off_script(time.time() + self.hours * 3600)
        group = {"zones": options.zones[:3], "count": 3, "instanceType": SMALL, "setupScript": script}
        spec = {
            "cloud": {"provider": "aws"}, "access": {"api": [str(options.access)], "ssh": [str(options.access)]},
            "controlPlane": group, "pools": [{"name": "nodes"} | group],
        } | ({"assets": {"source": options.assets}} if options.assets else {})
        cluster = {"apiVersion": "slipway.dev/v1alpha1", "kind": "Cluster", "metadata": {"name": self.name}, "spec": spec}
        (self.folder / "cluster.json").write_text(json.dumps(cluster, indent=2))

    def delete_command(self) -> str:
        profile = {key: os.environ[key] for key in ("AWS_PROFILE", "AWS_DEFAULT_PROFILE") if key in os.environ}
        settings = [f"{key}={shlex.quote(value)}" for key, value in (profile | self.commands.settings).items()]
        words = [self.commands.binary, "delete", "cluster", self.name, "--cloud", "aws", "--delete-volumes", "--yes"]
        return " ".join([*settings, shlex.join(words)])

    def confirm(self) -> bool:
        """Shows the preview, which checks permissions and quotas at no cost, and asks whether to go on."""
        self.write_spec()
        preview = self.commands.run([self.commands.binary, "create", "cluster", self.name, "-f", f"{self.folder}/cluster.json"])
        self.commands.checked(preview)
        shutil.rmtree(self.folder / "state", ignore_errors=True)
        say(preview.stdout + preview.stderr)
        price = re.search(r"about ([0-9,]+) USD a month", preview.stdout + preview.stderr)
        require(price, "the preview shows no price")
        hourly = int(price[1].replace(",", "")) / 730
        say(f"Account: {self.account.id}, as {self.account.caller}, in {self.account.region}")
        say(f"Price:   about {hourly:.2f} USD an hour at us-east-1 prices, and a third more once the workers are larger")
        say(f"Limit:   the machines terminate themselves after {self.hours} hours. Load balancers and volumes have no such limit")
        if self.account.has_expiring_keys():
            say(f"Warning: your credentials are temporary. If they expire within {self.hours} hours, the cleanup may fail")
        say(f"If this script can't delete the cluster, run:\n\n  {self.delete_command()}\n")
        try:
            return self.options.yes or input("Create the cluster? Only 'yes' will do: ").strip() == "yes"
        except (EOFError, RuntimeError):  # stdin is empty or closed
            return False

    def perform(self, name: str, step: Callable[[], str | None]) -> bool:
        say(f"{name} ...")
        began, verdict, detail = time.monotonic(), "FAILED", "interrupted"
        try:
            verdict, detail = "passed", step() or ""
        except Exception as error:
            # Not even a bug in a step may prevent the cleanup.
            detail = str(error) if isinstance(error, Failure) else f"{type(error).__name__}: {error}"
        finally:
            self.results.append(Result(name, verdict, time.monotonic() - began, detail))
            say(f"  {self.results[-1].line()}")
        return verdict == "passed"

    def test(self) -> None:
        self.write_spec()
        threading.Thread(target=self.account.terminate_on_shutdown, args=[self.name], daemon=True).start()
        if "keeper" in self.options.also:
            if not self.perform("state-in-s3", self.extras.store_state_in_s3):
                return
            say(f"The state is now in a bucket, so the command to delete the cluster is:\n\n  {self.delete_command()}\n")
        skipped = dict.fromkeys(self.options.skip, "left out with --skip")
        if len(self.options.zones) < 4:
            skipped["move-zone"] = "there is no fourth zone"
        for name in Steps.NAMES + [name for name in extras.NAMES if name in self.options.also]:
            if name in skipped:
                self.results.append(Result(name, "skipped", 0, skipped[name]))
                continue
            has_passed = self.perform(name, getattr(self.steps if name in Steps.NAMES else self.extras, name.replace("-", "_")))
            if not has_passed and not self.diagnostics:
                self.diagnostics = self.diagnose()
            if not has_passed and name == "create":
                return

    def diagnose(self) -> str:
        commands = self.commands

        def output(*words: str) -> str:
            result = commands.run(list(words), minutes=2)
            return f"$ {shlex.join([Path(words[0]).name, *words[1:]])}\n{tail(result.stdout + result.stderr, 40)}"

        parts = [
            output(commands.binary, "validate", "cluster", self.name),
            output("kubectl", "events", "--all-namespaces", "--types=Warning", "--request-timeout=20s"),
        ]
        with contextlib.suppress(BotoCoreError, ClientError):
            for instance in self.account.instances(self.name):
                name = next(tag["Value"] for tag in instance["Tags"] if tag["Key"] == "Name")
                console = self.account.ec2.get_console_output(InstanceId=instance["InstanceId"]).get("Output", "")
                parts.append(f"The console of {name}:\n{tail(console, 15)}")
                parts.append(output(commands.binary, "ssh", self.name, name, "--", "journalctl --priority warning --lines 20 --no-pager"))
        return "\n\n".join(parts)

    def clean_up(self) -> bool:
        """Deletes the cluster and what the extra steps created. Returns whether nothing is left."""
        commands = self.commands
        state = commands.run([commands.binary, "state", "pull", self.name])
        uid = json.loads(state.stdout).get("uid") if state.returncode == 0 else None

        def delete_cluster() -> None:
            words = ["delete", "cluster", self.name, "--cloud", "aws", "--delete-volumes", "--lock-timeout", "5m", "--yes"]
            result = commands.run([commands.binary, *words], minutes=30)
            # Exit code 66 means that there is no such cluster.
            if result.returncode != 66:
                commands.checked(result)

        def search() -> str:
            left = self.account.leftovers(self.name, uid)
            require(not left, f"still there: {', '.join(left)}")
            return "none"

        # The state may be in one of the buckets, so they stay for as long as the cluster does.
        if is_clean := self.perform("delete", lambda: eventually(600, delete_cluster)):
            for resource in self.extras.resources:
                is_clean &= self.perform("delete", lambda resource=resource: (resource.delete(), resource.title)[1])
        elif self.extras.resources:
            self.results[-1].detail += f"\nThese remain too: {', '.join(resource.title for resource in self.extras.resources)}"
        return self.perform("leftovers", lambda: eventually(120, search)) and is_clean

    def finish(self) -> bool:
        is_clean = self.clean_up()
        version = self.commands.run([self.commands.binary, "--version"]).stdout.strip()
        heading = [
            f"Slipway {version} in {self.account.region}, {time.strftime('%Y-%m-%d %H:%M UTC', time.gmtime())}",
            f"EC2 endpoint: {self.account.ec2.meta.endpoint_url}",
        ]
        text = report.render(heading, self.results, self.commands.refusals, self.diagnostics).replace(self.account.id, "ACCOUNT")
        (self.folder / "report.txt").write_text(text)
        say(f"\n{text.partition(chr(10) + '== ')[0]}\nThe report, with account IDs and addresses masked: {self.folder}/report.txt")
        say("Don't share commands.log beside it, which isn't masked.")
        if is_clean:
            self.remove_files(besides={"report.txt", "commands.log"})
        else:
            say(f"\nSOME RESOURCES REMAIN AND MAY COST MONEY. The report lists them. To delete the cluster:\n\n  {self.delete_command()}")
        return is_clean

    def remove_files(self, besides: set[str]) -> None:
        for path in self.folder.iterdir():
            if path.name not in besides:
                shutil.rmtree(path) if path.is_dir() else path.unlink()


def ignore_signals() -> None:
    for number in SIGNALS:
        signal.signal(number, lambda *_: say("Cleaning up. Please wait."))


def interrupt(*_: object) -> None:
    ignore_signals()
    raise KeyboardInterrupt


def main() -> int:
    options = parse_options()
    for number in SIGNALS:
        signal.signal(number, interrupt)
    run, is_confirmed = None, False
    try:
        run = Run(options)
        is_confirmed = run.confirm()
    except (Failure, BotoCoreError, ClientError, OSError, ValueError, KeyboardInterrupt) as error:
        say(report.masked(str(error)))
    if not run or not is_confirmed:
        if run:
            shutil.rmtree(run.folder)
        say("Nothing was created.")
        return 1
    is_interrupted = False
    try:
        run.test()
        ignore_signals()
    except KeyboardInterrupt:
        is_interrupted = True
    finally:
        ignore_signals()
        is_clean = run.finish()
    return 130 if is_interrupted and is_clean else int(any(result.verdict == "FAILED" for result in run.results))


if __name__ == "__main__":
    sys.exit(main())
