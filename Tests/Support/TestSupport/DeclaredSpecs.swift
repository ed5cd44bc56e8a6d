public import ClusterModel
import Foundation

/// Generates valid specs from the spec's JSON Schema, so that a new field gets values without a change here.
public struct DeclaredSpecs {
    /// The specs, as JSON.
    public private(set) var documents: [String] = []
    /// The fields that got a value, such as `pools.[].setupScript`.
    public private(set) var covered: Set<String> = []
    private var generator: SeededGenerator

    /// Tries two values for each field, and keeps the first that leaves the spec valid.
    public init(schema: JSONValue, seed: UInt64, isValid: (String) -> Bool) throws {
        generator = SeededGenerator(seed: seed)
        let root = schema["properties"]?["spec"] ?? .null
        let byCloud = Dictionary(grouping: Self.leaves(of: root, at: [])) { $0.first(where: ["hosts", "local"].contains) ?? "aws" }
        for (cloud, leaves) in byCloud.sorted(by: { $0.key < $1.key }) {
            let leaves = leaves.shuffled(using: &generator)
            // Small specs are quicker to check.
            for start in stride(from: 0, to: leaves.count, by: 16) {
                var spec = Self.base(on: cloud)
                for path in leaves[start...].prefix(16) {
                    for isAwkward in [true, false] {
                        let changed = setting(path[...], in: spec, schema: root, isAwkward: isAwkward)
                        guard changed != spec, isValid(try Self.document(changed)) else { continue }
                        spec = changed
                        covered.insert(path.joined(separator: "."))
                        break
                    }
                }
                documents.append(try Self.document(spec))
            }
        }
    }

    /// Returns text that means something to YAML, JSON, HCL or a shell. It has no combining characters, which Terraform composes.
    public static func awkwardText(_ generator: inout SeededGenerator) -> String {
        let parts = [
            "a", "b: c", " ", "\t", "\n", "\n\n", "\r\n", " #", "- ", "\"", "\\", "'", "12", "yes", "~", "|", "&a", "*a", "@", "${x}", "$$",
            "%{", "<", "{", "\u{FEFF}", "\u{85}", "\u{2028}", "\u{A0}", "\u{0}", "\u{1B}[2J", "\u{7F}", "é", "👩\u{200D}💻",
        ]
        return (0..<Int.random(in: 2...8, using: &generator)).map { _ in generator.pick(parts) }.joined()
    }

    /// Returns the lines of the spec in a Terraform configuration, without those that refer to resources.
    public static func terraformValue(in configuration: String) -> [Substring] {
        let block = configuration.split(separator: "\n").drop { $0 != "output \"cluster\" {" }
        return block.dropFirst().dropLast().filter { !$0.contains("aws_") }
    }

    private static func base(on cloud: String) -> JSONValue {
        let common: JSONValue = ["kubernetesVersion": "1.35.6", "cloud": ["provider": .string(cloud)]]
        switch cloud {
        case "hosts":
            return common.merging([
                "controlPlane": ["hosts": [["address": "10.0.0.11"]]], "pools": [["name": "nodes", "hosts": [["address": "10.0.0.21"]]]],
            ])
        case "aws":
            let files: JSONValue = [["path": "/etc/a", "content": "a"]]
            return common.merging([
                "access": ["api": ["203.0.113.7/32"], "ssh": ["203.0.113.7/32"]],
                "controlPlane": ["zones": ["us-east-1a"], "files": files],
                "pools": [["name": "nodes", "zones": ["us-east-1a"], "files": files]],
            ])
        default: return common
        }
    }

