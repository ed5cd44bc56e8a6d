import ClusterModel
import Crypto
import Foundation
import HostFiles
import StateStore

/// The image archives in a cluster's store. Each has a folder named after its digest, with numbered parts. The last part is empty, which
/// distinguishes a complete archive from a truncated one.
struct ImageStore: Sendable {
    private static let partSize = 8 << 20

    let cluster: String
    let files: any FileStorage

    init(_ cluster: String, in store: any StateStore) {
        self.cluster = cluster
        files = store.images
    }

    /// Returns a part's path. Parts are read by name, so other files in the folder are ignored.
    private func part(_ digest: String, _ index: Int) -> String { "\(cluster)/\(digest)/\(String(10000 + index).dropFirst()).part" }

    /// Saves the archive, unless the store already has an intact copy.
    /// - Returns: whether it was written.
    /// - Throws: `.failed` if the file changes while it is read. The spec must not refer to it then.
    @discardableResult func save(_ archive: AssetFile) async throws -> Bool {
        guard try await !isIntact(archive.sha256) else { return false }
        let file = try FileHandle(forReadingFrom: URL(filePath: archive.path))
        defer { try? file.close() }
        var hash = SHA256()
        var index = 0
        while let bytes = try file.read(upToCount: Self.partSize), !bytes.isEmpty {
            hash.update(data: bytes)
            try await files.write(part(archive.sha256, index), [UInt8](bytes))
            index += 1
        }
        guard hash.finalize().hexadecimal == archive.sha256 else {
            throw SlipwayError(
                .failed, doing: "saving the images of \(archive.path)", cause: "the file was changed while it was read",
                hint: "run the same command again once the file is no longer being written")
        }
        try await files.write(part(archive.sha256, index), [])
        return true
    }

    /// Returns whether the whole archive is there and matches its digest.
    func isIntact(_ digest: String) async throws -> Bool { try await read(digest, { _ in }) != nil }

    /// Reads the archive into a temporary file. Returns nil if the archive is missing or incomplete.
    func open(_ digest: String) async throws -> (file: TemporaryFile, size: Int)? {
        let file = try TemporaryFile()
        return try await read(digest) { try file.append($0) }.map { (file, $0) }
    }

    /// Passes the parts to `take` in order.
    /// - Returns: the total size, or nil if the archive is missing or doesn't match its digest.
    private func read(_ digest: String, _ take: ([UInt8]) throws -> Void) async throws -> Int? {
        var hash = SHA256()
        var size = 0
        var index = 0
        while let bytes = try await files.read(part(digest, index)) {
            guard !bytes.isEmpty else { return hash.finalize().hexadecimal == digest ? size : nil }
            hash.update(data: bytes)
            size += bytes.count
            index += 1
            try take(bytes)
        }
        return nil
    }

    /// Removes all other archives. Call this under the cluster's lock with the specs' digests: another user may have loaded one.
    func removeAll(but digests: Set<String> = []) async throws {
        let wanted = digests.map { "\(cluster)/\($0)/" }
        try await files.removeLeftovers(cluster)
        try await files.remove(try await files.list(cluster).filter { path in !wanted.contains { path.hasPrefix($0) } })
    }

    /// Returns whether the archive's last part exists.
    func has(_ digest: String) async throws -> Bool { try await files.sizes("\(cluster)/\(digest)").values.contains(0) }

    /// Refuses a spec that adds images whose archives are missing, because every update would fail once it is stored.
    func check(_ desired: Cluster, stored: Cluster? = nil) async throws {
        let known = Set((stored?.spec.images ?? []).map(\.sha256))
        for image in desired.spec.images ?? [] where !known.contains(image.sha256) {
            guard try await !has(image.sha256) else { continue }
            throw SlipwayError(
                .notFound, at: Address(.cluster, cluster), doing: "checking the spec's images",
                cause: "\(files.location) has no archive of \(image.name) with the digest \(image.sha256.prefix(12))",
                hint: stored == nil
                    ? "leave the field images out of the spec, and load them once the cluster is there: \(slipway: "load image \(cluster) ARCHIVE --yes")"
                    : "load it first: \(slipway: "load image \(cluster) ARCHIVE --yes"); "
                        + "or leave the whole field images out of the spec, so that the cluster keeps those that it has")
        }
    }

    /// Copies the archives to another store or cluster.
    func copy(to other: ImageStore) async throws {
        try await files.copy(try await files.list(cluster), of: cluster, to: other.cluster, in: other.files)
    }
}

/// Fetches the images that the user has loaded, once per run for all machines.
actor LoadedImages {
    private let imageStore: ImageStore
    private let wanted: @Sendable () async -> [ImageSpec]
    private var opened: [String: Task<(file: TemporaryFile, size: Int)?, any Error>] = [:]

    init(_ imageStore: ImageStore, wanted: @escaping @Sendable () async -> [ImageSpec]) {
        self.imageStore = imageStore
        self.wanted = wanted
    }

    /// Returns the image's archive, or nil if the image was not loaded.
    func archive(of image: ContainerImage) async throws -> AssetFile? {
        guard let spec = await wanted().first(where: { $0.name == "\(image)" }) else { return nil }
        let task = opened[spec.sha256] ?? Task { [imageStore] in try await imageStore.open(spec.sha256) }
        opened[spec.sha256] = task
        guard let (file, size) = try await task.value else {
            throw SlipwayError(
                .notFound, doing: "fetching the image \(image)", cause: "\(imageStore.files.location) does not have its archive",
                hint: "load it again: \(slipway: "load image \(imageStore.cluster) ARCHIVE --yes")")
        }
        return AssetFile(path: file.path, sha256: spec.sha256, size: size)
    }
}

/// An asset source in which the images that the user has loaded take precedence.
struct SourceWithImages: AssetSource {
    let base: any AssetSource
    let images: LoadedImages

    var name: String { base.name }
    func newestVersion() async throws -> KubernetesVersion { try await base.newestVersion() }
    func newestVersion(ofMinor minor: Int) async throws -> KubernetesVersion? { try await base.newestVersion(ofMinor: minor) }
    func versions(for release: KubernetesVersion) async throws -> MirrorVersions? { try await base.versions(for: release) }
    func binary(_ binary: NodeBinary) async throws -> AssetFile { try await base.binary(binary) }
    func pauseImage(named name: String, for version: KubernetesVersion) async throws -> AssetFile {
        try await base.pauseImage(named: name, for: version)
    }
    func origin(of binary: NodeBinary) async throws -> BinaryOrigin? { try await base.origin(of: binary) }
    func has(_ image: ContainerImage) async throws -> Bool { try await base.has(image) }
    func isPublished(_ image: ContainerImage) -> Bool { base.isPublished(image) }
    func image(_ image: ContainerImage) async throws -> AssetFile {
        if let archive = try await images.archive(of: image) { return archive }
        return try await base.image(image)
    }
}
