"""The steps that run only on request. They need more permissions than Slipway does, to create buckets, a key, a role and more."""

import json
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from proof import workloads
from proof.commands import eventually, require, say
from steps import SMALL, Steps

NAMES = ["spot", "ecr", "pod-role", "ingress", "backups", "keeper"]


@dataclass
class Resource:
    """Something that this script created, and that deleting the cluster doesn't remove."""

    title: str
    delete: Callable[[], object]


class Extras:
    def __init__(self, steps: Steps) -> None:
        self.steps = steps
        self.commands = steps.commands
        self.account = steps.account
        self.resources: list[Resource] = []
        self.addons: list[str] = []

    def track(self, title: str, delete: Callable[[], object]) -> None:
        self.resources.append(Resource(title, delete))
        say(f"  created the {title}, which the delete command above doesn't remove")

    def bucket(self, purpose: str) -> str:
        name, region = f"{self.commands.name}-{purpose}", self.account.region
        bucket = self.account.session.resource("s3", region_name=region).Bucket(name)
        bucket.create(**({} if region == "us-east-1" else {"CreateBucketConfiguration": {"LocationConstraint": region}}))
        self.track(f"bucket {name}", lambda: (bucket.objects.delete(), bucket.delete()))
        return name

    def store_state_in_s3(self) -> None:
        """A keeper on the control plane needs the state in a bucket and its key in KMS, so this runs before the create."""
        kms = self.account.client("kms")
        key = kms.create_key(Description=f"The secrets of {self.commands.name}")["KeyMetadata"]["Arn"]
        key_id = key.rpartition("/")[2]
        self.track(f"key {key_id}", lambda: kms.schedule_key_deletion(KeyId=key_id, PendingWindowInDays=7))
        del self.commands.settings["SLIPWAY_KEY_FILE"]
        self.commands.settings |= {"SLIPWAY_STATE": f"s3://{self.bucket('state')}/slipway", "SLIPWAY_KMS_KEY": key}

    def install(self, addon: str, *assignments: str) -> None:
        self.addons.append(addon)
        self.commands.update(f"addons={json.dumps([{'name': name} for name in self.addons])}", *assignments)

    def spot(self) -> str:
        commands = self.commands
        commands.slipway("create", "pool", commands.name, "spare", "--count", "0", "--size", SMALL, "--yes")
        fields = ["count=1", "spot=true", "onDemandFallback=true", f"setupScript={self.setup_script()}"]
        commands.update(*(f"pools.spare.{field}" for field in fields))
        commands.validate()
        return "a spot instance" if commands.machines("spare")[0].get("market") else "an on-demand instance, for lack of spot capacity"

    def setup_script(self) -> str:
        """Returns the script that powers machines off at the deadline, quoted for `slipway set`."""
        return json.dumps(json.loads((self.commands.folder / "cluster.json").read_text())["spec"]["controlPlane"]["setupScript"])

    def ecr(self) -> None:
        """Pulls from an empty repository. ECR reports a missing image only to a node that has logged in."""
        commands, ecr = self.commands, self.account.client("ecr")
        repository = ecr.create_repository(repositoryName=commands.name)["repository"]["repositoryUri"]
        self.track(f"repository {commands.name}", lambda: ecr.delete_repository(repositoryName=commands.name))
        commands.update("cloud.aws.pullFromECR=true")
        commands.kubectl("run", "pull", f"--image={repository}:missing")

        def expect_missing() -> None:
            events = commands.kubectl("events", "--for", "pod/pull")
            require("missing: not found" in events, f"the node didn't get as far as a missing image:\n{events}")

        try:
            eventually(300, expect_missing)
        finally:
            commands.kubectl("delete", "pod", "pull")

    def pod_role(self) -> None:
        commands, iam, s3 = self.commands, self.account.client("iam"), self.account.client("s3")
        bucket = self.bucket("tokens")
        s3.put_public_access_block(Bucket=bucket, PublicAccessBlockConfiguration={"BlockPublicAcls": True, "IgnorePublicAcls": True})
        objects = f"arn:{self.account.partition}:s3:::{bucket}/*"
        public = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": objects}
        s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps({"Version": "2012-10-17", "Statement": [public]}))
        self.install("pod-identity-webhook", f"cloud.aws.issuerStore=s3://{bucket}")
        trust = commands.slipway("export", "trust-policy", commands.name, "default/role")
        self.account.providers.append(json.loads(trust)["Statement"][0]["Principal"]["Federated"])
        role = iam.create_role(RoleName=commands.name, AssumeRolePolicyDocument=trust)["Role"]["Arn"]
        self.track(f"role {commands.name}", lambda: iam.delete_role(RoleName=commands.name))
        metadata = {"name": "role", "annotations": {"eks.amazonaws.com/role-arn": role}}
        commands.apply(
            {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata},
            workloads.server("Deployment", "role", self.steps.options.image, {"serviceAccountName": "role"}))
        commands.await_rollout("deployment/role")
        require(commands.in_pod("deployment/role", "echo $AWS_ROLE_ARN") == role, "the webhook didn't give the pod its role")
        token = commands.in_pod("deployment/role", "busybox cat $AWS_WEB_IDENTITY_TOKEN_FILE", secret=True)
        sts = self.account.client("sts")

        def assume() -> None:
            # A new role takes some seconds to reach STS.
            try:
                sts.assume_role_with_web_identity(RoleArn=role, RoleSessionName="pod", WebIdentityToken=token)
            except sts.exceptions.ClientError as error:
                require(False, str(error))

        eventually(60, assume)

    def ingress(self) -> None:
        """Serves the page through an application load balancer, reorders its rules, and attaches a web ACL."""
        backend = {"service": {"name": "web", "port": {"number": 80}}}
        annotations = {"alb.ingress.kubernetes.io/scheme": "internet-facing"}

        def apply(*paths: str) -> None:
            rule = {"http": {"paths": [{"path": path, "pathType": "Exact", "backend": backend} for path in paths]}}
            spec: dict[str, Any] = {"ingressClassName": "alb", "defaultBackend": backend, "rules": [rule]}
            self.commands.apply(workloads.named("networking.k8s.io/v1", "Ingress", "web", spec, annotations))

        self.install("load-balancer-controller")
        apply("/a", "/b")
        host = self.steps.await_host_name("ingress/web")
        self.steps.await_page(host)
        balancers = self.account.listed("elbv2", "describe_load_balancers", "LoadBalancers[]")
        arn = next(balancer["LoadBalancerArn"] for balancer in balancers if balancer["DNSName"].lower() == host.lower())
        listener = self.account.listed("elbv2", "describe_listeners", "Listeners[].ListenerArn", LoadBalancerArn=arn)[0]

        def expect_order(*paths: str) -> None:
            rules = self.account.listed("elbv2", "describe_rules", "Rules[?!IsDefault]", ListenerArn=listener)
            rules.sort(key=lambda rule: int(rule["Priority"]))
            found = [path for rule in rules for path in rule["Conditions"][0]["PathPatternConfig"]["Values"]]
            require(found == list(paths), f"the load balancer's rules are for {', '.join(found)}, instead of {', '.join(paths)}")

        eventually(120, lambda: expect_order("/a", "/b"))
        acl, waf = self.web_acl(), self.account.client("wafv2")
        annotations["alb.ingress.kubernetes.io/wafv2-acl-arn"] = acl
        apply("/b", "/a")
        eventually(120, lambda: expect_order("/b", "/a"))
        eventually(600, lambda: require(
            waf.get_web_acl_for_resource(ResourceArn=arn).get("WebACL", {}).get("ARN") == acl, "the web ACL isn't attached"))

    def web_acl(self) -> str:
        """Creates a web ACL that allows everything, and returns its ARN."""
        waf, key = self.account.client("wafv2"), {"Name": self.commands.name, "Scope": "REGIONAL"}
        metrics = {"SampledRequestsEnabled": False, "CloudWatchMetricsEnabled": False, "MetricName": self.commands.name}
        acl = waf.create_web_acl(**key, DefaultAction={"Allow": {}}, VisibilityConfig=metrics)["Summary"]

        def delete() -> None:
            # WAF takes a while to notice that the load balancer is gone.
            try:
                waf.delete_web_acl(**key, Id=acl["Id"], LockToken=waf.get_web_acl(**key, Id=acl["Id"])["LockToken"])
            except waf.exceptions.WAFAssociatedItemException as error:
                require(False, str(error))

        self.track(f"web ACL {self.commands.name}", lambda: eventually(300, delete))
        return acl["ARN"]

    def backups(self) -> None:
        bucket, s3 = self.bucket("backups"), self.account.client("s3")
        self.commands.update(f"backups.store=s3://{bucket}/slipway")
        machine = self.commands.machines("control-plane")[0]["name"]

        def upload() -> None:
            self.commands.on(machine, "systemctl start slipway-etcd-backup.service")
            require(s3.list_objects_v2(Bucket=bucket)["KeyCount"], f"{machine} uploaded no backup")

        eventually(120, upload)

    def keeper(self) -> None:
        settings = self.commands.settings
        self.commands.update(f"keeper={json.dumps({'store': settings['SLIPWAY_STATE'], 'kmsKey': settings['SLIPWAY_KMS_KEY']})}")
        self.commands.validate()
        lost = self.steps.terminate_worker()
        eventually(900, lambda: self.steps.expect_replaced(lost))
