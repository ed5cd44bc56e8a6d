public import ClusterModel
import Foundation

/// The official releases, or an HTTP mirror with the same layout. Files are cached by digest. A mirror's files can be replaced, so
/// every process fetches their digests again.
public final class HTTPMirror: ClosableAssetSource {
    public let name: String
    public let architecture: Architecture
    let addresses: Addresses
    /// Whether this is the official source, which publishes the pod sandbox only as an image. Mirrors may have the bare binary.
    let isOfficial: Bool
    private let cache: AssetCache
    /// Nil for a mirror.
    private let verified: VerifiedDownloads?
    public let archives: UnpackedArchives
    private let largest: Int
    private let requests: Requests
    private let downloads: Downloads
    private let progress: @Sendable (AssetProgress) -> Void
    private let files = OncePerKey<AssetFile>()
    private let digests = OncePerKey<String>()

    /// - Parameters:
    ///   - name: The source as the user wrote it, for errors.
    ///   - context: Provides the sleep between retries.
    ///   - idle: How long a server may send nothing.
    ///   - slowTimeout: How long a server may stay below the minimum transfer rate.
    ///   - proxies: The HTTP proxies to use.
    ///   - largest: The maximum file size in bytes.
    init(
        name: String, addresses: Addresses, isOfficial: Bool = false, architecture: Architecture = .host, cache: AssetCache = AssetCache(),
        context: RunContext = .live, idle: Duration = .seconds(30), slowTimeout: Duration = .seconds(60),
        proxies: ProxySettings = ProxySettings(), largest: Int = Download.largest,
        progress: @escaping @Sendable (AssetProgress) -> Void = { _ in }
    ) {
        self.name = name
        self.addresses = addresses
        self.isOfficial = isOfficial
        self.architecture = architecture
        self.cache = cache
        verified = isOfficial ? VerifiedDownloads(cache: cache) : nil
        archives = UnpackedArchives(cache)
        self.progress = progress
        self.largest = largest
        requests = Requests(context: context, idle: idle, slowTimeout: slowTimeout, proxies: proxies)
        downloads = Downloads(cache, requests)
    }

    public func newestVersion() async throws -> KubernetesVersion {
        let doing = "finding the newest version in \(name)"
        let url = "\(addresses[.kubernetes])/\(newestFile)"
        let text = try await wrappingErrors(doing) { try await requests.text(url) }
        guard let version = NewestFile.version(text) else {
            throw SlipwayError(.failed, doing: doing, cause: "\(url) does not contain a version: \(ChecksumText.beginning(text))")
        }
        return version
    }

    public func newestVersion(ofMinor minor: Int) async throws -> KubernetesVersion? {
        let file = NewestFile.of(minor: (1, minor))
        do {
            if let version = NewestFile.version(try await requests.text("\(addresses[.kubernetes])/\(file)")) { return version }
        } catch let failure as RequestFailure {
            guard failure.isMissing else { throw failure.error(doing: "finding the newest 1.\(minor) in \(name)", hint: Self.hint) }
        }
        let newest = try await newestVersion()
        return newest.minor == minor ? newest : nil
    }

    /// The file that names the default version. For the official source, that is the newest tested minor, not upstream's newest.
    private var newestFile: String { isOfficial ? NewestFile.of(minor: (1, SupportedVersions.example.minor)) : NewestFile.overall }

    public func versions(for release: KubernetesVersion) async throws -> MirrorVersions? {
        guard !isOfficial else { return nil }
        return try await wrappingErrors("reading the component versions of \(name)") {
            try await MirrorVersions.read(for: release, at: addresses[.kubernetes], architecture) { [self] in try await optionalText($0) }
        }
    }

    /// Returns nil if the server doesn't have the file. A bucket that can't be listed responds with 403 in that case.
    private func optionalText(_ url: String) async throws -> String? {
        do {
            return try await requests.text(url)
        } catch let failure as RequestFailure where failure.isMissing || failure.status == 403 {
            return nil
        }
    }

    public func pauseImage(named image: String, for version: KubernetesVersion) async throws -> AssetFile {
        guard isOfficial else {
            do {
                return try await cache.pauseImage(named: image, binary: file(.pause(architecture)), architecture)
            } catch let error as SlipwayError where error.code == .unreachable && error.retry == .permanent {
                return try await file(.pauseImage(architecture))
            }
        }
        let tag = try ReleaseTable.row(for: version).pause
        return try await pull(ContainerImage("pause", tag: tag), titled: "pause:\(tag)", named: image)
    }

    public func has(_ image: ContainerImage) async throws -> Bool {
        // Official images come from the registry in their name, so a missing one is detected when it is fetched.
        if isOfficial { return true }
        do {
            _ = try await requests.text("\(addresses[.kubernetes])/\(ReleaseFile.image(image, architecture).checksums)")
            return true
        } catch let failure as RequestFailure where failure.retry == .permanent {
            return false
        }
    }

    public func image(_ image: ContainerImage) async throws -> AssetFile {
        guard isOfficial else { return try await file(.image(image, architecture)) }
        return try await pull(image, titled: "\(image)", named: "\(image)")
    }

    /// Returns an official image as an archive in which it is named `archiveName`.
    private func pull(_ image: ContainerImage, titled title: String, named archiveName: String) async throws -> AssetFile {
        let key = "\(location(of: image)) \(architecture.rawValue) \(archiveName)"
        return try await files.value(for: key) { [self] in
            if let file = try await verified?.file(for: key, at: cache.imageArchive) { return file }
            let registry = Registry(url: addresses.registry(of: image), downloads)
            let file = try await wrappingErrors("getting the image \(title) from \(name)") {
                try await cache.keep(archive: registry.archive(of: image.repository, tag: image.tag, architecture, named: archiveName))
            }
            try await verified?.remember(file, for: key)
            return file
        }
    }

