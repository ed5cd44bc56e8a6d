import ClusterModel
import Foundation
import SpecFormat
import Subprocess
import SystemPackage
import TestSupport
import TestTiers
import Testing

@testable import AWSAPI
@testable import AWSCloud

/// Runs Terraform or OpenTofu. The AWS provider comes from a local folder and is never downloaded.
@Suite(
    "A network created by Terraform", .tier(.long),
    .enabled(if: S3Server.python != nil && Terraform.plugins != nil, "SLIPWAY_BENCH_TERRAFORM_PLUGINS names no folder"))
struct TerraformTests {
    @Test(arguments: [AWSTopology.public, .private])
    func `A cluster runs in the network without causing Terraform drift`(_ topology: AWSTopology) async throws {
        let account = try await Account()
        let before = try await account.listing()
        let wanted = Cluster(name: "demo", spec: topology == .public ? Sample.spec() : PrivateNetworkTests.spec())
        let terraform = try Terraform(try TerraformNetwork.configuration(for: wanted), account)
        defer { terraform.remove() }
        try await terraform("init", "-plugin-dir=\(Terraform.plugins ?? "")")
        #expect(try await terraform("fmt", "-check", "-diff") == "")
        try await terraform("validate")
        try await terraform("apply", "-auto-approve")
        // Exits with 2 if there are changes.
        try await terraform("plan", "-detailed-exitcode")

        let spec = try SpecDecoder.decode(Array(try await terraform("output", "-json", "cluster").utf8), file: "output").get().cluster
        #expect(spec.spec.cloud.aws?.subnets?.keys.sorted() == ["us-east-1a", "us-east-1b"])
        let cloud = try account.cloud()
        try await cloud.preflight(spec)
        _ = try await cloud.ensureNetwork(Sample.network(spec.spec))
        _ = try await cloud.createMachine(Sample.machine(Sample.worker, .worker, zone: "us-east-1b"))
        try await cloud.setRoute(Sample.identity, podCIDR: Fixtures.cidr("10.244.3.0/24"), machine: Sample.worker)
        try await terraform("plan", "-detailed-exitcode")

        try await cloud.deleteMachine(Sample.identity, name: Sample.worker)
        try await cloud.deleteNetwork(Sample.identity)
        try await terraform("destroy", "-auto-approve")
        #expect(try await account.listing() == before)
    }

    @Test func `Valid specs come out of Terraform unchanged`() async throws {
        func decode(_ text: String) throws -> Cluster { try SpecDecoder.decode(text, file: "spec").get().cluster }
        let clusters = try (UInt64(1)...5).flatMap { seed in
            try DeclaredSpecs(schema: SpecJSONSchema.document, seed: seed) { (try? decode($0)) != nil }.documents.map(decode)
        }.filter { $0.spec.cloud.provider == .aws }
        let outputs = try clusters.enumerated().map { index, cluster in
            let value = DeclaredSpecs.terraformValue(in: try TerraformNetwork.configuration(for: cluster))
            return "output \"spec\(index)\" {\n\(value.joined(separator: "\n"))\n}\n"
        }
        let terraform = try Terraform(outputs.joined(), try await Account())
        defer { terraform.remove() }
        try await terraform("apply", "-auto-approve")
        for (index, var cluster) in clusters.enumerated() {
            let output = try decode(try await terraform("output", "-json", "spec\(index)"))
            // Terraform takes over the gateways.
            cluster.spec.cloud.aws?.natGateways = output.spec.cloud.aws?.natGateways
            #expect(SpecEncoder.yaml(output).utf8.elementsEqual(SpecEncoder.yaml(cluster).utf8), "\(outputs[index])")
        }
    }
}

/// A Terraform working directory for a mock account.
struct Terraform {
    /// The plugin folder, as populated by `terraform providers mirror`.
    static let plugins = ProcessInfo.processInfo.environment["SLIPWAY_BENCH_TERRAFORM_PLUGINS"].flatMap { $0.isEmpty ? nil : $0 }

    /// `make test-long` uses OpenTofu unless it is given Terraform's provider.
    private static let program = ProcessInfo.processInfo.environment["SLIPWAY_TEST_TERRAFORM"] ?? "terraform"

    private let folder = "\(NSTemporaryDirectory())/slipway-terraform-\(UUID().uuidString)"
    private let environment: [Environment.Key: String]

    init(_ configuration: String, _ account: Account) throws {
        let variables = account.server.environment.merging([
            "AWS_ENDPOINT_URL": account.server.url, "AWS_ACCESS_KEY_ID": "AKIDEXAMPLE", "AWS_EC2_METADATA_DISABLED": "true",
            // Keep Terraform from contacting anything but the mock server.
            "CHECKPOINT_DISABLE": "1", "PATH": ProcessInfo.processInfo.environment["PATH"] ?? "", "HOME": folder,
        ]) { $1 }
        environment = Dictionary(uniqueKeysWithValues: variables.map { (Environment.Key(stringLiteral: $0.key), $0.value) })
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        try configuration.write(toFile: "\(folder)/main.tf", atomically: true, encoding: .utf8)
    }

    func remove() { try? FileManager.default.removeItem(atPath: folder) }

    /// - Throws: Terraform's output if the command fails.
    @discardableResult func callAsFunction(_ command: String, _ options: String...) async throws -> String {
        let quiet = ["fmt", "validate", "output"].contains(command) ? [] : ["-input=false"]
        let colorless = command == "fmt" ? [] : ["-no-color"]
        let result = try await run(
            .name(Self.program), arguments: .init([command] + colorless + quiet + options), environment: .custom(environment),
            workingDirectory: .init(folder), output: .string(limit: 1 << 22), error: .string(limit: 1 << 20))
        guard result.terminationStatus.isSuccess else {
            throw Problem(description: "terraform \(command): \(result.standardOutput)\(result.standardError)")
        }
        return result.standardOutput
    }
}
