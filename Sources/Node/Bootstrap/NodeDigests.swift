public import ClusterModel
import Crypto
import Dispatch
import Synchronization

/// A cache of content digests that renders the shared content of a pool only once. A full render takes milliseconds, which adds up to
/// seconds for thousands of machines.
///
/// The digest text is rendered for a dummy machine and split wherever its name or pod range appears, and each real machine's values are
/// then substituted. This is valid only if nothing else depends on those two values, so two more dummy machines are rendered both ways as a
/// check. If the results differ, or if there are only a few machines, each machine is rendered in full.
public final class NodeDigests: Sendable {
    /// The cache entry for machines that differ only in name and pod range.
    private struct PoolEntry {
        /// The digests of the machines that were rendered in full.
        var whole: [NodeContentInput: String] = [:]
        /// The shared pattern: nil if it hasn't been tried, and `.some(nil)` if substitution doesn't work for these machines.
        var pattern: Pattern??
    }

    /// The number of full renders before switching to a pattern, which costs about as much to build.
    static let fullRenderThreshold = 3

    private let known = Mutex<[NodeContentInput: PoolEntry]>([:])
    /// Rendered content. It is safe to cache, because it only refers to secrets and contains none.
    private let contents = Memo<NodeContentInput, NodeContent>(limit: 128)

    public init() {}

    /// Returns the output of `NodeRenderer`, without a digest.
    func content(of input: NodeContentInput) throws -> NodeContent {
        // Only the digest depends on the secrets version.
        var key = input
        key.secretsVersion = ""
        return try contents.value(for: key) { try NodeRenderer(key).content() }
    }

    /// Returns the same result as `NodeContent.specDigest(of:)`, using the cache.
    public func specDigest(of input: NodeContentInput) throws -> String {
        let input = input.symbolic
        let key = Self.poolKey(of: input)
        let entry = known.withLock { $0[key] } ?? PoolEntry()
        if let digest = entry.whole[input] { return digest }
        let prefersPattern = entry.pattern != nil || entry.whole.count >= Self.fullRenderThreshold
        if prefersPattern, Self.fitsPattern(input.machine, input.podCIDR), let pattern = try self.pattern(for: key) {
            return pattern.digest(machine: input.machine, range: input.podCIDR)
        }
        let digest = try content(of: input).digest(secretsVersion: input.secretsVersion)
        known.withLock { $0[key, default: PoolEntry()].whole[input] = digest }
        return digest
    }

    /// Returns each machine's digest or error, in the order of `machines`.
    ///
    /// A machine's name comes early in its text, so each one takes hashing tens of kilobytes. All cores share a large pool's work.
    /// - Parameter input: Returns a machine's input, which must not depend on its ordinal or on the machine that it replaces.
    public func specDigests(
        of machines: [DesiredMachine], input: (DesiredMachine) throws -> NodeContentInput
    ) -> [Result<String, any Error>] {
        var groups: [DesiredMachine: [Int]] = [:]
        for (index, machine) in machines.enumerated() where Self.fitsPattern(machine.name, machine.podCIDR) {
            var shared = machine
            shared.name = ""
            shared.podCIDR = .everywhere
            shared.ordinal = 0
            shared.replaces = nil
            groups[shared, default: []].append(index)
        }
        let digests = Mutex([String?](repeating: nil, count: machines.count))
        for group in groups.values where group.count > Self.fullRenderThreshold {
            guard let pattern = try? self.pattern(for: Self.poolKey(of: input(machines[group[0]]).symbolic)) else { continue }
            let size = 32
            DispatchQueue.concurrentPerform(iterations: (group.count + size - 1) / size) { batch in
                for index in group.dropFirst(batch * size).prefix(size) {
                    let digest = pattern.digest(machine: machines[index].name, range: machines[index].podCIDR)
                    digests.withLock { $0[index] = digest }
                }
            }
        }
        let pooled = digests.withLock { $0 }
        return machines.indices.map { index in Result { try pooled[index] ?? specDigest(of: input(machines[index])) } }
    }

    private static func poolKey(of input: NodeContentInput) -> NodeContentInput {
        var key = input
        key.machine = Pattern.name
        key.podCIDR = Pattern.range
        return key
    }

