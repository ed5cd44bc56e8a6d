import Addons
import ClusterModel
import Foundation
import TestSupport
import TestTiers
import Testing

@testable import SpecFormat

/// Checks properties over many random specs and texts. Each failure names its seed.
@Suite(.tier(.sampled)) struct SpecPropertyTests {
    @Test func specsRoundTripThroughYAML() throws {
        for seed in UInt64(0)..<(TestDepth.isLong ? 300 : 100) {
            var generator = SeededGenerator(seed: seed)
            let cluster = RandomSpec.cluster(&generator)
            let text = SpecEncoder.yaml(cluster)
            switch Specs.decode(text) {
            case .success(let read): #expect(read.cluster == cluster, "seed \(seed)\n\(text)")
            case .failure(let failure): Issue.record("seed \(seed): \(failure.render())\n\(text)")
            }
        }
    }

    /// Includes text that resembles numbers, terminal escapes or indentation, read both by Slipway's spec reader and as kubectl reads it.
    @Test func everyStringRoundTripsByteForByte() throws {
        let parts = [
            "a", "b: c", " ", "  ", "\t", "\n", "\n\n", "\r\n", "\r", "#", "- ", "\"", "\\", "'", "12", "e4567", ":30", "0x", ".", "_",
            "yes", "~", "|", "&a",
            "*a", "\u{200C}", "👩\u{200D}💻", "\u{AD}", "-\u{FEFF}", "\u{85}", "\u{2028}", "\u{A0}", "\u{301}", "\u{0}", "\u{1B}[2J", "é",
            "می\u{200C}خواهم", "\u{E0B0}",
        ]
        for seed in UInt64(0)..<2000 {
            var generator = SeededGenerator(seed: seed)
            let text = (0..<Int.random(in: 0...8, using: &generator)).map { _ in generator.pick(parts) }.joined()
            var lines = ["a:", "  - b: \(YAMLText.scalar(text))"]
            if let block = YAMLText.block(text) {
                lines = ["a:", "  - b: \(block.header)"] + block.lines.map { $0.isEmpty ? "" : "      \($0)" }
            }
            let yaml = (lines + ["    c: 1"]).joined(separator: "\n") + "\n"
            let read = try JSONValue.documents(yaml: yaml).first?["a"]?.elements.first
            #expect(
                read?["b"]?.text.map { Array($0.utf8) } == Array(text.utf8) && read?["c"] == 1, "seed \(seed): \(yaml.debugDescription)")
            #expect(TerminalText.sanitized(yaml, styles: false) == yaml, "seed \(seed)")
            #expect(try SpecText(Array(yaml.utf8), file: "").text == yaml, "seed \(seed)")
        }
    }

    @Test func settingOneFieldLeavesTheOthers() throws {
        for seed in UInt64(0)..<60 {
            var generator = SeededGenerator(seed: seed)
            var cluster = RandomSpec.cluster(&generator)
            let text = try SpecEdit.apply(["deletionProtection=true"], to: cluster)
            cluster.spec.deletionProtection = true
            #expect(try Specs.decode(text).get().cluster == cluster, "seed \(seed)\n\(text)")
        }
    }

    /// The state holds specs as JSON.
    @Test func specsRoundTripThroughJSON() throws {
        for seed in UInt64(0)..<50 {
            var generator = SeededGenerator(seed: seed)
            let cluster = RandomSpec.cluster(&generator)
            #expect(try JSONDecoder().decode(Cluster.self, from: JSONEncoder().encode(cluster)) == cluster, "seed \(seed)")
        }
    }

    @Test func diffIsEmptyOnlyForEqualSpecs() {
        for seed in UInt64(0)..<50 {
            var generator = SeededGenerator(seed: seed)
            let one = RandomSpec.cluster(&generator)
            let other = RandomSpec.cluster(&generator)
            #expect(SpecDiff.differences(old: one, new: one).isEmpty, "seed \(seed)")
            #expect(one == other || !SpecDiff.differences(old: one, new: other).isEmpty, "seed \(seed)")
        }
    }

    /// Corrupted text must give a cluster or an error without crashing, and every reported position must be inside the text.
    @Test func corruptedSpecsGiveAClusterOrAnError() throws {
        let inputs = try Golden.inputs("spec").map { try Golden.input("spec/\($0)") }
        let valid = try Golden.inputs("spec").filter { $0.hasPrefix("valid-") }.map { try Golden.input("spec/\($0)") }
        let parts: [String] = [
            "\n", "\t", "  ", ": ", "- ", "[", "]", "{", "}", "\"", "'", "#", "&a ", "*a", "!!int ", "|\n", "? ", "---\n", "null", "\u{0}",
            "é",
            "日", "\u{85}", "\r\n", "<<: ", "%", "@", "99999999999999999999", "count", "zones: ",
        ]
        var clusters = 0
        for seed in UInt64(0)..<(TestDepth.isLong ? 1500 : 500) {
            var generator = SeededGenerator(seed: seed)
            var bytes = generator.pick(generator.chance(50) ? valid : inputs)
            for _ in 0..<Int.random(in: 1...3, using: &generator) {
                let place = Int.random(in: 0...bytes.count, using: &generator)
                switch Int.random(in: 0..<5, using: &generator) {
                case 0: bytes.insert(contentsOf: Array(generator.pick(parts).utf8), at: place)
                case 1: bytes.removeSubrange(place..<min(bytes.count, place + Int.random(in: 1...12, using: &generator)))
                case 2:
                    if place < bytes.count { bytes[place] = UInt8.random(in: generator.chance(10) ? 0...255 : 32...126, using: &generator) }
                case 3: if generator.chance(20) { bytes.removeSubrange(place...) }
                default:
                    let end = min(bytes.count, place + Int.random(in: 1...80, using: &generator))
                    bytes.insert(contentsOf: bytes[place..<end], at: Int.random(in: 0...bytes.count, using: &generator))
                }
            }
            switch SpecDecoder.decode(bytes, file: "demo.yaml") {
            case .success(let read):
                clusters += 1
                #expect(try Specs.decode(SpecEncoder.yaml(read.cluster)).get().cluster == read.cluster, "seed \(seed)")
            case .failure(let failure):
                #expect(!failure.errors.isEmpty, "seed \(seed)")
                for diagnostic in failure.diagnostics where diagnostic.line != nil {
                    #expect(
                        (diagnostic.line ?? 0) >= 1 && (diagnostic.line ?? 0) <= bytes.count + 1 && (diagnostic.column ?? 0) >= 1,
                        "seed \(seed)")
                    #expect(!diagnostic.render(width: 30, color: true).isEmpty)
                }
            }
        }
        #expect(clusters > (TestDepth.isLong ? 40 : 10), "too few mutated specs are valid")
    }
}

