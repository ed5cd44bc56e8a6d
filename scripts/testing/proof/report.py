"""The report of a run, which must be safe to attach to a public issue."""

import ipaddress
import re
import textwrap
from dataclasses import dataclass
from pathlib import Path

# The ranges of a network, its pods and its Services reveal nothing about the user.
INTERNAL = [ipaddress.ip_network(text) for text in ("10.0.0.0/8", "172.16.0.0/12", "127.0.0.0/8", "0.0.0.0/32")]


@dataclass
class Result:
    step: str
    # "passed", "FAILED" or "skipped".
    verdict: str
    seconds: float
    detail: str

    def line(self) -> str:
        summary = self.detail.partition("\n")[0]
        return f"{self.step:<15} {self.verdict:<8} {self.seconds:5.0f} s  {summary}".rstrip()


def masked(text: str) -> str:
    """Hides account IDs, the names of users, their roles and home folder, access keys, and public addresses and host names."""

    def address(match: re.Match[str]) -> str:
        try:
            return match[0] if any(ipaddress.ip_address(match[0]) in network for network in INTERNAL) else "ADDRESS"
        except ValueError:
            return match[0]

    text = text.replace(f"{Path.home()}/", "~/")
    text = re.sub(r"(?<![0-9a-z])[0-9]{12}(?![0-9a-z])", "ACCOUNT", text)
    text = re.sub(r":(user|role|assumed-role|federated-user)/(?!slipway-)[\w+=,.@/-]+", r":\1/NAME", text)
    text = re.sub(r"[\w.+-]+@[\w-]+(\.[\w-]+)+", "EMAIL", text)
    text = re.sub(r"(Encoded authorization failure message: )\S+", r"\1HIDDEN", text)
    text = re.sub(r"\b[23][0-9a-f]{3}(:[0-9a-f]{0,4}){3,7}\b", "ADDRESS", text)
    text = re.sub(r"\b(AKIA|ASIA)[A-Z0-9]{16}\b", "ACCESS-KEY", text)
    text = re.sub(r"[\w.-]+\.(elb|vpce|compute(-1)?)\.([\w-]+\.)?amazonaws\.com", "HOST", text)
    return re.sub(r"(?<![\w.])[0-9]{1,3}(\.[0-9]{1,3}){3}(?!\w|\.[0-9])", address, text)


def render(cloud: str, heading: list[str], results: list[Result], refusals: dict[tuple[str, str], int], diagnostics: str) -> str:
    counts = ", ".join(f"{sum(r.verdict == verdict for r in results)} {verdict.lower()}" for verdict in ("passed", "FAILED", "skipped"))
    lines = [*heading, "", *(result.line() for result in results), "", counts, ""]
    lines.append(f"Requests that {cloud} refused for more than a few seconds:" + ("" if refusals else " none"))
    lines += [f"  {operation}: {code}, {seconds} s" for (operation, code), seconds in sorted(refusals.items())]
    for result in results:
        if result.verdict == "FAILED":
            lines += ["", f"== {result.step} ==", textwrap.indent(result.detail, "  ")]
    if diagnostics:
        lines += ["", "== The cluster after the first failure ==", diagnostics]
    return masked("\n".join(lines) + "\n")
