"""The steps of every run. Each raises Failure, or returns what it found."""

import json
import re
import subprocess
import sys
import urllib.request
from argparse import Namespace
from pathlib import Path
from typing import Any

import workloads
from account import Account
from commands import Commands, Failure, eventually, require
from workloads import PAGE, PORT

SMALL, LARGE = "t3.medium", "t3.large"
# Not every build of busybox supports wget's own timeout.
FETCH = "busybox timeout 5 busybox wget -q -O -"


def expect_page(url: str) -> None:
    try:
        with urllib.request.urlopen(url, timeout=10) as response:
            require(response.read().decode().strip() == PAGE, f"{url} serves another page")
    except OSError as error:
        raise Failure(f"{url}: {error}") from None


class Steps:
    # In order. Each is a method.
    NAMES = [
        "create", "no-changes", "validate-deep", "cloud-init", "cgroup-v2", "apparmor", "shutdown-delay", "deploy", "dns", "internet",
        "pod-network", "no-metadata", "metrics", "network-policy", "volume", "snapshot", "load-balancer", "resize", "stop-start",
        "lost-worker", "move-zone",
    ]

    def __init__(self, commands: Commands, account: Account, options: Namespace) -> None:
        self.commands = commands
        self.account = account
        self.options = options
        self.has_volume = False
        # The web site's load balancer, once it works.
        self.url: str | None = None

    # The cluster

    def create(self) -> str:
        commands = self.commands
        commands.cluster("create", "-f", f"{commands.folder}/cluster.json", "--yes")
        commands.validate()
        return f"Kubernetes {json.loads(commands.kubectl('get', '--raw', '/version'))['gitVersion']}, {len(commands.machines())} machines"

    def no_changes(self) -> None:
        self.commands.cluster("update", "--detailed-exit-code")

    def validate_deep(self) -> None:
        self.commands.validate("--deep")

    # Machines

    def expect_on_machines(self, script: str, pattern: str) -> None:
        """Checks one machine of each role."""
        for machine in {machine["role"]: machine["name"] for machine in self.commands.machines()}.values():
            output = self.commands.on(machine, script)
            require(re.search(pattern, output), f"on {machine}, `{script}` printed no match for `{pattern}`:\n{output}")

    def cloud_init(self) -> None:
        # `cloud-init status` shows no result, because Slipway disables cloud-init after the first boot.
        self.expect_on_machines("cat /var/lib/cloud/data/result.json", r'"errors": \[\]')

    def cgroup_v2(self) -> None:
        self.expect_on_machines("stat --file-system --format %T /sys/fs/cgroup", "cgroup2fs")

    def apparmor(self) -> None:
        self.expect_on_machines("cat /sys/module/apparmor/parameters/enabled", "Y")

    def shutdown_delay(self) -> None:
        self.expect_on_machines("systemd-inhibit --list --no-pager", r"kubelet.*shutdown.*delay")

    # Pods

    def deploy(self) -> None:
        if self.options.load:
            self.commands.slipway("load", "image", self.commands.name, *self.options.load, "--yes")
            # Slipway loads images only where workloads run.
            for machine in self.commands.machines("control-plane"):
                importing = [self.commands.binary, "ssh", self.commands.name, machine["name"], "--", "ctr -n k8s.io images import -"]
                self.commands.checked(self.commands.run(["sh", "-c", 'exec "$@" <"$0"', self.options.load[0], *importing]))
        self.commands.apply(*workloads.site(self.options.image))
        for workload in ("deployment/web", "daemonset/peer"):
            self.commands.await_rollout(workload)

    def pods(self, app: str) -> list[dict[str, Any]]:
        pods = json.loads(self.commands.kubectl("get", "pods", "--selector", f"app={app}", "-o", "json"))["items"]
        require(pods, f"there is no pod of {app}")
        return pods

    def peer(self, pool: str = "nodes") -> str:
        """Returns the name of a pod on one of the pool's nodes."""
        nodes = {machine["name"] for machine in self.commands.machines(pool)}
        names = [pod["metadata"]["name"] for pod in self.pods("peer") if pod["spec"]["nodeName"] in nodes]
        require(names, f"no pod of peer runs in {pool}")
        return names[0]

    def succeeds(self, pod: str, command: str) -> bool:
        """Runs a command in a pod. A failure of kubectl itself must not look like blocked traffic."""
        return self.commands.in_pod(pod, f"if {command} >/dev/null 2>&1; then echo yes; fi") == "yes"

    def dns(self) -> None:
        pod = self.peer()
        eventually(60, lambda: require(self.commands.in_pod(pod, f"{FETCH} http://web/") == PAGE, "web serves another page"))

    def internet(self) -> None:
        self.commands.in_pod(self.peer(), f"{FETCH} {self.options.outside_url} >/dev/null")

    def pod_network(self) -> str:
        addresses = [pod["status"]["podIP"] for pod in self.pods("peer")]
        worker = self.peer()
        for pod in (worker, self.peer("control-plane")):
            silent = [address for address in addresses if not self.succeeds(pod, f"{FETCH} http://{address}:{PORT}/")]
            require(not silent, f"{pod} can't reach the pods at {', '.join(silent)}")
        for machine in self.commands.machines("control-plane"):
            connect = f"busybox nc -w 3 {machine['address']} %d -e /bin/busybox true"
            require(self.succeeds(worker, connect % 10250), f"{worker} can't reach the kubelet of {machine['name']}")
            require(not self.succeeds(worker, connect % 2379), f"{worker} can reach etcd on {machine['name']}")
        return f"pods on {len(addresses)} nodes and the control plane's kubelets are reachable; etcd isn't"

    def no_metadata(self) -> None:
        request = r"PUT /latest/api/token HTTP/1.0\r\nX-aws-ec2-metadata-token-ttl-seconds: 1\r\n\r\n"
        script = f"(printf '{request}'; busybox sleep 3) | busybox timeout 10 busybox nc 169.254.169.254 80 | busybox grep ' 200 '"
        require(not self.succeeds(self.peer(), script), "a pod got a token from the instance metadata service")

    def metrics(self) -> None:
        count = len(self.commands.machines())

        def expect_all() -> None:
            output = self.commands.kubectl("top", "nodes", "--no-headers")
            require(len(output.splitlines()) == count and "<unknown>" not in output, f"some nodes have no metrics:\n{output}")

        eventually(180, expect_all)

    def network_policy(self) -> None:
        pod, fetch = self.peer(), f"{FETCH} http://{self.pods('web')[0]['status']['podIP']}:{PORT}/"
        require(self.succeeds(pod, fetch), "the web site is unreachable even without a policy")
        spec = {"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Ingress"]}
        self.commands.apply(workloads.named("networking.k8s.io/v1", "NetworkPolicy", "closed", spec))
        try:
            eventually(60, lambda: require(not self.succeeds(pod, fetch), "the policy doesn't block requests"))
        finally:
            self.commands.kubectl("delete", "networkpolicy", "closed")
        eventually(60, lambda: require(self.succeeds(pod, fetch), "the deleted policy still blocks requests"))

    # Volumes and load balancers

    def expect_data(self, name: str) -> None:
        self.commands.await_rollout(f"deployment/{name}")
        found = self.commands.in_pod(f"deployment/{name}", "busybox cat /data/name")
        require(found == self.commands.name, f"the volume of {name} holds {found!r}")

    def volume(self) -> None:
        self.commands.apply(*workloads.claim_with_pod("data", self.options.image))
        self.commands.await_rollout("deployment/data")
        self.commands.in_pod("deployment/data", f"echo {self.commands.name} >/data/name && busybox sync")
        self.has_volume = True

    def snapshot(self) -> None:
        commands = self.commands
        require(self.has_volume, "there is no volume to take a snapshot of")
        commands.apply(
            workloads.named("snapshot.storage.k8s.io/v1", "VolumeSnapshot", "data", {"source": {"persistentVolumeClaimName": "data"}}))
        try:
            commands.kubectl("wait", "volumesnapshot/data", "--for=jsonpath={.status.readyToUse}=true", "--timeout=10m")
            commands.apply(*workloads.claim_with_pod("copy", self.options.image, snapshot="data"))
            self.expect_data("copy")
        finally:
            # Deleting the cluster keeps its snapshots.
            commands.kubectl("delete", "deployment/copy", "pvc/copy", "volumesnapshot/data", "--ignore-not-found", "--timeout=5m")

    def await_page(self, owner: str) -> str:
        """Waits until the load balancer of a Service or Ingress serves the page, and returns its URL."""
        field = "{.status.loadBalancer.ingress[0].hostname}"
        self.commands.kubectl("wait", owner, f"--for=jsonpath={field}", "--timeout=5m")
        url = f"http://{self.commands.kubectl('get', owner, '-o', f'jsonpath={field}')}/"
        # A new load balancer's zones start to answer one after another.
        eventually(600, lambda: [expect_page(url) for _ in range(30)])
        return url

    def load_balancer(self) -> None:
        self.commands.apply(workloads.service("public", "LoadBalancer", {"service.beta.kubernetes.io/aws-load-balancer-type": "nlb"}))
        self.url = self.await_page("service/public")

    # Changes

    def resize(self) -> str:
        commands = self.commands
        # The client runs on the control plane, which stays while the workers are replaced.
        client = self.peer("control-plane")
        address = commands.kubectl("get", "service", "web", "-o", "jsonpath={.spec.clusterIP}")
        request = f"{FETCH} http://{address}/ 2>/dev/null || echo failed"
        commands.in_pod(client, f"(until [ -e /stop ]; do {request}; busybox usleep 100000; done) >/answers 2>&1 </dev/null &")
        load = [sys.executable, str(Path(__file__).parents[1] / "http-load"), self.url or "", PAGE]
        outside = subprocess.Popen(load, stdout=subprocess.PIPE, text=True, start_new_session=True) if self.url else None
        try:
            commands.cluster("set", f"pools.nodes.instanceType={LARGE}")
            commands.cluster("rolling-update", "--yes")
        finally:
            if outside:
                outside.terminate()
        answers = commands.in_pod(client, "busybox touch /stop; busybox cat /answers").splitlines()
        failed = sum(answer != PAGE for answer in answers)
        summary = f"from a pod: {len(answers)} requests, {failed} failed"
        if outside:
            lines = outside.communicate()[0].splitlines()
            summary += f"; through the load balancer: {lines[-1]}"
            require(outside.returncode == 0, "\n".join([summary, *lines[:20]]))
        require(answers and not failed, summary)
        types = [machine["instanceType"] for machine in commands.machines("nodes")]
        require(types == [LARGE] * 3, f"the workers are {types}")
        if self.has_volume:
            self.expect_data("data")
        return summary

    def stop_start(self) -> None:
        self.commands.cluster("stop", "--yes")
        require(not self.account.instances(self.commands.name), "instances still run after the stop")
        self.commands.cluster("start", "--yes")
        self.commands.validate()

    def terminate_worker(self) -> str:
        """Terminates a worker without telling Slipway, and returns its name."""
        machine = self.commands.machines("nodes")[0]
        instances = [machine["providerID"].rpartition("/")[2]]
        self.account.ec2.terminate_instances(InstanceIds=instances)
        self.account.ec2.get_waiter("instance_terminated").wait(InstanceIds=instances, WaiterConfig={"Delay": 5, "MaxAttempts": 120})
        return machine["name"]

    def expect_replaced(self, lost: str) -> None:
        names = [machine["name"] for machine in self.commands.machines("nodes")]
        require(len(names) == 3 and lost not in names, f"after {lost} was terminated, the workers are {', '.join(names)}")
        self.commands.validate()

    def lost_worker(self) -> None:
        lost = self.terminate_worker()
        self.commands.update()
        self.expect_replaced(lost)

    def move_zone(self) -> str:
        zones = self.options.zones
        wanted = [*zones[:2], zones[3]]
        self.commands.update(f"controlPlane.zones=[{', '.join(wanted)}]")
        self.commands.cluster("rolling-update", "--yes")
        self.commands.validate()
        found = sorted(machine["zone"] for machine in self.commands.machines("control-plane"))
        require(found == sorted(wanted), f"the control plane is in {', '.join(found)}")
        return f"from {zones[2]} to {zones[3]}"
