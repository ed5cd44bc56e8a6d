import Addons
import ClusterModel
import Foundation
import KopsImport
import SpecFormat
import Testing

/// A small kops cluster. Each string is the body of a YAML mapping, whose keys override those in the object's `spec`.
struct Sample {
    var cluster = ""
    var master = ""
    var nodes = ""
    /// Additional YAML documents.
    var more: [String] = []
    var name = "old.example.com"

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
        let result = try ImportedCluster([file], source: "old.json", name: name, vpc: vpc)
        var listed: [String] = []
        for outcome in ImportReport.Outcome.allCases { listed += result.report[outcome].map { "\($0.object) \($0.field)" } }
        var fields = 0
        for object in objects {
            let isTakenApart = ["Cluster", "InstanceGroup", "SSHCredential"].contains(object["kind"]?.text ?? "")
            fields += isTakenApart ? Self.leaves(object) : 1
        }
        #expect(listed.count == fields, "\(self)", sourceLocation: sourceLocation)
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

    private static func leaves(_ value: JSONValue) -> Int {
        var count = 0
        for child in Array(value.members.values) + value.elements { count += leaves(child) }
        return max(count, 1)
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
