import Bootstrap
import ClusterModel
import Foundation
import Synchronization
import TestSupport

/// Invents one worker's responses, reproducibly for a seed.
final class Forger: Sendable {
    /// A word in the invented text, by which it is recognized elsewhere.
    static let marker = "zqforged"

    private static let injections = ["x;\(marker)", "$(\(marker))", "`\(marker)`", "x'|\(marker)", "\"&&\(marker)", "/x>\(marker)"]
    private static let huge = [UInt8](repeating: UInt8(ascii: "x"), count: 3 << 20)

    private let seed: UInt64
    private let others: [String]
    /// Text to put where a name belongs: shell syntax, other machines and another role.
    private let words: [String]
    /// False facts that the worker repeats in every observation, so that planners and drivers act on them.
    private let story: [String: JSONValue]
    private let counts = Mutex<[UInt64: UInt64]>([:])
    private let log = Mutex<[String]>([])

    /// - Parameter others: The names of the other machines.
    init(seed: UInt64, others: [String]) {
        var random = SeededGenerator(seed: seed)
        let words = Self.injections + others + ["control-plane"]
        self.seed = seed
        self.others = others
        self.words = words
        story = random.chance(70) ? Self.facts(words: words, others: others, &random) : [:]
    }

    /// What the worker said, for a failure message.
    var transcript: String {
        let entries = log.withLock { $0 }
        return (["in every observation: \(story)"] + entries.prefix(12) + ["(\(entries.count) in all)"]).joined(separator: "\n    ")
    }

    /// A hash that is the same in every process, and for scripts that differ only in digests and numbers.
    static func hash(_ text: String) -> UInt64 {
        let letters = text.utf8.lazy.filter { $0 > UInt8(ascii: "f") }.prefix(200)
        return letters.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }

    func response(to request: AlteredHosts.Request, truth: HostResult) -> HostResult {
        let script = request.script
        // Each script has its own sequence, because concurrent steps reach the worker in any order.
        let kind = Self.hash(script)
        let count: UInt64 = counts.withLock { counts in
            counts[kind, default: 0] += 1
            return counts[kind, default: 0]
        }
        var random = SeededGenerator(seed: seed &+ kind &+ count &* 0x1_0001)
        let isObservation = request.name == .observe
        var result = isObservation ? truth.setting(story) : truth
        if random.chance(request.isProbe ? 80 : 25) {
            result = forge(result, isObservation: isObservation, &random)
            let (output, errors) = (Self.excerpt(result.output), Self.excerpt(result.errorOutput))
            let entry = "to \(Self.excerpt(Array(script.utf8), 60)): status \(result.exitStatus), output \(output), errors \(errors)"
            log.withLock { $0.append(entry) }
        }
        return result
    }

    /// Changes what a kubelet may write into its own Node.
    func forge(_ node: inout NodeObservation) {
        var random = SeededGenerator(seed: ~seed)
        guard random.chance(40) else { return }
        let word = random.pick(words)
        switch Int.random(in: 0..<5, using: &random) {
        case 0: node.labels[DesiredNodes.poolLabel] = MachineRole.controlPlanePool
        case 1: node.annotations[DesiredNode.labelsAnnotation] = word
        case 2: node.addresses = ["192.0.2.1", word]
        case 3: node.kubeletVersion = word
        default: node.conditions.append(NodeObservation.Condition(type: "DiskPressure", status: "True", message: word))
        }
        let entry = "in its Node: \(node)"
        log.withLock { $0.append(entry) }
    }

    private func forge(_ truth: HostResult, isObservation: Bool, _ random: inout SeededGenerator) -> HostResult {
        var result = truth
        let word = random.pick(words)
        switch Int.random(in: 0..<10, using: &random) {
        case 0: result.output = []
        case 1: (result.output, result.errorOutput) = (Self.huge, Self.huge)
        case 2: result.output = (0..<200).map { _ in UInt8.random(in: .min ... .max, using: &random) }
        case 3:
            let statuses: [Int32] = [1, 3, BinaryCheck.rejected, 77, 124, 255]
            result = HostResult(
                exitStatus: random.pick(statuses), output: Array("\(word)\n\(word) \(word)\n".utf8), errorOutput: Array(word.utf8))
        case 4, 5: result.output = Mutation.bytes(truth.output, parts: words.map { Array($0.utf8) }, &random)
        default:
            if isObservation { return truth.setting(Self.facts(words: words, others: others, &random)) }
            let lines = [
                "disk \(word) rw 100 4096 1 100", "peer \(word) unreachable", "restarting \(word) 9", "restarting slipway-\(word) 9",
                "unit kube-scheduler failed 0 500", "dns \(word) 2", "floating held", "time \(Int.max)", "addresses \(Int.max)",
                "package \(word)", "version \(word) \(word)", "problem \(word)", "= \(word)", "/etc/systemd/system/\(word)", word,
            ]
            for _ in 0..<4 { result.output += Array("\n\(random.pick(lines))\n".utf8) }
        }
        return result
    }

    private static func facts(words: [String], others: [String], _ random: inout SeededGenerator) -> [String: JSONValue] {
        let word = random.pick(words)
        let text = JSONValue.string(word)
        let extremes: [Int] = [.min, -1, .max]
        let number = JSONValue.int(random.pick(extremes))
        let damage = JSONValue.string(random.pick(["", "binary ", "stray ", "disabled ", "stopped ", "sysctl "]) + word)
        let controlPlane = Dictionary(uniqueKeysWithValues: NodeService.allCases.map { ($0.unit, JSONValue.string("active")) })
        var choices: [[String: JSONValue]] = [
            ["etcd": .etcdFacts(members: others), "hasEtcdData": true], ["etcd": .etcdFacts(members: ["demo-control-plane-a-9"])],
            ["services": .object(controlPlane), "isFormingEtcd": true], ["services": .object(["kubelet.service": text])],
            ["issuers": .array([.string("https://\(marker).example")])], ["damagedFiles": .array([damage])],
            ["companions": .array([text])], ["binaries": .string("\(MatrixCluster.releases[1])")], ["needsReboot": true],
            ["release": .string("9.0.0-\(injections[0])")], ["secrets": "7-0123abcd"], ["secrets": .string("\(Int.max)-0123abcd")],
            ["settings": .string(NodeSettings.encoded(summary: [word: word]))],
        ]
        for field in ["specDigest", "bootID", "recoveryKit"] { choices.append([field: text]) }
        for field in ["time", "certificatesUntil", "certificatesFrom", "diskUsed", "unsentBackupAge"] { choices.append([field: number]) }
        return random.pick(choices).merging(random.pick(choices)) { $1 }
    }

    private static func excerpt(_ bytes: [UInt8], _ length: Int = 900) -> String {
        String(decoding: bytes.prefix(length), as: UTF8.self).debugDescription + (bytes.count > length ? " (\(bytes.count) bytes)" : "")
    }
}