    public func location(of image: ContainerImage) -> String {
        isOfficial
            ? "\(addresses.registry(of: image))/v2/\(image.repository)/manifests/\(image.tag)" : location(of: .image(image, architecture))
    }

    public func sandboxImage(for version: KubernetesVersion) async throws -> NodeAsset {
        guard isOfficial else {
            let program = ReleaseFile.pause(architecture)
            let hasProgram = (try? await optionalText("\(addresses[.kubernetes])/\(program.checksums)")) != nil
            return NodeAsset(
                kind: .sandboxImage, component: "pause", version: "",
                location: location(of: hasProgram ? program : .pauseImage(architecture)))
        }
        let tag = try ReleaseTable.row(for: version).pause
        return NodeAsset(
            kind: .sandboxImage, component: "pause", version: tag, location: "\(addresses[.registry])/v2/pause/manifests/\(tag)")
    }

    public func location(of file: ReleaseFile) -> String { "\(addresses[file.upstream])/\(file.path)" }

    public func close() async { await requests.close() }

    public func file(_ wanted: ReleaseFile) async throws -> AssetFile {
        try await files.value(for: location(of: wanted)) { [self] in
            try await wrappingErrors("getting \(wanted.title) from \(name)", hint: { await self.hint(wanted, $0) }) {
                try await download(wanted)
            }
        }
    }

    public func origin(of binary: NodeBinary) async throws -> BinaryOrigin? {
        let file = ReleaseFile.holding(binary, architecture)
        // Nodes can't reach a server on this machine's loopback address.
        if let host = URLComponents(string: location(of: file))?.host, host == "[::1]" || IPv4Address.isLoopback(host: host) {
            return nil
        }
        let (there, digest) = try await wrappingErrors("getting \(file.title) from \(name)", hint: { await self.hint(file, $0) }) {
            try await published(file)
        }
        return BinaryOrigin(url: location(of: there), sha256: digest, member: ReleaseFile.member(binary, architecture))
    }

    public func isPublished(_ image: ContainerImage) -> Bool { isOfficial && addresses.usesDefaultRegistries }

    /// Returns the build of the file that this source has, and its digest.
    private func published(_ wanted: ReleaseFile) async throws -> (file: ReleaseFile, digest: String) {
        for build in [wanted, wanted.otherBuild].compactMap(\.self) {
            if let file = try await verified?.file(for: location(of: build), at: cache.download) { return (build, file.sha256) }
        }
        do {
            return (wanted, try await digest(of: wanted))
        } catch let failure as RequestFailure where failure.isMissing {
            guard let other = wanted.otherBuild, let found = try? await digest(of: other) else { throw failure }
            return (other, found)
        }
    }

    /// Returns the digest from the published checksum file.
    private func digest(of wanted: ReleaseFile) async throws -> String {
        let checksums = "\(addresses[wanted.upstream])/\(wanted.checksums)"
        return try await digests.value(for: "\(checksums) \(wanted.name)") { [self] in
            let text = try await requests.text(checksums)
            guard let digest = ChecksumText.digest(of: wanted.name, in: text) else {
                throw SlipwayError(
                    .failed, doing: "reading a digest",
                    cause: "\(checksums) does not contain a SHA-256 digest of \(wanted.name): \(ChecksumText.beginning(text))",
                    hint:
                        "the source is damaged, or a proxy intercepted the request; try again later, or use another source"
                )
            }
            return digest
        }
    }

    private func download(_ wanted: ReleaseFile) async throws -> AssetFile {
        // Fetch the digest first, because it determines whether the cache already has the file.
        let (there, digest) = try await published(wanted)
        let file = try await downloads.file(digest, at: cache.download(digest), from: location(of: there), largest: largest) {
            [progress] kind, received, total in
            progress(AssetProgress(file: there.name, kind: kind, received: received, total: total))
        }
        try await verified?.remember(file, for: location(of: there))
        return file
    }

    /// Runs `work` and adds the operation and a hint to its errors.
    private func wrappingErrors<Value>(
        _ doing: String, hint: (RequestFailure) async -> Advice = { _ in HTTPMirror.hint }, _ work: () async throws -> Value
    ) async throws -> Value {
        do {
            return try await work()
        } catch let failure as RequestFailure {
            throw failure.error(doing: doing, hint: await hint(failure))
        } catch var error as SlipwayError {
            error.doing = doing
            throw error
        }
    }

    private static let hint: Advice =
        "check the network and the URL, or set SLIPWAY_ASSETS to a mirror from a connected host: "
        + "\(slipway: "get assets --kubernetes-version VERSION --mirror FOLDER")"

    /// Returns a hint for a failed request. For a missing file, it names what the source has instead.
    private func hint(_ wanted: ReleaseFile, _ failure: RequestFailure) async -> Advice {
        guard failure.isMissing else { return Self.hint }
        guard wanted.upstream == .kubernetes, let version = KubernetesVersion(wanted.version) else {
            return isOfficial
                ? "is \(wanted.upstream.variable) set to another address?"
                : MirrorFolder.completionHint("FOLDER", architecture, with: wanted.upstream)
                    + "; FOLDER is what \(addresses[.kubernetes]) serves"
        }
        for newest in [NewestFile.of(minor: (version.major, version.minor)), NewestFile.overall] {
            guard let text = try? await requests.text("\(addresses[.kubernetes])/\(newest)"), let found = NewestFile.version(text) else {
                continue
            }
            return found == version
                ? "the release \(version.tag) is there, but without this file; is it complete, and for \(architecture.rawValue)?"
                : "the newest release there (\(newest)) is \(found.tag); choose a version that it has"
        }
        return Self.hint
    }
}
