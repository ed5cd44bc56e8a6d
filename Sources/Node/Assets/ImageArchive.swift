public import ClusterModel
import Foundation
import HostFiles

/// A single-layer container image, built as an archive that `docker load` and `ctr images import` can read. The output is reproducible.
public struct ImageArchive: Sendable, Equatable {
    public struct File: Sendable, Equatable {
        public enum Content: Sendable, Equatable {
            case bytes([UInt8])
            /// A symbolic link to this path.
            case link(String)
        }

        /// The absolute path. Parent folders are created with mode 755.
        public var path: String
        public var mode: UInt16
        public var content: Content

        public init(path: String, mode: UInt16 = 0o644, content: Content) {
            self.path = path
            self.mode = mode
            self.content = content
        }
    }

    /// The full name with registry and tag, such as `registry.k8s.io/pause:3.5`. containerd expands short names by its own rules.
    public var name: String
    public var architecture: Architecture
    public var entrypoint: [String]
    public var cmd: [String]
    /// Environment variables as `NAME=VALUE`.
    public var env: [String]
    public var files: [File]

    public init(
        name: String, architecture: Architecture = .host, entrypoint: [String] = [], cmd: [String] = [], env: [String] = [], files: [File]
    ) {
        self.name = name
        self.architecture = architecture
        self.entrypoint = entrypoint
        self.cmd = cmd
        self.env = env
        self.files = files
    }

    /// Returns the archive. Throws `.failed` for paths that are relative, not normalized, duplicated or too long for tar.
    public func archive() throws -> [UInt8] {
        let layer = try layer()
        let layerDigest = SHA256Text.of(layer)
        let config = try Self.encode(
            Config(
                architecture: architecture.rawValue, os: "linux", created: Self.epoch,
                config: .init(Entrypoint: entrypoint, Cmd: cmd, Env: env),
                rootfs: .init(type: "layers", diff_ids: ["sha256:\(layerDigest)"]),
                history: [.init(created: Self.epoch, created_by: "slipway")]))
        let configName = "\(SHA256Text.of(config)).json"
        let layerName = "\(layerDigest)/layer.tar"
        var archive: [UInt8] = []
        try Self.archive(name: name, config: (configName, config), layers: [(layerName, .bytes(layer))]).stream { archive += $0 }
        return archive
    }

    /// Returns the archive for an existing configuration and layers. Layers may be compressed.
    static func archive(
        name: String, config: (name: String, bytes: [UInt8]), layers: [(name: String, content: ArchivePart)]
    ) throws -> [ArchivePart] {
        let manifest = try encode([ManifestEntry(Config: config.name, RepoTags: [name], Layers: layers.map(\.name))])
        func entry(_ path: String, _ content: ArchivePart) throws -> [ArchivePart] {
            let header = try TarArchive.header(.file, path, mode: 0o644, size: content.size)
            return [.bytes(header), content, .bytes(TarArchive.padding(after: content.size))]
        }
        // The manifest goes first, so that a streaming reader knows what follows.
        var parts = try entry("manifest.json", .bytes(manifest)) + entry(config.name, .bytes(config.bytes))
        for layer in layers {
            if let slash = layer.name.firstIndex(of: "/") {
                parts.append(.bytes(try TarArchive.header(.folder, String(layer.name[..<slash]), mode: 0o755)))
            }
            parts += try entry(layer.name, layer.content)
        }
        return parts + [.bytes(TarArchive.end)]
    }

    private func layer() throws -> [UInt8] {
        var entries: [String: File] = [:]
        var folders: Set<String> = []
        for file in files {
            let parts = file.path.split(separator: "/", omittingEmptySubsequences: false)
            guard parts.count > 1, parts[0].isEmpty, parts.dropFirst().allSatisfy({ !$0.isEmpty && $0 != "." && $0 != ".." }) else {
                throw refusal("the path is not absolute and normalized: \(file.path)")
            }
            let path = parts.dropFirst().joined(separator: "/")
            guard entries.updateValue(file, forKey: path) == nil else { throw refusal("the path is given twice: \(file.path)") }
            for count in parts.indices.dropFirst(2) { folders.insert(parts[1..<count].joined(separator: "/")) }
        }
        var tar = TarArchive()
        // This order puts each folder before its contents.
        for path in folders.union(entries.keys).sorted(by: { $0.utf8.lexicographicallyPrecedes($1.utf8) }) {
            switch (folders.contains(path), entries[path]) {
            case (true, .some): throw refusal("the path is a file and a folder: /\(path)")
            case (_, .none): try tar.append(.folder, path, mode: 0o755)
            case (_, .some(let file)):
                switch file.content {
                case .bytes(let bytes): try tar.append(.file, path, mode: file.mode, content: bytes)
                case .link(let target): try tar.append(.link, path, mode: 0o777, link: target)
                }
            }
        }
        return tar.finished
    }

    private func refusal(_ cause: String) -> SlipwayError { SlipwayError(.failed, doing: "building the image \(name)", cause: cause) }

    private static let epoch = "1970-01-01T00:00:00Z"

    private static func encode(_ value: some Encodable) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return Array(try encoder.encode(value))
    }
}

// The property names match the image specification's keys, so no CodingKeys are needed.
// swift-format-ignore: AlwaysUseLowerCamelCase
private struct ManifestEntry: Encodable {
    let Config: String
    let RepoTags: [String]
    let Layers: [String]
}

// swift-format-ignore: AlwaysUseLowerCamelCase
private struct Config: Encodable {
    struct Process: Encodable {
        let Entrypoint: [String]
        let Cmd: [String]
        let Env: [String]
    }

    struct RootFS: Encodable {
        let type: String
        let diff_ids: [String]
    }

    struct Change: Encodable {
        let created: String
        let created_by: String
    }

    let architecture: String
    let os: String
    let created: String
    let config: Process
    let rootfs: RootFS
    let history: [Change]
}
