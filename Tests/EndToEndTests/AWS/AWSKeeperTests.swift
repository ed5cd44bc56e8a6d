import Foundation
import TestSupport
import TestTiers
import Testing

/// Tests `spec.keeper` on AWS, using only the control plane's IAM role. Part of `make test-long`.
@Suite(
    "AWSKeeperTests", .tier(.long), .serialized, .harness("aws-keeper"),
    .needsMachines)
struct AWSKeeperTests {
    private static let name = AWSCluster.name
    private static let location = "s3://clusters/slipway"

    @Test("the keeper on the control plane replaces a terminated worker by itself, and a delete leaves only logs and the lock")
    func keeperReplacesTerminatedWorker() async throws {
        try await withHarness { harness in
            let digest = try await harness.offerPackage()
            try await AWSMock.with(harness) { mock in
                do {
                    try await runScenario(mock, digest: digest)
                } catch {
                    // Collect the logs now: the machines are deleted with the mock.
                    await saveDiagnostics(mock)
                    throw error
                }
            }
        }
    }

    private func runScenario(_ mock: AWSMock, digest: String) async throws {
        var store = Store(harness: mock.harness, name: "state-keeper", mock: mock)
        let key: String = try await makeBucketAndKey(AWSCluster(store: store, mock: mock))
        store.variables = ["SLIPWAY_STATE": Self.location, "SLIPWAY_KMS_KEY": key, "AWS_REGION": "us-east-1"]
        let cluster = AWSCluster(store: store, mock: mock)
        let before = try await cluster.listing()

        let assets = try await mock.publish(mock.harness.mirror)
        let files = try await mock.publish("\(mock.harness.folder)/files")
        try await cluster.create(
            """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: \(Self.name)}
            spec:
              cloud: {provider: aws}
              access: {api: [10.0.0.0/8], ssh: [10.0.0.0/8]}
              controlPlane: {zones: [us-east-1a], count: 1}
              pools:
                - {name: nodes, zones: [us-east-1a], count: 1}
              assets: {source: "\(assets)"}
              keeper: {package: "\(files)/slipway.deb", sha256: "\(digest)", store: "\(Self.location)", kmsKey: "\(key)"}

            """)
        try await expectWatching(cluster)
        try await expectWorkerReplaced(cluster)
        try await expectWatching(cluster)
        try await expectNoDenial(mock)

        try await cluster.delete()
        let after = try await cluster.listing()
        try check(after == before, "the account has changed:\n\(after)")
        let objects: String = try await cluster.python(
            "for one in boto3.resource('s3').Bucket('clusters').objects.all(): print(one.key)")
        let own = "slipway/\(Self.name)"
        let left: [String] = objects.split(separator: "\n").map { String($0) }.filter { !$0.hasPrefix("\(own)/runs/") }
        try check(left == ["\(own)/lock.json"], "besides the run logs, the bucket has \(left)")
    }

    /// Creates the bucket and two KMS keys. The bucket has its own key, so the role also needs KMS permissions through S3.
    /// - Returns: The ARN of the key for the secrets.
    private func makeBucketAndKey(_ cluster: AWSCluster) async throws -> String {
        try await cluster.python(
            """
            s3, kms = boto3.client("s3", region_name="us-east-1"), boto3.client("kms", region_name="us-east-1")
            of_bucket, of_secrets = (kms.create_key()["KeyMetadata"]["Arn"] for _ in range(2))
            s3.create_bucket(Bucket="clusters")
            rule = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": of_bucket}}
            s3.put_bucket_encryption(Bucket="clusters", ServerSideEncryptionConfiguration={"Rules": [rule]})
            print(of_secrets, end="")
            """)
    }

