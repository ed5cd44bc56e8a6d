import ClusterModel
import Foundation
import HostFiles

/// Reads a chart's folder into memory. Helm gets a copy, because it would follow any link out of the folder.
struct ChartFolder {
    /// The chart's path in the spec.
    let name: String
    /// Returns the absolute path, without links, of a path in the chart. Throws if the spec may not read it.
    let resolve: (_ path: String) throws -> String

    /// Returns the files by the paths that `Helm` expects. Blocks.
    func files() throws -> [String: [UInt8]] {
        let root = try resolve(".")
        var files: [String: [UInt8]] = [:]
        var folders = [""]
        var seen = Set([root])
        var size = 0
        while let below = folders.popLast() {
            guard let names = try? FileManager.default.contentsOfDirectory(atPath: "\(root)/\(below)") else {
                throw refusal("its folder \(TerminalText.quoted(below)) cannot be read")
            }
            for path in names.sorted().filter({ $0 != ".git" }).map({ below + $0 }) {
                do {
                    let real = try resolve(path)
                    if FileSystem().status(real, followsLinks: true)?.isFolder == true {
                        guard seen.insert(real).inserted else { throw refusal("a link leads to this folder a second time") }
                        folders.append("\(path)/")
                        continue
                    }
                    let bytes = try SourceFiles.bytes(at: real, named: path, limit: .spec)
                    files["\(Helm.folder)/\(path)"] = bytes
                    size += bytes.count
                } catch let error as SlipwayError {
                    throw refusal("\(TerminalText.clean(path)): \(error.cause)", error.hint)
                }
                guard size <= ReadLimit.document.bytes else {
                    throw refusal("this folder has more than \(ReadLimit.document.rawValue) MiB")
                }
            }
        }
        return files
    }

    private func refusal(_ cause: String, _ hint: Advice? = nil) -> SlipwayError {
        SlipwayError(.usage, doing: "reading \(name)", cause: cause, hint: hint)
    }
}
