public import ClusterModel

/// An asset source whose files exist in name only. It throws for versions that the test didn't list.
public struct FakeAssets: AssetSource {
    public let name = "/mirror"
    public let log: CallLog
    private let versions: [KubernetesVersion]
    private let isPublic: Bool

    /// - Parameter versions: The available versions.
    /// - Parameter isPublic: Whether machines can download the assets directly.
    public init(log: CallLog = CallLog(), versions: [KubernetesVersion] = [], isPublic: Bool = false) {
        self.log = log
        self.versions = versions
        self.isPublic = isPublic
    }

    public func origin(of binary: NodeBinary) async throws -> BinaryOrigin? {
        let name = "\(binary.version)/\(binary.name)"
        return isPublic ? BinaryOrigin(url: "https://releases.example/\(name)", sha256: FakeAssets.digest(name), member: nil) : nil
    }

    public func isPublished(_ image: ContainerImage) -> Bool { isPublic }

    /// Returns a fake SHA-256 checksum: 64 hexadecimal digits derived from the file's name.
    public static func digest(_ name: String) -> String {
        var sum: UInt64 = 0xCBF2_9CE4_8422_2325
        for byte in name.utf8 { sum = (sum ^ UInt64(byte)) &* 0x100_0000_01B3 }
        let digits = String(sum, radix: 16)
        return String(repeating: String(repeating: "0", count: 16 - digits.count) + digits, count: 4)
    }

    public func newestVersion() async throws -> KubernetesVersion {
        log.add("assets.newestVersion")
        guard let newest = versions.max() else { throw UnexpectedCall("assets.newestVersion") }
        return newest
    }

    public func binary(_ binary: NodeBinary) async throws -> AssetFile {
        log.add("assets.binary \(binary.name) \(binary.version)")
        guard binary.upstream != .kubernetes || versions.contains(where: { "\($0)" == binary.version }) else {
            throw UnexpectedCall("assets.binary \(binary.name) \(binary.version)")
        }
        let name = "\(binary.version)/\(binary.name)"
        return AssetFile(path: "/mirror/\(name)", sha256: FakeAssets.digest(name), size: 100_000_000)
    }

    public func has(_ image: ContainerImage) async throws -> Bool { true }

    public func image(_ image: ContainerImage) async throws -> AssetFile {
        log.add("assets.image \(image)")
        return AssetFile(path: "/mirror/\(image)", sha256: FakeAssets.digest("\(image)"), size: 20_000_000)
    }

    public func pauseImage(named name: String, for version: KubernetesVersion) async throws -> AssetFile {
        log.add("assets.pauseImage \(name)")
        guard !versions.isEmpty else { throw UnexpectedCall("assets.pauseImage \(name)") }
        return AssetFile(path: "/mirror/pause.tar", sha256: FakeAssets.digest(name), size: 500_000)
    }
}
