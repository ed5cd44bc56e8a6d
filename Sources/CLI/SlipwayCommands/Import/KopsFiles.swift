import ClusterModel
import Foundation
import KopsImport

/// The files that a path of `import kops` stands for. Blocks.
enum KopsFiles {
    /// - Parameters:
    ///   - source: what messages call the path.
    ///   - input: reads standard input, for `-`.
    /// - Throws: `.notFound` for what cannot be read.
    static func read(_ path: String, called source: String, input: () throws -> [UInt8]) throws -> [KopsFile] {
        if path == "-" { return [KopsFile(name: source, bytes: try bytes(of: source, input))] }
        guard isFolder(path) else { return [try file(path)] }
        guard FileManager.default.fileExists(atPath: "\(path)/config") else {
            throw SlipwayError(
                .notFound, doing: "reading \(path)", cause: "the folder has no file called config",
                hint: "give the folder of one cluster in a copy of the state store: it has the cluster's name")
        }
        // By name, and nothing else: the store also has the cluster's private keys, secrets and backups.
        var files = [try file("\(path)/config")]
        for folder in ["instancegroup", "clusteraddons"] {
            for entry in try entries(of: "\(path)/\(folder)") { files.append(try file(entry)) }
        }
        for user in try entries(of: "\(path)/pki/ssh/public") {
            let keys = try isFolder(user) ? entries(of: user) : [user]
            for key in keys { files.append(try file(key, isPublicKey: true)) }
        }
        return files
    }

    private static func file(_ path: String, isPublicKey: Bool = false) throws -> KopsFile {
        KopsFile(name: path, bytes: try bytes(of: path, { try UserFile.read(path) }), isPublicKey: isPublicKey)
    }

    private static func bytes(of name: String, _ read: () throws -> [UInt8]) throws -> [UInt8] {
        do {
            return try read()
        } catch let problem as UserFile.Problem {
            throw SlipwayError(
                .notFound, doing: "reading \(name)", cause: problem.whenReading,
                hint: "give a file or a folder on this host, or - for standard input")
        }
    }

    private static func isFolder(_ path: String) -> Bool {
        var isFolder: ObjCBool = false
        return FileManager.default.fileExists(atPath: path, isDirectory: &isFolder) && isFolder.boolValue
    }

    /// Paths, without what editors and file managers leave behind. None of a folder that is not there.
    private static func entries(of folder: String) throws -> [String] {
        guard FileManager.default.fileExists(atPath: folder) else { return [] }
        do {
            let names = try FileManager.default.contentsOfDirectory(atPath: folder)
            return names.filter { !$0.hasPrefix(".") && !$0.hasSuffix("~") }.sorted().map { "\(folder)/\($0)" }
        } catch {
            throw SlipwayError(
                .notFound, doing: "reading \(folder)", cause: error.localizedDescription, hint: "make it a folder that you can read")
        }
    }
}
