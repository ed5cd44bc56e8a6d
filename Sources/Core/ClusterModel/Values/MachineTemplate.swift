/// A machine's launch settings. They can't be changed in place, so a machine that differs from the spec has to be replaced.
public struct MachineTemplate: Codable, Sendable, Equatable {
    /// The image as the spec had it when the machine was created, or nil for the default. For a pattern, only the pattern is compared, so a
    /// newer matching image doesn't replace any machine.
    public var image: String?
    /// The size of the root volume, in GiB.
    public var volumeSize: Int
    // See `MachineGroupSpec`.
    public var volumeIOPS: Int?
    public var volumeThroughput: Int?
    public var metadataHopLimit: Int?

    /// The performance of a gp3 volume that costs nothing extra.
    public static let baselineIOPS = 3000
    public static let baselineThroughput = 125

    public init(image: String?, volumeSize: Int, volumeIOPS: Int? = nil, volumeThroughput: Int? = nil, metadataHopLimit: Int? = nil) {
        self.image = image
        self.volumeSize = volumeSize
        // Spelling out a default must not replace any machine.
        self.volumeIOPS = volumeIOPS == Self.baselineIOPS ? nil : volumeIOPS
        self.volumeThroughput = volumeThroughput == Self.baselineThroughput ? nil : volumeThroughput
        self.metadataHopLimit = metadataHopLimit == 1 ? nil : metadataHopLimit
    }

    /// Returns the first field that differs from `wanted`, or nil if they are equal.
    public func difference(from wanted: MachineTemplate) -> Reason? {
        zip(fields, wanted.fields).first { $0.value != $1.value }.map { Reason($0.name, old: $0.value, new: $1.value) }
    }

    private var fields: [(name: String, value: String)] {
        [
            ("image", image ?? "the default"), ("volumeSize", "\(volumeSize) GiB"), ("volumeIOPS", "\(volumeIOPS ?? Self.baselineIOPS)"),
            ("volumeThroughput", "\(volumeThroughput ?? Self.baselineThroughput) MiB/s"), ("metadataHopLimit", "\(metadataHopLimit ?? 1)"),
        ]
    }
}

extension MachineTemplate {
    /// The values as machine tags, from which a lost state is rebuilt.
    public var tags: [String: String] {
        let numbers: [String: Int?] = [
            Tag.volumeSize: volumeSize, Tag.volumeIOPS: volumeIOPS, Tag.volumeThroughput: volumeThroughput,
            Tag.metadataHopLimit: metadataHopLimit,
        ]
        return numbers.compactMapValues { $0.map { "\($0)" } }.merging([Tag.image: image ?? ""]) { $1 }
    }

    /// Reads the values from a machine's tags. Returns nil if they are missing.
    public init?(tags: [String: String]) {
        let numbers = tags.compactMapValues { Int($0) }
        guard let volumeSize = numbers[Tag.volumeSize] else { return nil }
        let image = tags[Tag.image] ?? ""
        self.init(
            image: image.isEmpty ? nil : image, volumeSize: volumeSize, volumeIOPS: numbers[Tag.volumeIOPS],
            volumeThroughput: numbers[Tag.volumeThroughput], metadataHopLimit: numbers[Tag.metadataHopLimit])
    }
}
