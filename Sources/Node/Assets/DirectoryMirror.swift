public import ClusterModel
import HostFiles

/// A mirror in a local folder, such as `make assets` creates. Its files are used in place, and each is verified once.
public final class DirectoryMirror: ClosableAssetSource {
    public let name: String
    /// The mirror's folder, as it was passed in. Normally an absolute path.
    public let path: String
    public let architecture: Architecture
    private let cache: AssetCache
    public let archives: UnpackedArchives
    private let checked = OncePerKey<AssetFile>()

    /// `name` identifies the mirror in errors, as the user wrote it. It defaults to the path.
    public init(path: String, name: String? = nil, architecture: Architecture = .host, cache: AssetCache = AssetCache()) {
        self.path = path
        self.name = name ?? path
        self.architecture = architecture
        self.cache = cache
        archives = UnpackedArchives(cache)
    }

    public func newestVersion() async throws -> KubernetesVersion {
        let doing = "finding the newest version in \(name)"
        let text = try await read("\(path)/\(NewestFile.overall)", doing: doing)
        guard let version = NewestFile.version(text) else {
            throw SlipwayError(.failed, doing: doing, cause: "\(path)/\(NewestFile.overall) does not contain a version")
        }
        return version
    }

    public func newestVersion(ofMinor minor: Int) async throws -> KubernetesVersion? {
        let file = "\(path)/\(NewestFile.of(minor: (1, minor)))"
        if FileSystem().exists(file) { return NewestFile.version(try await read(file, doing: "finding the newest 1.\(minor) in \(name)")) }
        let newest = try await newestVersion()
        return newest.minor == minor ? newest : nil
    }

    public func versions(for release: KubernetesVersion) async throws -> MirrorVersions? {
        try await MirrorVersions.read(for: release, at: path, architecture) { [self] file in
            FileSystem().exists(file) ? try await read(file, doing: "reading the component versions of \(name)") : nil
        }
    }

    /// Whether the mirror has the whole pause image rather than only its binary.
    private var hasPauseImage: Bool { FileSystem().exists(location(of: .pauseImage(architecture))) }

    public func pauseImage(named image: String, for version: KubernetesVersion) async throws -> AssetFile {
        if hasPauseImage { return try await file(.pauseImage(architecture)) }
        return try await cache.pauseImage(named: image, binary: file(.pause(architecture)), architecture)
    }

    public func has(_ image: ContainerImage) async throws -> Bool { FileSystem().exists(location(of: .image(image, architecture))) }
    public func location(of image: ContainerImage) -> String { location(of: .image(image, architecture)) }

    public func image(_ image: ContainerImage) async throws -> AssetFile {
        guard try await has(image) else {
            throw SlipwayError(
                .unreachable, doing: "getting an image from \(name)", cause: "the mirror lacks \(image)",
                hint: MirrorFolder.completionHint(path, architecture, with: .kubernetes))
        }
        return try await file(.image(image, architecture))
    }

    public func location(of file: ReleaseFile) -> String { "\(Addresses.mirror(path)[file.upstream])/\(file.path)" }

    public func sandboxImage(for version: KubernetesVersion) -> NodeAsset {
        let file: ReleaseFile = hasPauseImage ? .pauseImage(architecture) : .pause(architecture)
        return NodeAsset(kind: .sandboxImage, component: "pause", version: "", location: location(of: file))
    }

    public func close() async {}

    /// Returns the file after verifying its digest.
    public func file(_ wanted: ReleaseFile) async throws -> AssetFile {
        var wanted = wanted
        if let other = wanted.otherBuild, !FileSystem().exists(location(of: wanted)), FileSystem().exists(location(of: other)) {
            wanted = other
        }
        return try await check(wanted)
    }

    private func check(_ wanted: ReleaseFile) async throws -> AssetFile {
        let file = location(of: wanted)
        return try await checked.value(for: file) { [self] in
            let doing = "getting \(wanted.title) from \(name)"
            let checksums = "\(Addresses.mirror(path)[wanted.upstream])/\(wanted.checksums)"
            let completionHint = MirrorFolder.completionHint(path, architecture, with: wanted.upstream)
            let hint = wanted.upstream == .kubernetes ? Self.layout : completionHint
            // Completing a mirror replaces only the damaged files.
            let repair = "the mirror is damaged; " + completionHint
            let text = try await read(checksums, doing: doing, hint: hint)
            guard let expected = ChecksumText.digest(of: wanted.name, in: text) else {
                throw SlipwayError(
                    .failed, doing: doing, cause: "\(checksums) does not contain a SHA-256 digest of \(wanted.name)", hint: repair)
            }
            let found = try await wrappingErrors(doing, hint: hint) { [cache] in try cache.digests.digest(ofFile: file) }
            guard found.digest == expected else {
                throw SlipwayError(
                    .failed, doing: doing, cause: "the SHA-256 of \(file) is \(found.digest), but its checksum file says \(expected)",
                    hint: repair)
            }
            return AssetFile(path: file, sha256: found.digest, size: found.size)
        }
    }

    private func read(_ file: String, doing: String, hint: Advice = DirectoryMirror.layout) async throws -> String {
        try await wrappingErrors(doing, hint: hint) {
            String(decoding: try Descriptor(reading: file).read(upTo: ChecksumText.limit), as: UTF8.self)
        }
    }

    /// Runs blocking file access and reports an unreadable file as an unreachable mirror.
    private func wrappingErrors<Value: Sendable>(
        _ doing: String, hint: Advice, _ work: @escaping @Sendable () throws -> Value
    ) async throws -> Value {
        do {
            return try await BlockingWork.run(work)
        } catch let error as SystemError {
            throw SlipwayError(.unreachable, doing: doing, cause: SystemErrorText.of(error), hint: hint)
        }
    }

    private static let layout: Advice =
        "the folder must have the layout of the official release; to create one: \(slipway: "get assets --mirror FOLDER")"
}