    private static func document(_ spec: JSONValue) throws -> String {
        let document: JSONValue = [
            "apiVersion": .string(Cluster.apiVersion), "kind": "Cluster", "metadata": ["name": "demo"], "spec": spec,
        ]
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(document), as: UTF8.self)
    }

    /// Returns the paths of the fields that have no declared fields themselves. `[]` stands for a list's first item.
    private static func leaves(of schema: JSONValue, at path: [String]) -> [[String]] {
        if let items = schema["items"], items["properties"] != nil { return leaves(of: items, at: path + ["[]"]) }
        guard let fields = schema["properties"]?.members else { return [path] }
        return fields.sorted { $0.key < $1.key }.flatMap { leaves(of: $0.value, at: path + [$0.key]) }
    }

    private mutating func setting(_ path: ArraySlice<String>, in old: JSONValue?, schema: JSONValue, isAwkward: Bool) -> JSONValue {
        guard let step = path.first else { return value(of: schema, isAwkward: isAwkward) }
        if step == "[]" {
            return [setting(path.dropFirst(), in: old?.elements.first, schema: schema["items"] ?? .null, isAwkward: isAwkward)]
        }
        var members = (old ?? value(of: schema, isAwkward: false)).members
        members[step] = setting(path.dropFirst(), in: members[step], schema: schema["properties"]?[step] ?? .null, isAwkward: isAwkward)
        return .object(members)
    }

    private static let words = ["no", "on", "null", "true", "e5"]
    private static let formatted = ["10.9.0.0/16", "10.0.0.9", "3.6.5", "90m", "10%", String(repeating: "0", count: 64)]
    private static let requiredTexts: [String: JSONValue] = ["issuer": "https://login.example.com", "path": "/etc/b"]

    private mutating func value(of schema: JSONValue, isAwkward: Bool) -> JSONValue {
        if let choices = schema["enum"]?.elements { return generator.pick(choices.filter { $0 != .null }) }
        if let forms = schema["anyOf"]?.elements {
            return value(of: generator.pick(forms.filter { $0["type"] != "null" }), isAwkward: isAwkward)
        }
        switch schema["type"]?.text ?? schema["type"]?.elements.first?.text {
        case "boolean": return .bool(isAwkward)
        case "integer": return .int((schema["minimum"]?.number ?? 0) + (isAwkward ? 2 : 0))
        case "array": return [value(of: schema["items"] ?? .null, isAwkward: isAwkward)]
        case "object": return mapping(of: schema, isAwkward: isAwkward)
        default:
            guard let pattern = schema["pattern"]?.text.flatMap({ try? Regex($0) }) else {
                return .string(isAwkward ? Self.awkwardText(&generator) : generator.pick(Self.words))
            }
            let fitting = (Self.words + Self.formatted).filter { $0.contains(pattern) }
            return .string(fitting.isEmpty ? "" : generator.pick(fitting))
        }
    }

    private mutating func mapping(of schema: JSONValue, isAwkward: Bool) -> JSONValue {
        if let fields = schema["properties"] {
            var members: [String: JSONValue] = [:]
            for key in schema["required"]?.elements.compactMap(\.text) ?? [] {
                members[key] = Self.requiredTexts[key] ?? value(of: fields[key] ?? .null, isAwkward: false)
            }
            return .object(members)
        }
        if let values = schema["additionalProperties"] {
            // The second choice suits feature gates and flags.
            let key = isAwkward ? generator.pick(["for", "null", "1.5", "example.com/a"]) : values["type"] == "boolean" ? "Y" : "v"
            return .object([key: value(of: values, isAwkward: false)])
        }
        // Kubelet's configuration, with a value of each type.
        return [
            "kubeReserved": ["cpu": "1"], "resolvConf": "", "clusterDNS": ["10.96.0.10"], "memoryThrottlingFactor": .double(0.9),
            "failSwapOn": true, "reservedMemory": [["numaNode": 0, "limits": ["memory": "1Gi"]]], "containerLogMaxSize": "10",
            "staticPodURLHeader": ["on": [.string(Self.awkwardText(&generator))]], "volumePluginDir": .string(Self.awkwardText(&generator)),
        ]
    }
}
