import ClusterModel
import Crypto
import Foundation
import StateStore

/// Archives of images in a cluster's store: a folder each, named after its digest, with numbered parts. The last of them is empty, so that
/// one that was truncated is told from a whole one.
struct ImageShelf: Sendable {
    private static let partSize = 8 << 20

    let cluster: String
    let files: any KeptFiles

    init(_ cluster: String, in store: any StateStore) {
        self.cluster = cluster
        files = store.images
    }

    /// Named one by one: whatever else lies in the folder does not count.
    private func part(_ digest: String, _ index: Int) -> String { "\(cluster)/\(digest)/\(String(10000 + index).dropFirst()).part" }

    /// Keeps the archive, unless it is there and whole.
    /// - Throws: `.failed` when somebody changes the file meanwhile. No spec may name it then.
    func save(_ archive: AssetFile) async throws {
        guard try await read(archive.sha256, { _ in }) == nil else { return }
        let file = try FileHandle(forReadingFrom: URL(filePath: archive.path))
        defer { try? file.close() }
        var (hash, index) = (SHA256(), 0)
        while let bytes = try file.read(upToCount: Self.partSize), !bytes.isEmpty {
            hash.update(data: bytes)
            try await files.write(part(archive.sha256, index), [UInt8](bytes))
            index += 1
        }
        guard hash.finalize().hexadecimal == archive.sha256 else {
            throw SlipwayError(
                .failed, doing: "keeping the images of \(archive.path)", cause: "the file was changed while it was read",
                hint: "run the same command again once nobody writes to it")
        }
        try await files.write(part(archive.sha256, index), [])
    }

    /// The archive as a file that is gone with this process; nil where the store has it not, or not whole.
    func open(_ digest: String) async throws -> (file: HiddenFile, size: Int)? {
        let file = try HiddenFile()
        return try await read(digest) { try file.append($0) }.map { (file, $0) }
    }

    /// Gives the parts to `take`, one after the other.
    /// - Returns: the size of all; nil for an archive that is not there, or not what its digest says.
    private func read(_ digest: String, _ take: ([UInt8]) throws -> Void) async throws -> Int? {
        var (hash, size, index) = (SHA256(), 0, 0)
        while let bytes = try await files.read(part(digest, index)) {
            guard !bytes.isEmpty else { return hash.finalize().hexadecimal == digest ? size : nil }
            hash.update(data: bytes)
            size += bytes.count
            index += 1
            try take(bytes)
        }
        return nil
    }

    /// Removes all but these. Under the cluster's lock, and by the spec that is stored then: somebody else may have loaded one.
    func removeAll(but digests: Set<String> = []) async throws {
        let wanted = digests.map { "\(cluster)/\($0)/" }
        try await files.removeLeftovers(cluster)
        try await files.remove(try await files.list(cluster).filter { path in !wanted.contains { path.hasPrefix($0) } })
    }

    /// Whether its last part is there.
    func has(_ digest: String) async throws -> Bool { try await files.sizes("\(cluster)/\(digest)").values.contains(0) }

    /// Refuses a spec that names images again whose archives are not here: once it is stored, no update works.
    func check(_ desired: Cluster, stored: Cluster? = nil) async throws {
        let known = Set((stored?.spec.images ?? []).map(\.sha256))
        for image in desired.spec.images ?? [] where !known.contains(image.sha256) {
            guard try await !has(image.sha256) else { continue }
            throw SlipwayError(
                .notFound, at: Address(.cluster, cluster), doing: "looking at the images of the spec",
                cause: "\(files.location) has no archive of \(image.name) with the digest \(image.sha256.prefix(12))",
                hint: stored == nil
                    ? "take images out of the spec, and load them once the cluster is there: slipway load image \(cluster) ARCHIVE --yes"
                    : "take images out of the spec: the cluster then keeps those that it has; or load it first: "
                        + "slipway load image \(cluster) ARCHIVE --yes")
        }
    }

    /// Brings them to another store, or to another cluster.
    func copy(to other: ImageShelf) async throws {
        try await files.copy(try await files.list(cluster), of: cluster, to: other.cluster, in: other.files)
    }
}

/// What a run has brought here of the images that the cluster's user has loaded: each once, for all machines.
actor LoadedImages {
    private let shelf: ImageShelf
    private let wanted: @Sendable () async -> [ImageSpec]
    private var opened: [String: Task<(file: HiddenFile, size: Int)?, any Error>] = [:]

    init(_ shelf: ImageShelf, wanted: @escaping @Sendable () async -> [ImageSpec]) {
        self.shelf = shelf
        self.wanted = wanted
    }

    /// Nil for an image that was not loaded.
    func archive(of image: ContainerImage) async throws -> AssetFile? {
        guard let spec = await wanted().first(where: { $0.name == "\(image)" }) else { return nil }
        let task = opened[spec.sha256] ?? Task { [shelf] in try await shelf.open(spec.sha256) }
        opened[spec.sha256] = task
        guard let (file, size) = try await task.value else {
            throw SlipwayError(
                .notFound, doing: "bringing the image \(image)", cause: "\(shelf.files.location) has not its archive",
                hint: "load it again: slipway load image \(shelf.cluster) ARCHIVE --yes")
        }
        return AssetFile(path: file.path, sha256: spec.sha256, size: size)
    }
}

/// An asset source, and before it what the cluster's user has loaded.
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
