import ClusterModel
package import Foundation
import HostFiles

/// A chart's files, with its archives unpacked. `helm dependency build` writes the time into archives and into `Chart.lock`.
package struct ChartContents: Equatable {
    package struct File: Equatable {
        package var path: String
        package var bytes: Data
    }

    /// Sorted by path. An archive that can't be read counts as a file.
    package private(set) var files: [File] = []

    package init(_ files: [String: Data]) {
        var room = 100 << 20
        var pending = files.map { File(path: $0.key, bytes: $0.value) }
        while let file = pending.popLast() {
            if file.path.hasSuffix(".tgz"), room > 0, let tar = Gzip.decompress([UInt8](file.bytes)), let inner = TarArchive.files(in: tar)
            {
                room -= tar.count
                pending += inner.map { File(path: "\(file.path.dropLast(4))/\($0.path)", bytes: Data($0.content)) }
            } else if !file.path.hasSuffix("/Chart.lock") {
                self.files.append(file)
            }
        }
        self.files.sort { $0.path < $1.path }
    }

    package func contains(_ text: String) -> Bool { files.contains { $0.bytes.range(of: Data(text.utf8)) != nil } }

    /// Whether the templates may see what other steps change.
    var asksCluster: Bool {
        ["lookup \"", "lookup $", "lookup .", "lookup (", "Capabilities.APIVersions"].contains(where: contains)
            || files.contains { $0.path.hasSuffix(".tgz") }
    }

    /// Whether Helm can validate the values without fetching anything. A schema can refer to any URL or file.
    package var hasOnlyLocalSchemas: Bool {
        let local = /\s*:\s*"(#|https?:\/\/json-schema\.org\/(draft-0[467]\/|draft\/20(19-09|20-12)\/)?schema#?")/
        return files.allSatisfy { file in
            guard file.path.contains("values.schema.json") else { return !file.path.contains(".tgz") }
            let text = String(decoding: file.bytes, as: UTF8.self)
            // An escape could disguise a keyword.
            guard text.range(of: #"\\u00(24|[4-7])"#, options: .regularExpression) == nil else { return false }
            return ["$ref", "$dynamicRef", "$recursiveRef", "$schema"].allSatisfy { keyword in
                text.components(separatedBy: "\"\(keyword)\"").dropFirst().allSatisfy { $0.starts(with: local) }
            }
        }
    }
}
