/// A machine's image and volume size. They can't be changed in place, so a machine that differs from the spec has to be replaced.
public struct MachineTemplate: Codable, Sendable, Equatable {
    /// The image as the spec had it when the machine was created, or nil for the default. For a pattern, only the pattern is compared, so a
    /// newer matching image doesn't replace any machine.
    public var image: String?
    /// The size of the root volume, in GiB.
    public var volumeSize: Int

    public init(image: String?, volumeSize: Int) {
        self.image = image
        self.volumeSize = volumeSize
    }

    /// Returns the first field that differs from `wanted`, or nil if they are equal.
    public func difference(from wanted: MachineTemplate) -> Reason? {
        if image != wanted.image { return Reason("image", old: image ?? Self.defaultImage, new: wanted.image ?? Self.defaultImage) }
        if volumeSize != wanted.volumeSize { return Reason("volumeSize", old: "\(volumeSize) GiB", new: "\(wanted.volumeSize) GiB") }
        return nil
    }

    private static let defaultImage = "the default"
}

extension MachineTemplate {
    /// The values as machine tags, from which a lost state is rebuilt.
    public var tags: [String: String] { [Tag.image: image ?? "", Tag.volumeSize: "\(volumeSize)"] }

    /// Reads the values from a machine's tags. Returns nil if they are missing.
    public init?(tags: [String: String]) {
        guard let volumeSize = tags[Tag.volumeSize].flatMap({ Int($0) }) else { return nil }
        let image = tags[Tag.image] ?? ""
        self.init(image: image.isEmpty ? nil : image, volumeSize: volumeSize)
    }
}