/// Generates valid specs with strings that are easy to misread as other YAML types.
enum RandomSpec {
    private static let words = ["no", "on", "y", "null", "true", "e5", "local-a", "local-b", "a", "z-1", "x0"]
    private static let values = ["", "yes", "1.20", "0x10", "1_000", "2001-01-01", "012", "1e3", "a.b_c-d", "12", "No", "NULL", "x:y"]

    static func cluster(_ generator: inout SeededGenerator) -> Cluster {
        let zones = distinct(words, upTo: 4, &generator)
        let poolNames = distinct(["nodes", "gpu", "no", "on", "y", "true", "pool-2"], upTo: 3, &generator)
        let keys = (0..<Int.random(in: 0...2, using: &generator)).map { _ in sshKey(&generator) }
        return Cluster(
            name: generator.pick(["demo", "no", "true", "null", "a1", "x-y-z"]),
            spec: ClusterSpec(
                kubernetesVersion: generator.chance(50)
                    ? KubernetesVersion(major: 1, minor: 20, patch: Int.random(in: 0...15, using: &generator)) : nil,
                cloud: CloudSpec(
                    provider: .local,
                    local: LocalCloudSpec(
                        cidr: generator.chance(50) ? IPv4CIDR("100.\(Int.random(in: 64...127, using: &generator)).8.0/24") : nil)),
                access: AccessSpec(
                    api: generator.chance(50) ? ["10.0.0.0/8", "0.0.0.0/0"].compactMap { IPv4CIDR($0) } : [],
                    ssh: generator.chance(50) ? ["192.168.1.7/32"].compactMap { IPv4CIDR($0) } : [], sshPublicKeys: keys),
                controlPlane: ControlPlaneSpec(count: 1, zones: zones, instanceType: "local.small"),
                pools: generator.chance(10) ? [] : poolNames.map { pool($0, zones, &generator) },
                network: NetworkSpec(
                    podCIDR: SpecDefaults.podCIDR, serviceCIDR: SpecDefaults.serviceCIDR, egress: generator.pick([nil, true, false])),
                assets: AssetsSpec(
                    source: generator.pick([
                        "official", "/srv/a b: c #d", "/srv/'quoted' \"twice\"", "/srv/ü\u{1F680}", "https://m.example.com/x?y=1",
                    ])),
                deletionProtection: generator.chance(50), addons: generator.pick([nil, [], [AddonSpec(name: AddonSpec.dns)]]),
                manifests: generator.pick([nil, [], [ManifestSpec(name: "shop", content: objects(&generator))]]),
                registries: generator.pick([nil, [], registries])))
    }

