import Addons
import ClusterModel
import Foundation
import KopsImport
import SpecFormat
import TestSupport
import Testing

/// A small kops cluster. Each string is the body of a YAML mapping, whose keys override those in the object's `spec`.
struct Sample {
    var cluster = ""
    var master = ""
    var nodes = ""
    /// Additional YAML documents.
    var more: [String] = []
    var name = "old.example.com"
    /// 2026-08-01, when Kubernetes 1.34 is the oldest release with fixes.
    static let today = Date(timeIntervalSince1970: 1_785_542_400)

    static let key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHjSgs3AXXuhGkI7XFYbauyIoKw07u+p5rJiR1+DjMmq me"

    /// Returns the private subnet `a` for machines, and the utility subnet `u` in front of it.
    static func privateSubnets(_ a: String = "", _ u: String = "") -> String {
        "subnets: [{name: a, zone: us-east-1a, type: Private, cidr: 172.20.32.0/19, \(a)}, "
            + "{name: u, zone: us-east-1a, type: Utility, cidr: 172.20.0.0/22, \(u)}]"
    }

    static func group(_ name: String, _ spec: String) -> String {
        "{apiVersion: kops.k8s.io/v1alpha2, kind: InstanceGroup, metadata: {name: \(name)}, spec: {\(spec)}}"
    }

    func objects() throws -> [JSONValue] {
        let ofCluster = """
            cloudProvider: aws, kubernetesVersion: 1.34.2, kubernetesApiAccess: [10.1.0.0/16], sshAccess: [10.2.0.0/16], \
            networkCIDR: 172.20.0.0/16, subnets: [{name: a, zone: us-east-1a, type: Public, cidr: 172.20.32.0/19}]
            """
        let first = try object("Cluster", name, ofCluster, cluster)
        let second = try object("InstanceGroup", "master", "role: Master, machineType: t3.medium, subnets: [a]", master)
        let third = try object("InstanceGroup", "nodes", "role: Node, machineType: m5.large, minSize: 3, maxSize: 3, subnets: [a]", nodes)
        let others = try JSONValue.documents(yaml: more.joined(separator: "\n---\n"))
        return [first, second, third] + others
    }

    private func object(_ kind: String, _ name: String, _ usual: String, _ own: String) throws -> JSONValue {
        var spec: [String: JSONValue] = [:]
        for text in [usual, own] {
            for value in try JSONValue.documents(yaml: "{\(text)}") { spec.merge(value.members) { $1 } }
        }
        let metadata = JSONValue.object(["name": .string(name)])
        return .object(["apiVersion": "kops.k8s.io/v1alpha2", "kind": .string(kind), "metadata": metadata, "spec": .object(spec)])
    }

    /// Imports the sample, and checks the invariants of every import: each field is listed once, and the spec is valid.
    func imported(name: String? = nil, vpc: String? = nil, sourceLocation: SourceLocation = #_sourceLocation) throws -> ImportedCluster {
        let objects = try self.objects()
        let file = KopsFile(name: "old.json", bytes: Array(try JSONEncoder().encode(objects)))
        let result = try ImportedCluster([file], source: "old.json", name: name, vpc: vpc, now: Self.today)
        var listed: [String] = []
        for outcome in ImportReport.Outcome.allCases { listed += result.report[outcome].map { "\($0.object) \($0.field)" } }
        let missing = Set(objects.flatMap(Self.leaves)).subtracting(listed)
        #expect(missing.isEmpty, "\(self)", sourceLocation: sourceLocation)
        #expect(Set(listed).count == listed.count, "\(self)", sourceLocation: sourceLocation)
        switch SpecDecoder.decode(result.yaml, file: "new.yaml") {
        case .success(let read): #expect(read.cluster == result.cluster, "\(self)", sourceLocation: sourceLocation)
        case .failure(let found):
            // Built-in manifests have to be downloaded, which tests don't do.
            let errors = found.errors.filter { !$0.message.contains("only a spec that was read from a file") }
            #expect(errors.isEmpty, "\(self)", sourceLocation: sourceLocation)
        }
        return result
    }

    /// Returns the report's name for each value in an object.
    private static func leaves(_ object: JSONValue) -> [String] {
        let kind = object["kind"]?.text ?? ""
        let title = kind + (object["metadata"]?["name"]?.text.map { "/\($0)" } ?? "")
        guard ["Cluster", "InstanceGroup", "SSHCredential"].contains(kind) else { return ["\(title) "] }
        return object.members.flatMap { leaves($0.value, at: "\(title) \($0.key)") }
    }

    private static func leaves(_ value: JSONValue, at path: String) -> [String] {
        var found = value.members.flatMap { leaves($0.value, at: path + ($0.key.contains(".") ? "[\($0.key)]" : ".\($0.key)")) }
        found += value.elements.enumerated().flatMap { leaves($0.element, at: "\(path)[\($0.offset)]") }
        return found.isEmpty ? [path] : found
    }
}

extension ImportedCluster {
    var spec: ClusterSpec { cluster.spec }
    var aws: AWSCloudSpec { cluster.spec.cloud.aws ?? AWSCloudSpec(region: "") }

    /// Returns the outcome that the report lists for a field of the cluster or of another object.
    func list(_ field: String, of object: String = "Cluster/old.example.com") -> ImportReport.Outcome? {
        ImportReport.Outcome.allCases.first { outcome in report[outcome].contains { $0.field == field && $0.object == object } }
    }

    func list(nodeRoles field: String) -> ImportReport.Outcome? { list(field, of: "InstanceGroup/nodes") }

    /// Returns the note on a field of the cluster or of another object, or an empty string if it isn't listed.
    func note(_ field: String, of object: String = "Cluster/old.example.com") -> String {
        ImportReport.Outcome.allCases.flatMap { report[$0] }.first { $0.field == field && $0.object == object }?.note ?? ""
    }

    func notes(_ text: String) -> Bool { report.notes.contains { $0.contains(text) } }
}

/// Returns the error that an import throws, or nil if it succeeds.
func refusal(_ body: () throws -> ImportedCluster) -> SlipwayError? {
    do {
        _ = try body()
        return nil
    } catch {
        return error as? SlipwayError
    }
}
