public import ClusterModel
import Foundation
import HostFiles

/// Creates a mirror: a folder with the files that nodes need, in the upstream layouts and with checksums.
public enum MirrorFolder {
    /// Adds a release to the folder, which may contain others. Existing files are verified and not copied again.
    /// - Parameters:
    ///   - image: The name of the pod sandbox image.
    ///   - extras: Binaries that only some clusters need.
    ///   - images: The container images to include.
    public static func add(
        _ version: KubernetesVersion, companions: ComponentVersions, imageNamed image: String, extras: [NodeBinary] = [],
        images: [ContainerImage] = [], from source: any ClosableAssetSource, to folder: String
    ) async throws {
        let architecture = source.architecture
        let usual: [ReleaseFile] = ReleaseFile.kubernetes(version, architecture) + ReleaseFile.companions(companions, architecture)
        let files: [ReleaseFile] = usual + extras.map { ReleaseFile.holding($0, architecture) }
        try await withThrowingTaskGroup(of: (ReleaseFile, AssetFile).self) { group in
            for file in files { group.addTask { (file, try await source.file(file)) } }
            for try await (file, asset) in group { try await keep(asset, as: file, in: folder) }
        }
        try await keep(try await source.pauseImage(named: image, for: version), as: .pauseImage(architecture), in: folder)
        for image in images { try await keep(try await source.image(image), as: .image(image, architecture), in: folder) }
        let tags = Dictionary(images.map { ($0.untagged, $0.tag) }, uniquingKeysWith: { first, _ in first })
        try await BlockingWork.run {
            try write(MirrorVersions(companions, images: tags).json(), to: "\(folder)/\(MirrorVersions.path(for: version))")
            func newest(in file: String) -> KubernetesVersion? {
                (try? SmallFile.text(at: "\(folder)/\(file)")).flatMap { NewestFile.version($0) }
            }
            // An older mirror names its release only in the file for all minors, which may be overwritten now.
            for release in [newest(in: NewestFile.overall), version].compactMap(\.self) {
                for file in [NewestFile.of(minor: (release.major, release.minor)), NewestFile.overall] {
                    if newest(in: file).map({ $0 < release }) ?? true { try write("\(release.tag)\n", to: "\(folder)/\(file)") }
                }
            }
        }
    }

    /// Returns a hint for adding a missing file. A mirror has only the components that a release used when the mirror was created.
    static func completionHint(_ folder: String, _ architecture: Architecture, with upstream: Upstream) -> Advice {
        let release =
            ["--arch", architecture.rawValue, "--kubernetes-version", "VERSION"] + (upstream == .ecrCredentialProvider ? ["--ecr"] : [])
        let pinnable: [Upstream] = [.etcd, .containerd, .runc, .cniPlugins]
        return "add it to the mirror, on a host that reaches the official releases: "
            + "\(slipway: "get assets --assets official \(words: release) --mirror \(folder)")"
            + (pinnable.contains(upstream) ? "; for a version that spec.components pins, add --component NAME=VERSION" : "")
    }

    /// Returns the folders of the mirrors that `make assets` created on this host, keyed by each one's newest release.
    public static func known(in cacheRoot: String = AssetCache.defaultRoot()) -> [KubernetesVersion: String] {
        let folder = "\(cacheRoot)/assets"
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        let found = names.sorted().compactMap { name -> (KubernetesVersion, String)? in
            let path = "\(folder)/\(name)"
            // The `complete` marker is written last, so a mirror without it is unfinished.
            guard FileManager.default.fileExists(atPath: "\(path)/complete"),
                let text = try? SmallFile.text(at: "\(path)/\(NewestFile.overall)"),
                let version = NewestFile.version(text)
            else { return nil }
            return (version, path)
        }
        return Dictionary(found, uniquingKeysWith: { $1 })
    }

    private static func keep(_ asset: AssetFile, as file: ReleaseFile, in folder: String) async throws {
        let base = Addresses.mirror(folder)[file.upstream]
        let path = "\(base)/\(file.path)"
        let checksums = "\(base)/\(file.checksums)"
        do {
            try await BlockingWork.run {
                try OutputPath.check(path)
                if (try? SHA256Text.ofFile(path).digest) != asset.sha256 {
                    let source = try Descriptor(reading: asset.path)
                    try replace(path) { copy in
                        while case let piece = try source.read(upTo: 1 << 20), !piece.isEmpty { try copy.write(piece) }
                        try SystemError.check(path) { fchmod(copy.number, 0o755) }
                    }
                }
                // One checksum file may list several files.
                let others = ((try? SmallFile.text(at: checksums)) ?? "").split(separator: "\n")
                    .filter { !$0.hasSuffix("  \(file.name)") }
                try write((others + ["\(asset.sha256)  \(file.name)"]).joined(separator: "\n") + "\n", to: checksums)
            }
        } catch let error where !(error is SlipwayError) {
            throw SlipwayError(
                .failed, doing: "writing the mirror \(folder)", cause: SystemErrorText.of(error),
                hint: "free up space or fix the permissions there")
        }
    }

    private static func write(_ text: String, to path: String) throws {
        try replace(path) { file in
            try file.write(Array(text.utf8))
            try SystemError.check(path) { fsync(file.number) }
        }
    }

    /// Replaces a file atomically, and creates its folder if it is missing.
    private static func replace(_ path: String, fill: (Descriptor) throws -> Void) throws {
        let target = try OutputPath(path, followsLink: false, creatingFolders: 0o777)
        let old = try target.status()
        let staged = target.appending(".new")
        if try staged.status() != nil { staged.remove() }
        let file = try staged.open(O_WRONLY | O_CREAT | O_EXCL, mode: 0o666)
        if let old, old.kind == .file { _ = fchmod(file.number, mode_t(old.mode)) }
        try fill(file)
        try staged.rename(to: target)
    }
}
