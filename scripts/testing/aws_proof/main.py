"""Tests Slipway in your AWS account: creates a cluster of six machines, uses it, changes it, deletes it, and writes a report.

It shows the account and the price, and asks before it creates anything. It deletes the cluster after a failure or Ctrl-C too.
Credentials and the region come from the same places as for the AWS CLI.
"""

import argparse
import re
import sys
import threading
import time
from collections.abc import Callable, Iterator

import extras
from account import Account
from botocore.exceptions import BotoCoreError, ClientError
from proof import run
from proof.commands import require, say, tail
from steps import LARGE, SMALL, Steps


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--zones", type=run.names, metavar="A,B,C,D", help="three zones, and a fourth to move to (default: the region's first four)")
    add("--also", type=run.names, default=[], metavar="STEP,...", help=f"further steps, for an administrator: {', '.join(extras.NAMES)}")
    options = run.parse_options(parser, "aws", Steps.NAMES, "when the machines terminate themselves (default: 3, or 4 with --also)")
    for name in {*options.also} - {*extras.NAMES}:
        parser.error(f"{name!r} isn't one of the steps that --help lists for --also")
    if options.zones and (len(options.zones) < 3 or len(set(options.zones)) < len(options.zones)):
        parser.error("--zones needs three or four different zones")
    return options


def power_off_script(deadline: float) -> str:
    """Returns a script that makes a machine power itself off at the deadline, in case nobody deletes the cluster."""
    moment = time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(deadline))
    unit = "/etc/systemd/system/test-deadline"
    return (
        f"printf '[Service]\\nExecStart=/bin/systemctl poweroff\\n' >{unit}.service\n"
        f"printf '[Timer]\\nOnCalendar={moment}\\nPersistent=true\\n[Install]\\nWantedBy=timers.target\\n' >{unit}.timer\n"
        "systemctl enable --now test-deadline.timer\n")


class Run(run.Run):
    CLOUD, TITLE = "aws", "AWS"
    VARIABLES = ("AWS_PROFILE", "AWS_DEFAULT_PROFILE")

    def __init__(self, options: argparse.Namespace) -> None:
        self.account = Account(options.zones[0][:-1] if options.zones else None)
        offered = self.account.zones([SMALL, LARGE])
        options.zones = options.zones or offered
        for zone in options.zones:
            require(zone in offered, f"{zone} isn't one of the zones with {SMALL} and {LARGE}: {', '.join(offered)}")
        require(len(options.zones) >= 3, f"{self.account.region} has fewer than three zones with {SMALL} and {LARGE}")
        super().__init__(options, hours=4 if options.also else 3)
        self.commands.settings["AWS_REGION"] = self.account.region
        self.steps = Steps(self.commands, self.account, options)
        self.extras = extras.Extras(self.steps)

    def machine_settings(self) -> dict[str, object]:
        return {"zones": self.options.zones[:3], "instanceType": SMALL, "setupScript": power_off_script(self.deadline)}

    def terms(self, preview: str) -> Iterator[str]:
        price = re.search(r"about ([0-9,]+) USD a month", preview)
        require(price, "the preview shows no price")
        hourly = int(price[1].replace(",", "")) / 730
        yield f"Account: {self.account.id}, as {self.account.caller}, in {self.account.region}"
        yield f"Price:   about {hourly:.2f} USD an hour at us-east-1 prices, and a third more once the workers are larger"
        yield f"Limit:   the machines terminate themselves after {self.hours:g} hours. Load balancers and volumes have no such limit"
        if self.account.has_expiring_keys():
            yield f"Warning: your credentials are temporary. If they expire within {self.hours:g} hours, the cleanup may fail"

    def place(self) -> tuple[str, str]:
        return self.account.region, self.account.ec2.meta.endpoint_url

    def hide(self, text: str) -> str:
        return text.replace(self.account.id, "ACCOUNT")

    def leftovers(self, uid: str | None) -> list[str]:
        return self.account.leftovers(self.name, uid)

    def describe_machines(self) -> Iterator[tuple[str, str]]:
        for instance in self.account.instances(self.name):
            name = next(tag["Value"] for tag in instance["Tags"] if tag["Key"] == "Name")
            console = self.account.ec2.get_console_output(InstanceId=instance["InstanceId"]).get("Output", "")
            yield name, f"The console of {name}:\n{tail(console, 15)}"

    def store_state_in_s3(self) -> None:
        self.extras.store_state_in_s3()
        say(f"The state is now in a bucket, so the command to delete the cluster is:\n\n  {self.delete_command()}\n")

    def plan(self) -> dict[str, Callable[[], str | None] | str]:
        steps = ({"state-in-s3": self.store_state_in_s3} if "keeper" in self.options.also else {}) | super().plan()
        if len(self.options.zones) < 4:
            steps["move-zone"] = "there is no fourth zone"
        return steps | {name: getattr(self.extras, name.replace("-", "_")) for name in extras.NAMES if name in self.options.also}

    def extra_resources(self) -> dict[str, Callable[[], object]]:
        return {resource.title: resource.delete for resource in self.extras.resources}

    def test(self) -> None:
        threading.Thread(target=self.account.terminate_on_shutdown, args=[self.name], daemon=True).start()
        super().test()


if __name__ == "__main__":
    parsed = parse_options()
    sys.exit(run.main(lambda: Run(parsed), (BotoCoreError, ClientError)))
