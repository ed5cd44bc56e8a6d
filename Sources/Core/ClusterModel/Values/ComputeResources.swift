/// CPU and memory, in Kubernetes' units.
public struct ComputeResources: Codable, Sendable, Hashable {
    public static let zero = ComputeResources(milliCPUs: 0, memory: 0)

    /// CPU, in thousandths of a core.
    public var milliCPUs: Int
    /// Memory, in bytes.
    public var memory: Int

    public init(milliCPUs: Int, memory: Int) {
        self.milliCPUs = milliCPUs
        self.memory = memory
    }

    public init(milliCPUs: Int, memoryMiB: Int) { self.init(milliCPUs: milliCPUs, memory: memoryMiB << 20) }

    /// Parses the `cpu` and `memory` members of a Kubernetes resource list. A missing or invalid quantity keeps its value from `base`.
    public init(quantities: [String: String], base: ComputeResources = .zero) {
        func parse(_ name: String, scale: Double) -> Int? {
            // The limit keeps a sum over all pods of a node from overflowing.
            quantities[name].flatMap(Self.value).map { Int(min($0 * scale, 0x1p50).rounded()) }
        }
        self.init(milliCPUs: parse("cpu", scale: 1000) ?? base.milliCPUs, memory: parse("memory", scale: 1) ?? base.memory)
    }

    private static let suffixes: [Substring: Double] = [
        "": 1, "n": 1e-9, "u": 1e-6, "m": 1e-3, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "P": 1e15, "E": 1e18,
        "Ki": 0x1p10, "Mi": 0x1p20, "Gi": 0x1p30, "Ti": 0x1p40, "Pi": 0x1p50, "Ei": 0x1p60,
    ]

    /// Returns the value of a Kubernetes quantity, or nil if it is invalid or negative.
    public static func value(of quantity: String) -> Double? {
        let suffix = quantity.suffix(quantity.reversed().prefix(while: \.isLetter).count)
        guard let factor = suffixes[suffix], let number = Double(quantity.dropLast(suffix.count)), number >= 0 else { return nil }
        return number * factor
    }

    public static func + (left: Self, right: Self) -> Self {
        Self(milliCPUs: left.milliCPUs + right.milliCPUs, memory: left.memory + right.memory)
    }

    public static func - (all: Self, part: Self) -> Self {
        Self(milliCPUs: all.milliCPUs - part.milliCPUs, memory: all.memory - part.memory)
    }

    /// The CPU as a Kubernetes quantity: `2`, `1900m`.
    public var cpuQuantity: String { milliCPUs.isMultiple(of: 1000) ? "\(milliCPUs / 1000)" : "\(milliCPUs)m" }

    /// The memory as the shortest Kubernetes quantity without a fraction: `2Gi`, `1664Mi`.
    public var memoryQuantity: String {
        let units = [(30, "Gi"), (20, "Mi"), (10, "Ki")]
        guard let unit = units.first(where: { memory.isMultiple(of: 1 << $0.0) }) else { return "\(memory)" }
        return "\(memory >> unit.0)\(unit.1)"
    }

    /// A human-readable description: `2 CPUs and 23.5 GiB of memory`.
    public var words: String {
        let cpus = milliCPUs == 1000 ? "1 CPU" : milliCPUs.isMultiple(of: 1000) ? "\(milliCPUs / 1000) CPUs" : "\(milliCPUs)m of a CPU"
        return "\(cpus) and \(Self.formatMemory(memory)) of memory"
    }

    /// Formats a size in GiB, rounded down to one decimal unless it is whole: `2 GiB`, `23.5 GiB`.
    public static func formatMemory(_ bytes: Int) -> String {
        let tenths = bytes / (1 << 20) * 10 / 1024
        return bytes.isMultiple(of: 1 << 30) ? "\(bytes >> 30) GiB" : "\(tenths / 10).\(tenths % 10) GiB"
    }
}
