import Foundation
import TestSupport
import TestTiers
import Testing

/// Runs the real pod identity webhook and Load Balancer Controller on the mock. Part of `make test-long`, if it is given their images.
@Suite(
    "AWSAddonTests", .tier(.long), .serialized, .harness("aws-addons"),
    .needsMachines, .enabled(if: Setup.awsAddonImages.count == 2, "$SLIPWAY_TEST_POD_IDENTITY or $SLIPWAY_TEST_LB_CONTROLLER is not set"))
struct AWSAddonTests {
    private static let name = AWSCluster.name
    private static let role = "arn:aws:iam::123456789012:role/web"

    @Test("a pod gets the role in its annotation, an Ingress gets a load balancer with the role's permissions, and delete removes it")
    func addonsWork() async throws {
        try await withHarness { harness in
            try await AWSMock.with(harness) { mock in
                let cluster = AWSCluster(store: Store(harness: harness, name: "state-addons", mock: mock), mock: mock)
                try await cluster.makeIssuerBucket()
                let before = try await cluster.listing()
                try await install(in: cluster)
                try await cluster.store.kubectl(Self.name, "apply", "-f", "-", input: Self.workload)
                let given = try await cluster.store.kubectl(
                    Self.name, "get", "pod", "web", "-o", #"jsonpath={.spec.containers[0].env[?(@.name=="AWS_ROLE_ARN")].value}"#)
                try check(given == Self.role, "the pod has the role '\(given)'")
                try await expectLoadBalancers(cluster)
                try await cluster.store.expectHealthy(Self.name, wait: "3m")
                try await cluster.expectNothingToDo(most: 30)
                try await cluster.store.slipway("set", "cluster", Self.name, "addons=[{name: pod-identity-webhook}]").expect(0)
                let preview = try await cluster.store.slipway("update", "cluster", Self.name).expect(0)
                try check((preview.output + preview.errors).contains("that own them: default/web"), "no warning:\(preview.outputTail)")
                try await cluster.delete()
                let after = try await cluster.listing()
                try check(after == before, "the account has changed:\n\(after)")
            }
        }
    }

    private func install(in cluster: AWSCluster) async throws {
        let store = cluster.store
        try await store.slipway(
            "create", "cluster", Self.name, "--cloud", "aws", "--zones", "us-east-1a,us-east-1b", "--control-plane-count", "1",
            "--node-count", "2", "--access", "10.0.0.0/8", "--assets", cluster.harness.mirror, "--yes"
        ).expect(0)
        // This restarts the only API server, so it comes before the add-ons.
        try await store.slipway("set", "cluster", Self.name, "cloud.aws.issuerStore=s3://tokens").expect(0)
        try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
        try await store.slipway("set", "cluster", Self.name, "addons=[{name: pod-identity-webhook}, {name: load-balancer-controller}]")
            .expect(0)
        let control = try await store.machines(Self.name).control.name
        let endpoint = try await store.on(
            control, of: Self.name, "grep -ho 'AWS_ENDPOINT_URL=[^ ]*' /etc/systemd/system/slipway-keeper.service.d/*")
        let controller = "\(cluster.harness.folder)/controller.tar"
        try await cluster.harness.run(
            "python3",
            [
                "-c", Self.addVariables, Setup.awsAddonImages[1], controller, endpoint,
                "AWS_EC2_METADATA_SERVICE_ENDPOINT=http://127.0.0.1:8254",
            ]
        ).expect(0)
        try await store.slipway("load", "image", Self.name, Setup.awsAddonImages[0], controller, "--yes").expect(0)
        try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
    }

    private func expectLoadBalancers(_ cluster: AWSCluster) async throws {
        let (store, mock) = (cluster.store, cluster.mock)
        var log = ""
        func count(_ listing: String) async throws -> String {
            log = try await store.kubectl(
                Self.name, "logs", "--namespace=kube-system", "daemonset/slipway-load-balancer-controller", "--tail=8")
            let denied = try await mock.query("denials", as: [String].self).filter { $0.contains(":assumed-role/") }
            try check(denied.isEmpty, "the role lacks a permission:\n\(denied.joined(separator: "\n"))")
            try check(!log.contains("is forbidden"), "the controller lacks a permission in Kubernetes:\n\(log)")
            let script = """
                elb = boto3.client("elbv2")
                groups = [g["TargetGroupArn"] for g in elb.describe_target_groups()["TargetGroups"] if g["TargetGroupName"].startswith("k8s-")]
                print(\(listing), end="")
                """
            return try await cluster.python(script)
        }
        _ = try await until(within: .seconds(180), every: .seconds(2), "both target groups have both workers:\n\(log)") {
            try await count(#"[len(elb.describe_target_health(TargetGroupArn=g)["TargetHealthDescriptions"]) for g in groups]"#) == "[2, 2]"
                ? true : nil
        }
        try await store.kubectl(
            Self.name, "wait", "ingress/web", "--for=jsonpath={.status.loadBalancer.ingress[0].hostname}", "--timeout=2m")
        // The Ingress stays, for the cluster's delete to clean up.
        try await store.kubectl(Self.name, "delete", "service", "public", "--wait=false")
        _ = try await until(within: .seconds(180), every: .seconds(2), "the Service's target group is deleted:\n\(log)") {
            try await count("len(groups)") == "1" ? true : nil
        }
    }

    /// Copies an image archive with more environment variables, which point the controller at the mock.
    private static let addVariables = """
        import hashlib, io, json, sys, tarfile
        with tarfile.open(sys.argv[1]) as old, tarfile.open(sys.argv[2], "w") as new:
            image, = json.load(old.extractfile("manifest.json"))
            files = {name: old.extractfile(name).read() for name in image["Layers"]}
            config = json.load(old.extractfile(image["Config"]))
            config["config"]["Env"] = config["config"].get("Env", []) + [word.strip() for word in sys.argv[3:]]
            text = json.dumps(config).encode()
            image["Config"] = hashlib.sha256(text).hexdigest() + ".json"
            for name, content in (files | {image["Config"]: text, "manifest.json": json.dumps([image]).encode()}).items():
                entry = tarfile.TarInfo(name)
                entry.size = len(content)
                new.addfile(entry, io.BytesIO(content))
        """

    private static let workload = """
        apiVersion: v1
        kind: ServiceAccount
        metadata: {name: web, annotations: {eks.amazonaws.com/role-arn: "\(role)"}}
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: web, labels: {app: web}}
        spec:
          serviceAccountName: web
          containers: [{name: wait, image: "slipway.invalid/pause:1", imagePullPolicy: Never}]
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {type: NodePort, selector: {app: web}, ports: [{port: 80}]}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: public}
        spec: {type: LoadBalancer, loadBalancerClass: service.k8s.aws/nlb, selector: {app: web}, ports: [{port: 80}]}
        ---
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        metadata: {name: web, annotations: {alb.ingress.kubernetes.io/scheme: internet-facing}}
        spec:
          ingressClassName: alb
          rules: [{http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]

        """
}
