"""The steps of every run on AWS."""

from argparse import Namespace

from account import Account
from proof import steps, workloads
from proof.commands import Commands, require

SMALL, LARGE = "t3.medium", "t3.large"


class Steps(steps.Steps):
    NAMES = [
        "create", "no-changes", "validate-deep", "cloud-init", "cgroup-v2", "apparmor", "shutdown-delay", "deploy", "dns", "internet",
        "pod-network", "no-metadata", "metrics", "network-policy", "volume", "snapshot", "load-balancer", "resize", "stop-start",
        "lost-worker", "move-zone",
    ]
    FILTERS_PRIVATE_TRAFFIC = True

    def __init__(self, commands: Commands, account: Account, options: Namespace) -> None:
        super().__init__(commands, options, LARGE)
        self.account = account

    def has_running_machines(self) -> bool:
        return bool(self.account.instances(self.commands.name))

    def destroy(self, machine_id: str) -> None:
        self.account.ec2.terminate_instances(InstanceIds=[machine_id])
        self.account.ec2.get_waiter("instance_terminated").wait(InstanceIds=[machine_id], WaiterConfig={"Delay": 5, "MaxAttempts": 120})

    def no_metadata(self) -> None:
        request = r"PUT /latest/api/token HTTP/1.0\r\nX-aws-ec2-metadata-token-ttl-seconds: 1\r\n\r\n"
        script = f"(printf '{request}'; busybox sleep 3) | busybox timeout 10 busybox nc 169.254.169.254 80 | busybox grep ' 200 '"
        require(not self.succeeds(self.peer(), script), "a pod got a token from the instance metadata service")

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

    def load_balancer(self) -> None:
        self.commands.apply(workloads.service("public", "LoadBalancer", {"service.beta.kubernetes.io/aws-load-balancer-type": "nlb"}))
        self.url = self.await_page(self.await_host_name("service/public"))

    def move_zone(self) -> str:
        zones = self.options.zones
        wanted = [*zones[:2], zones[3]]
        self.commands.update(f"controlPlane.zones=[{', '.join(wanted)}]")
        self.commands.cluster("rolling-update", "--yes")
        self.commands.validate()
        found = sorted(machine["zone"] for machine in self.commands.machines("control-plane"))
        require(found == sorted(wanted), f"the control plane is in {', '.join(found)}")
        return f"from {zones[2]} to {zones[3]}"