    /// Returns nil if substitution doesn't work for the pool's machines.
    private func pattern(for key: NodeContentInput) throws -> Pattern? {
        let entry = known.withLock { $0[key] } ?? PoolEntry()
        if let tried = entry.pattern { return tried }
        let built = try Pattern(key)
        known.withLock { $0[key, default: PoolEntry()].pattern = .some(built) }
        return built
    }

    private static func fitsPattern(_ name: String, _ range: IPv4CIDR) -> Bool { range.prefix == Pattern.prefix && isPlain(name) }

    /// Returns whether no output format would quote the name or read it as anything but a string.
    private static func isPlain(_ name: String) -> Bool {
        guard let first = name.utf8.first, (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(first), name.utf8.contains(UInt8(ascii: "-"))
        else { return false }
        return name.utf8.allSatisfy {
            (UInt8(ascii: "a")...UInt8(ascii: "z")).contains($0) || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0)
                || $0 == UInt8(ascii: "-")
        }
    }
}

/// A digest text with slots for a machine's name and the first three octets of its pod range.
private struct Pattern: Sendable {
    static let prefix = 24
    /// The dummy name. It can't occur in a spec, because it is longer than a valid machine name.
    static let name = "slipway-pattern-" + String(repeating: "x", count: 64)
    /// The dummy pod range, which is reserved for documentation (RFC 5737).
    static let range: IPv4CIDR = {
        guard let range = IPv4CIDR("203.0.113.0/24") else { preconditionFailure("this literal is a range") }
        return range
    }()
    private static let numbers = "203.0.113."
    /// The dummy range's first three octets in hexadecimal, as they appear in the pod bridge's MAC address.
    private static let hexadecimal = "cb:00:71:"

    private enum Place {
        case name, range, hardware
    }

    /// The hash of the text before the first slot.
    private var begun = SHA256()
    private var rest: [(place: Place, text: [UInt8])] = []

    /// Returns nil if substituting the name and pod range doesn't reproduce a full render.
    init?(_ input: NodeContentInput) throws {
        let text = Array(try NodeContent.digestText(of: input).utf8)
        let signs: [(place: Place, bytes: [UInt8])] = [
            (.name, Array(Self.name.utf8)), (.range, Array(Self.numbers.utf8)), (.hardware, Array(Self.hexadecimal.utf8)),
        ]
        var start = 0
        var index = 0
        var next: Place?
        func add(_ piece: [UInt8], to pattern: inout Pattern) {
            if let next { pattern.rest.append((next, piece)) } else { pattern.begun.update(data: piece) }
        }
        while index < text.count {
            guard let sign = signs.first(where: { $0.bytes[0] == text[index] && text[index...].starts(with: $0.bytes) }) else {
                index += 1
                continue
            }
            add(Array(text[start..<index]), to: &self)
            next = sign.place
            index += sign.bytes.count
            start = index
        }
        add(Array(text[start...]), to: &self)
        for (name, range) in [("a-1", "10.0.0.0/24"), ("m-" + String(repeating: "long", count: 15), "192.168.255.0/24")] {
            guard let range = IPv4CIDR(range) else { return nil }
            var trial = input
            trial.machine = name
            trial.podCIDR = range
            guard try NodeContent.specDigest(of: trial) == digest(machine: name, range: range) else { return nil }
        }
    }

    func digest(machine: String, range: IPv4CIDR) -> String {
        let name = Array(machine.utf8)
        let numbers = Array("\(range.base)".utf8.dropLast())
        let octets = stride(from: 24, to: 0, by: -8).map { UInt8(truncatingIfNeeded: range.base.rawValue >> UInt32($0)) }
        let hardware = octets.flatMap { Array(([$0].hexadecimal + ":").utf8) }
        var hash = begun
        // The overloads for any `DataProtocol` and any sequence aren't specialized.
        func add(_ bytes: [UInt8]) { bytes.withUnsafeBytes { hash.update(bufferPointer: $0) } }
        for (place, text) in rest {
            switch place {
            case .name: add(name)
            case .range: add(numbers)
            case .hardware: add(hardware)
            }
            add(text)
        }
        return hash.finalize().withUnsafeBytes { [UInt8]($0) }.hexadecimal
    }
}