    /// Returns valid manifests with text that YAML blocks and quoting must preserve exactly.
    private static func objects(_ generator: inout SeededGenerator) -> String {
        let parts = [
            "a: comment", "", " ", "  indented", "\t", "ends in a blank ", "ü \u{1F680}", "---", "'\"", "👩\u{200D}💻", "12e4567", "\r",
        ]
        let words = (0..<Int.random(in: 0...4, using: &generator)).map { _ in "#" + generator.pick(parts) + "\n" }.joined()
        let object = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}"
        return generator.pick(["", " ", "\n", "# first\n"]) + object + generator.pick(["", "\n", "\n\n", "\n---\n", "\n" + words])
    }

    private static let registries = [
        RegistrySpec(name: "docker.io", mirrors: ["https://mirror.example.com", "http://10.0.0.1:5000/cache"]),
        RegistrySpec(name: RegistrySpec.others, certificateAuthority: "Issuer: # no\n  =\n" + Specs.certificate),
    ]

    private static func pool(_ name: String, _ zones: [String], _ generator: inout SeededGenerator) -> PoolSpec {
        var labels: [String: String] = [:]
        for _ in 0..<Int.random(in: 0...3, using: &generator) {
            let value = generator.pick(values)
            labels[generator.pick(["on", "no", "1.5", "example.com/tier", "true", "0x1f", "node-role.kubernetes.io/web"])] =
                value.contains(":") ? "x" : value
        }
        var taints: [Taint] = []
        for effect in Taint.Effect.allCases where generator.chance(30) {
            taints.append(
                Taint(key: generator.pick(["on", "example.com/x", "1.20"]), value: generator.pick([nil, "yes", "1.0"]), effect: effect))
        }
        return PoolSpec(
            name: name, zones: generator.chance(50) ? zones : distinct(words, upTo: 3, &generator),
            count: Int.random(in: 0...9, using: &generator), instanceType: "local.small", labels: labels, taints: taints,
            update: UpdateSpec(
                maxSurge: generator.chance(50)
                    ? .count(Int.random(in: 1...3, using: &generator)) : .percent(Int.random(in: 1...100, using: &generator)),
                maxUnavailable: generator.chance(50) ? .count(Int.random(in: 0...3, using: &generator)) : .percent(10),
                drainTimeout: Seconds(Int.random(in: 1...86_400, using: &generator))))
    }

    private static func distinct(_ from: [String], upTo count: Int, _ generator: inout SeededGenerator) -> [String] {
        Array(from.shuffled(using: &generator).prefix(Int.random(in: 1...count, using: &generator)))
    }

    private static func sshKey(_ generator: inout SeededGenerator) -> String {
        let type = Array("ssh-ed25519".utf8)
        let key = (0..<32).map { _ in UInt8.random(in: 0...255, using: &generator) }
        let blob = [0, 0, 0, UInt8(type.count)] + type + [0, 0, 0, 32] + key
        return "ssh-ed25519 \(Data(blob).base64EncodedString()) \(generator.pick(["me@example.com", "it's #1: mine", "jörg"]))"
    }
}
