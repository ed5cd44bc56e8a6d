import ClusterModel
import Foundation
import Glibc
import HostFiles

/// Reads the files that a spec names in `files[].source`.
///
/// A spec can read only files in its own folder. Otherwise a pull request could make CI print any of the runner's files in a plan.
struct SourceFiles: Sendable {
    let folder: String

    /// Returns the file's text, byte for byte. Blocks.
    func read(_ path: String) throws -> String {
        func refusal(_ cause: String, _ hint: String? = nil) -> SlipwayError {
            SlipwayError(.usage, doing: "reading \(path)", cause: cause, hint: hint)
        }
        let outside = refusal("the file is outside the spec's folder", "move it there, or name it in a second -f file next to it")
        guard !path.isEmpty, !path.utf8.contains(0) else { throw refusal("this is not the name of a file") }
        // This check comes first, so that the error doesn't show whether such a file exists.
        guard !path.hasPrefix("/"), !path.hasPrefix("~/"), !Self.parts(path).contains("..") else { throw outside }
        let bytes: [UInt8]
        do {
            let (base, file) = (try Self.resolved(folder), try Self.resolved("\(folder)/\(path)"))
            let (root, parts) = (Self.parts(base), Self.parts(file))
            guard parts.starts(with: root) else { throw outside }
            // A CI job's checkout keeps its access token there.
            guard !parts.dropFirst(root.count).contains(".git") else { throw refusal("files in .git can't be a source") }
            let type = try FileManager.default.attributesOfItem(atPath: file)[.type] as? FileAttributeType
            guard type != .typeDirectory else { throw refusal("this is a folder", "list each of its files with its own path") }
            guard type == .typeRegular else { throw refusal("this is not a regular file") }
            bytes = try UserFile.read(file, limit: .small)
        } catch let problem as UserFile.Problem {
            let hint: String? = problem.isMissing ? "the path starts at \(TerminalText.clean(folder))" : nil
            throw refusal(problem.readMessage, problem.exceededLimit == nil ? hint : "download large files in setupScript")
        }
        guard let text = String(validating: bytes, as: UTF8.self) else {
            let line = TextFile.validPart(bytes).utf8.count { $0 == UInt8(ascii: "\n") } + 1
            throw refusal("its line \(line) is not UTF-8 text", "save it as UTF-8, or as Base64 that setupScript decodes")
        }
        return text
    }

    /// Splits by bytes, because a slash and a combining mark after it are one character.
    private static func parts(_ path: String) -> [String] {
        path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
    }

    /// Returns the absolute path without symbolic links.
    private static func resolved(_ path: String) throws -> String {
        guard let resolved = realpath(path, nil) else { throw UserFile.Problem(number: errno) }
        defer { free(resolved) }
        return String(cString: resolved)
    }
}
