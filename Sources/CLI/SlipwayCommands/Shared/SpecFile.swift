import Assets
import ClusterModel
import Foundation
import HostFiles
import KopsImport
import SpecFormat

/// A spec from a file, or from standard input for `-`.
enum SpecFile {
    /// - Parameters:
    ///   - name: the cluster that it must be of, nil for any.
    ///   - folder: where relative paths in it begin, nil for its own.
    /// - Throws: `SpecDiagnostics` with everything that is wrong; `.notFound` for a file that cannot be read; `.invalidSpec`
    ///   for one of kops.
    static func read(_ path: String, name: String? = nil, folder: String? = nil, console: Console) async throws -> Cluster {
        let bytes: [UInt8]
        do {
            bytes = try path == "-" ? Surroundings.current.input() : UserFile.read(path)
        } catch let problem as UserFile.Problem {
            throw SlipwayError(
                .notFound, doing: "reading the spec \(path)", cause: problem.whenReading,
                hint: "give a file with -f, or - for standard input")
        }
        let beside =
            path == "-" ? FileManager.default.currentDirectoryPath : (UserFile.absolute(path) as NSString).deletingLastPathComponent
        let file = path == "-" ? "standard input" : path
        guard !KopsFile(name: file, bytes: bytes).looksLikeKops else {
            throw SlipwayError(
                .invalidSpec, doing: "reading the spec \(file)", cause: "this is a file of kops, not a spec of Slipway",
                hint: "print a spec from it: slipway import kops \(path)")
        }
        return try check(await decode(bytes, file: file, name: name, folder: folder ?? beside), console: console)
    }

    /// Reads a spec's text and the files that it names.
    /// - Parameters:
    ///   - file: what messages call it.
    ///   - folder: where relative paths begin.
    static func decode(
        _ bytes: [UInt8], file: String, name: String?, folder: String = FileManager.default.currentDirectoryPath
    ) async throws -> Result<ReadSpec, SpecDiagnostics> {
        let assets = try Surroundings.current.variable("SLIPWAY_ASSETS").map(AssetSources.canonical)
        let console = Console.current
        let manifests = ManifestFiles(folder: folder, environment: Surroundings.current.environment, warn: { console.say($0) })
        return try await BlockingWork.run {
            SpecDecoder.decode(
                bytes, file: file, expectedName: name, assetsSource: assets,
                files: { path, release in try BlockingWork.wait { try await manifests.read(path, for: release) } })
        }
    }

    /// The cluster that a command with an optional name and an optional spec is about.
    /// - Throws: `.usage` if it has neither, and what `read` throws.
    static func target(name: String?, file: String?, console: Console) async throws -> (name: String, spec: Cluster?) {
        if let file {
            let spec = try await read(file, name: name, console: console)
            return (spec.name, spec)
        }
        guard let name else {
            throw SlipwayError(
                .usage, doing: "reading the command line", cause: "no cluster is named",
                hint: "give the cluster's name, or its spec with -f; to list the names: slipway get clusters")
        }
        return (name, nil)
    }

    /// Prints the warnings of a spec that was read.
    static func check(_ result: Result<ReadSpec, SpecDiagnostics>, console: Console) throws -> Cluster {
        let spec = try result.get()
        for warning in spec.warnings { console.say(warning) }
        return spec.cluster
    }
}
