import ClusterModel
import Foundation
import Glibc
import HostFiles

/// Decides which files a spec may name, and reads them.
///
/// A `source` must be in the spec's folder, and manifests, charts and values in its Git repository. Otherwise a pull request could make CI
/// print any of the runner's files in a plan.
struct SourceFiles: Sendable {
    let folder: String
    /// The root of the repository, if paths may lead anywhere in it.
    private var repository: String?

    init(folder: String) { self.folder = folder }

    /// Allows the files of the Git repository that the folder is in. A home folder doesn't count as one, because it has the user's keys.
    init(repositoryOf folder: String, environment: [String: String]) {
        self.folder = folder
        let parts = Self.parts((try? Self.resolved(folder)) ?? "")
        let home = environment["HOME"].flatMap { try? Self.resolved($0) }
        repository = parts.indices.reversed().lazy.map { "/" + parts[...$0].joined(separator: "/") }.prefix { $0 != home }
            .first { FileManager.default.fileExists(atPath: "\($0)/.git") }
    }

    /// Returns the file's text, byte for byte. Blocks.
    func read(_ path: String) throws -> String {
        let bytes = try bytes(path, limit: .small, hintIfLarger: "download large files in setupScript")
        guard let text = String(validating: bytes, as: UTF8.self) else {
            let line = TextFile.validPart(bytes).utf8.count { $0 == UInt8(ascii: "\n") } + 1
            throw Self.refusal(path, "its line \(line) is not UTF-8 text", "save it as UTF-8, or as Base64 that setupScript decodes")
        }
        return text
    }

    /// Blocks.
    func bytes(_ path: String, limit: ReadLimit, hintIfLarger: Advice? = nil) throws -> [UInt8] {
        try Self.bytes(at: try resolve(path), named: path, limit: limit, hintIfLarger: hintIfLarger)
    }

    /// Reads a regular file whose place has been checked. Blocks.
    static func bytes(at file: String, named path: String, limit: ReadLimit, hintIfLarger: Advice? = nil) throws -> [UInt8] {
        let type = try FileManager.default.attributesOfItem(atPath: file)[.type] as? FileAttributeType
        guard type != .typeDirectory else { throw refusal(path, "this is a folder", "list each of its files with its own path") }
        guard type == .typeRegular else { throw refusal(path, "this is not a regular file") }
        do {
            return try UserFile.read(file, limit: limit)
        } catch {
            throw refusal(path, error.readMessage, error.exceededLimit == nil ? nil : hintIfLarger)
        }
    }

    /// Returns the absolute path of a file or folder, without symbolic links.
    /// - Throws: `.usage` if it is missing, or if a spec may not read it.
    func resolve(_ path: String) throws -> String {
        let place = repository == nil ? "folder" : "repository"
        let outside = Self.refusal(
            path, "the file is outside the spec's \(place)", "move it there, or name it in a second -f file next to it")
        guard !path.isEmpty, !path.utf8.contains(0) else { throw Self.refusal(path, "this is not the name of a file") }
        // This check comes first, so that the error doesn't show whether such a file exists.
        guard !path.hasPrefix("/"), !path.hasPrefix("~/"), !climbsOut(path) else { throw outside }
        do {
            let base = try repository ?? Self.resolved(folder)
            let file = try Self.resolved("\(folder)/\(path)")
            let root = Self.parts(base)
            let parts = Self.parts(file)
            guard parts.starts(with: root) else { throw outside }
            // A CI job's checkout keeps its access token there.
            guard !parts.dropFirst(root.count).contains(".git") else { throw Self.refusal(path, "files in .git can't be a source") }
            return file
        } catch let problem as UserFile.Problem {
            throw Self.refusal(path, problem.readMessage, problem.isMissing ? "the path starts at \(TerminalText.clean(folder))" : nil)
        }
    }

    /// Only a path's first parts may be `..`, because later ones could follow a link.
    private func climbsOut(_ path: String) -> Bool {
        let parts = Self.parts(path).filter { $0 != "." }
        let levels = parts.prefix { $0 == ".." }.count
        let depth = repository.map { Self.parts((try? Self.resolved(folder)) ?? "").count - Self.parts($0).count } ?? 0
        return levels > depth || parts.dropFirst(levels).contains("..")
    }

    /// Returns whether an absolute path leads to something that a spec may read.
    func contains(_ file: String) -> Bool {
        guard let base = repository ?? (try? Self.resolved(folder)), let file = try? Self.resolved(file) else { return false }
        let root = Self.parts(base)
        let parts = Self.parts(file)
        return parts.starts(with: root) && !parts.dropFirst(root.count).contains(".git")
    }

    /// Returns the first symbolic link on an absolute path that is in a repository and leads out of it. Git stores links, so a pull
    /// request can turn the spec or its folder into one.
    static func linkLeavingRepository(on path: String, environment: [String: String]) -> String? {
        var folder = ""
        for part in parts(path) {
            let parent = folder + "/"
            let file = "\(folder)/\(part)"
            folder = file
            guard (try? FileManager.default.destinationOfSymbolicLink(atPath: file)) != nil else { continue }
            let sources = SourceFiles(repositoryOf: parent, environment: environment)
            if sources.repository != nil, !sources.contains(file) { return file }
        }
        return nil
    }

    private static func refusal(_ path: String, _ cause: String, _ hint: Advice? = nil) -> SlipwayError {
        SlipwayError(.usage, doing: "reading \(path)", cause: cause, hint: hint)
    }

    /// Splits by bytes, because a slash and a combining mark after it are one character.
    private static func parts(_ path: String) -> [String] {
        path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
    }

    /// Returns the absolute path without symbolic links.
    static func resolved(_ path: String) throws -> String {
        guard let resolved = realpath(path, nil) else { throw UserFile.Problem(number: errno) }
        defer { free(resolved) }
        return String(cString: resolved)
    }
}