    /// Terminates a worker and waits for its replacement. No operator command runs in between.
    private func expectWorkerReplaced(_ cluster: AWSCluster) async throws {
        let (store, mock) = (cluster.store, cluster.mock)
        let machines: [Store.Machine] = try await store.machines(Self.name)
        let lost = try machines.worker
        let control: String = try instance(of: try machines.control)
        let id: String = try instance(of: lost)
        try await cluster.python("boto3.client('ec2', region_name='us-east-1').terminate_instances(InstanceIds=['\(id)'])")
        let terminated = ContinuousClock.now
        _ = try await until(every: .seconds(1), "the keeper has replaced \(lost.name)") { () async throws -> Bool? in
            try await expectNoDenial(mock)
            let printed: String = try await journal(of: control, in: mock)
            try check(!printed.contains("could not replace"), "the keeper could not replace \(lost.name)")
            return printed.contains("done: replace \(lost.name)") ? true : nil
        }
        let took: Double = seconds(since: terminated)
        let nodes: String = try await store.kubectl(
            Self.name, "get", "nodes", "-l", "slipway.dev/pool=nodes", "-o",
            #"jsonpath={range .items[*]}{.metadata.name} {.status.conditions[?(@.type=="Ready")].status} {end}"#)
        let words: [String] = nodes.split(separator: " ").map { String($0) }
        try check(words.count == 2 && words[0] != lost.name && words[1] == "True", "the pool's nodes are: \(nodes)")
        mock.harness.say("from a terminated worker to a ready node: \(text(took))")
    }

    private struct Clusters: Decodable {
        struct Keeper: Decodable {
            var phase: String
            var detail: String
        }
        struct Item: Decodable { var keeper: Keeper? }
        var items: [Item]
    }

    /// Waits until the operator's commands show the keeper as watching.
    private func expectWatching(_ cluster: AWSCluster) async throws {
        var last = "nothing"
        _ = try await until(within: .seconds(180), every: .seconds(3), "the keeper is watching; it says \(last)") {
            () async throws -> Bool? in
            let listed = try await cluster.store.slipway("get", "clusters", "-o", "json").expect(0).json(Clusters.self)
            guard let keeper = listed.items.first?.keeper else { return nil }
            last = "\(keeper.phase): \(keeper.detail)"
            return keeper.phase == "watching" ? true : nil
        }
        let report = try await cluster.store.validate(Self.name, wait: "5m")
        try check(report.isHealthy, "the cluster is not healthy:\(report.text)")
        try check(report.conditions.contains { $0.name == "keeper" }, "validate has no condition for the keeper")
    }

    /// Fails on any call that the role was denied, even one that the keeper can do without.
    private func expectNoDenial(_ mock: AWSMock) async throws {
        let denied: [String] = try await mock.query("denials", as: [String].self).filter { $0.contains(":assumed-role/") }
        try check(denied.isEmpty, "the role lacks a permission:\n\(denied.joined(separator: "\n"))")
    }

    private func instance(of machine: Store.Machine) throws -> String {
        String(try unwrap(machine.providerID?.split(separator: "/").last, "\(machine.name) has no id"))
    }

    // MARK: Direct access to machines

    private struct ScriptResult: Decodable {
        var output: String
        var errors: String
    }

    private struct Instance: Decodable { var real: String }

    private func journal(of instance: String, in mock: AWSMock) async throws -> String {
        let script = "journalctl --quiet --no-pager --all --unit slipway-keeper"
        let ran = try await mock.post("run", #"{"machine": "\#(instance)", "script": "\#(script)"}"#).json(ScriptResult.self)
        return ran.output + ran.errors
    }

    private func saveDiagnostics(_ mock: AWSMock) async {
        let harness = mock.harness
        let instances: [String: Instance] = (try? await mock.query("machines", as: [String: Instance].self)) ?? [:]
        try? FileManager.default.createDirectory(atPath: harness.artifacts, withIntermediateDirectories: true)
        for (id, instance) in instances where instance.real == "running" {
            guard let printed = try? await journal(of: id, in: mock), !printed.isEmpty else { continue }
            let path = "\(harness.artifacts)/keeper-\(id).journal"
            try? Data(printed.utf8).write(to: URL(filePath: path))
            harness.say("the keeper's journal on \(id), saved in full to \(path):")
            for line in printed.split(separator: "\n").suffix(60) { harness.say("| \(line)") }
        }
        for verb in ["denials", "problems"] {
            let lines: [String] = (try? await mock.query(verb, as: [String].self)) ?? ["the mock does not respond"]
            harness.say("the mock's \(verb): \(lines.count)")
            for line in lines { harness.say("| \(line)") }
        }
    }
}
