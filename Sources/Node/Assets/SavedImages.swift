public import ClusterModel
import Foundation
import HostFiles

/// The user's own images in a `docker save` archive.
public struct SavedImages: Sendable {
    public var file: AssetFile
    public var images: [ContainerImage]
    /// The open archive, which keeps an unlinked temporary file alive.
    private let archive: Descriptor

    /// Calls `body` with an archive for each name, which is a file or an image in the local docker or podman. The files are valid until
    /// `body` returns. Temporary files are never left behind, even after a crash.
    /// - Parameter environment: The variables that find docker or podman, or nil for this process's.
    /// - Throws: `.notFound` if a name is neither a file nor an image, or `.usage` if a file isn't an image archive.
    public static func with<Result: Sendable>(
        _ names: [String], environment: [String: String]? = nil, _ body: ([SavedImages]) async throws -> Result
    ) async throws -> Result {
        let search = Search(filter: FilterProcess(environment: environment ?? ProcessInfo.processInfo.environment))
        var archives: [SavedImages] = []
        do {
            for name in names { archives.append(try await search.find(name)) }
        } catch let error as SystemError {
            throw SlipwayError(
                .failed, doing: "reading images", cause: SystemErrorText.of(error), hint: "set $TMPDIR to a folder with enough free space")
        }
        defer { withExtendedLifetime(archives) {} }
        return try await body(archives)
    }

    private struct Entry: Decodable {
        var RepoTags: [String]?
    }

    private struct Search {
        let filter: FilterProcess

        func find(_ name: String) async throws -> SavedImages {
            // A folder may have the same name as the image that is built from it.
            let kind = (try? FileStatus(at: name, followsLinks: true))?.kind
            guard let kind, kind != .folder else { return try await read(save(name), as: name) }
            do {
                return try await read(open(name, kind), as: name)
            } catch let error as SlipwayError where error.code == .usage {
                // A binary may also have the same name as its image.
                guard let saved = try? await save(name) else { throw error }
                return try await read(saved, as: name)
            }
        }

        /// Opens the archive. A pipe is copied to a temporary file, because it can be read only once.
        private func open(_ name: String, _ kind: FileStatus.Kind) async throws -> Descriptor {
            let file: Descriptor
            do {
                // Opening a pipe blocks until it has a writer.
                file = try await BlockingWork.run { try Descriptor(reading: name) }
            } catch let error as SystemError {
                throw refusal(name, error.reason, "check the file's permissions, or specify another archive")
            }
            return kind == .file ? file : try await copy(file, name)
        }

        /// Copies a pipe or a device, after checking that it begins like an archive. Otherwise a wrong one would fill the disk.
        private func copy(_ source: Descriptor, _ name: String) async throws -> Descriptor {
            let header = try await BlockingWork.run { try source.read(upTo: 512) }
            let isTar = header.dropFirst(257).starts(with: "ustar".utf8)
            guard isTar || Self.packers.contains(where: { header.starts(with: $0.beginning) }) else { throw notAnArchive(name) }
            let target = try Descriptor.temporary()
            var next = header
            while !next.isEmpty {
                try Task.checkCancellation()
                next = try await BlockingWork.run { [next] in
                    try target.write(next)
                    return try source.read(upTo: 1 << 20)
                }
            }
            return target
        }

        /// The compression formats to undo. Nodes import only plain tar, although the local tar would accept these too.
        private static let packers: [(beginning: [UInt8], program: String)] = [
            ([0x1F, 0x8B], "gzip"), ([0x28, 0xB5, 0x2F, 0xFD], "zstd"), ([0xFD, 0x37, 0x7A, 0x58, 0x5A], "xz"),
            (Array("BZh".utf8), "bzip2"),
        ]

        private func read(_ found: Descriptor, as name: String) async throws -> SavedImages {
            var archive = found
            let beginning = try found.reopened().read(upTo: 8)
            if let packer = Self.packers.first(where: { beginning.starts(with: $0.beginning) }) {
                archive = try await filtered(found.reopened(), by: packer.program, ["--decompress", "--stdout"], name)
            }
            let manifest = try Descriptor.temporary()
            let outcome = try await filter.run(
                // Use stdin, because tar treats a name with a colon as a file on another host.
                "tar", ["--extract", "--to-stdout", "--file", "-", "manifest.json"], from: archive.reopened(),
                into: manifest)
            guard outcome == .done,
                let entries = try? JSONDecoder().decode(
                    [Entry].self, from: Data(manifest.reopened().readAll(limit: .small)))
            else { throw notAnArchive(name) }
            let images = entries.flatMap { $0.RepoTags ?? [] }.compactMap { ContainerImage($0) }
            guard !images.isEmpty else { throw refusal(name, "no image in it has a name", "save it by its name and tag, not by its id") }
            let (digest, size) = try await BlockingWork.run { [archive] in try SHA256Text.ofFile(archive.openPath) }
            return SavedImages(file: AssetFile(path: archive.openPath, sha256: digest, size: size), images: images, archive: archive)
        }

        private func filtered(_ file: Descriptor, by program: String, _ arguments: [String], _ name: String) async throws -> Descriptor {
            let target = try Descriptor.temporary()
            switch try await filter.run(program, arguments, from: file, into: target) {
            case .done: return target
            case .missing:
                throw refusal(
                    name, "the archive is compressed with \(program), which is not installed", "unpack it, or install \(program)")
            case .failed(let lastError):
                throw refusal(
                    name, "the archive cannot be unpacked: \(lastError)",
                    "save it again; if the disk is full, set $TMPDIR to another folder")
            }
        }

        private func save(_ name: String) async throws -> Descriptor {
            var lastError: String?
            for (program, format) in [("docker", []), ("podman", ["--format", "docker-archive"])] {
                let target = try Descriptor.temporary()
                switch try await filter.run(
                    program, ["image", "save"] + format + [name], from: Descriptor(reading: "/dev/null"), into: target)
                {
                case .done: return target
                case .missing: continue
                case .failed(let words): lastError = words
                }
            }
            throw SlipwayError(
                .notFound, doing: "looking for the image",
                cause:
                    "'\(name)' is neither a file nor an image that can be saved here: \(lastError ?? "this host has neither docker nor podman")",
                hint: "specify an archive created by docker save or podman save")
        }

        private func notAnArchive(_ name: String) -> SlipwayError {
            refusal(
                name, "the file is not a docker save archive", "docker save --output web.tar web:1, or podman save --format docker-archive")
        }

        private func refusal(_ name: String, _ cause: String, _ hint: Advice) -> SlipwayError {
            SlipwayError(.usage, doing: "reading the images of \(name)", cause: cause, hint: hint)
        }
    }
}
