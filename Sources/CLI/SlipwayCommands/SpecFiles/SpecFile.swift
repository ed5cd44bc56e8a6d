import Assets
import ClusterModel
import Foundation
import HostFiles
import HostsCloud
import KopsImport
import Operations
import SpecFormat

/// Reads a spec from files, or from standard input for `-`.
enum SpecFile {
    /// One file of a spec.
    private struct Layer: Sendable {
        var input: SpecInput
        /// The base for its relative paths.
        var folder: String
    }

    /// - Parameters:
    ///   - name: The required cluster name, or nil to accept any.
    ///   - folder: The base for relative paths, or nil for the file's folder.
    /// - Throws: `SpecDiagnostics` with all problems; `.notFound` if the file can't be read; `.invalidSpec` for a kops file.
    static func read(_ path: String, name: String? = nil, folder: String? = nil, console: Console) async throws -> Cluster {
        try check(await decode([layer(path, folder: folder)], name: name), console: console)
    }

    /// Reads the files and merges them, so that later ones win. Throws as for one file.
    static func read(_ paths: [String], name: String? = nil, console: Console) async throws -> Cluster {
        guard paths.count(where: { $0 == "-" }) <= 1 else {
            throw SlipwayError(
                .usage, doing: "reading the command line", cause: "standard input can be read only once", hint: "give -f - once")
        }
        let layers = try paths.enumerated().map { try layer($1, folder: nil, isOverlay: $0 > 0) }
        let cluster = try check(await decode(layers, name: name), console: console)
        console.invocation.origins.given = SpecOrigin(
            paths: paths.contains(where: isStream) ? [] : paths.map(UserFile.absolute), contents: layers.map(\.input.bytes),
            namesRelease: cluster.spec.kubernetesVersion != nil)
        return cluster
    }

    /// Returns whether the path is standard input or a shell's `<(...)`, which can be read only once.
    static func isStream(_ path: String) -> Bool { path == "-" || UserFile.descriptor(path) != nil }

    private static func layer(_ path: String, folder: String?, isOverlay: Bool = false) throws -> Layer {
        if !isStream(path) { try checkLinks(on: path) }
        let bytes: [UInt8]
        do {
            bytes = try path == "-" ? CommandEnvironment.current.input() : UserFile.read(path, limit: .spec)
        } catch let problem as UserFile.Problem where problem.exceededLimit != nil {
            throw SlipwayError(
                .invalidSpec, doing: "reading the spec \(path)", cause: ReadLimit.spec.excess, hint: "check that -f names the right file")
        } catch let problem as UserFile.Problem {
            throw SlipwayError(
                .notFound, doing: "reading the spec \(path)", cause: problem.readMessage,
                hint: "specify a file with -f, or - for standard input")
        }
        let isStream = isStream(path)
        guard !isOverlay || !isStream || !bytes.isEmpty else {
            throw SlipwayError(
                .invalidSpec, doing: "reading the spec \(path)", cause: "it is empty",
                hint: "check that the command that prints it succeeds")
        }
        // A stream has no folder.
        let beside =
            isStream ? FileManager.default.currentDirectoryPath : (UserFile.absolute(path) as NSString).deletingLastPathComponent
        let file = path == "-" ? "standard input" : path
        guard !KopsFile(name: file, bytes: bytes).looksLikeKops else {
            throw SlipwayError(
                .invalidSpec, doing: "reading the spec \(file)", cause: "this is a kops file, not a Slipway spec",
                hint: "convert it to a spec: \(slipway: "import kops \(path)")")
        }
        return Layer(input: SpecInput(name: file, bytes: bytes), folder: folder ?? beside)
    }

    private static func checkLinks(on path: String) throws {
        let console = Console.current
        let environment = CommandEnvironment.current.environment
        guard let link = SourceFiles.linkLeavingRepository(on: UserFile.absolute(path), environment: environment) else { return }
        let boundary = SpecBoundary(sources: SourceFiles(folder: link), isStrict: console.invocation.isStrict) { console.say($0) }
        let cause = "the link \(TerminalText.quoted(UserFile.shortened(link))) leads out of its repository"
        try boundary.cross(at: path, cause, hint: "name the file itself with -f")
    }

    /// Decodes a spec and reads the files that it refers to.
    /// - Parameters:
    ///   - file: The spec's name in messages.
    ///   - folder: The base for relative paths.
    /// - Throws: `.unreachable` if the spec's only errors are failed downloads, because the spec itself may be valid.
    static func decode(
        _ bytes: [UInt8], file: String, name: String?, folder: String = FileManager.default.currentDirectoryPath
    ) async throws -> Result<ValidatedSpec, SpecDiagnostics> {
        try await decode([Layer(input: SpecInput(name: file, bytes: bytes), folder: folder)], name: name)
    }

    private static func decode(_ layers: [Layer], name: String?) async throws -> Result<ValidatedSpec, SpecDiagnostics> {
        let assets = try CommandEnvironment.current.variable("SLIPWAY_ASSETS").map(AssetSources.canonical)
        let console = Console.current
        let environment = CommandEnvironment.current.environment
        let manifests = layers.map {
            ManifestFiles(folder: $0.folder, environment: environment, isStrict: console.invocation.isStrict, warn: { console.say($0) })
        }
        let localUser = Operator(CommandEnvironment.current)
        return try await BlockingWork.run {
            var failedDownloads: [SlipwayError] = []
            let result = SpecDecoder.decode(
                layers.map(\.input), expectedName: name, assetsSource: assets,
                files: { path, release, input in
                    do {
                        return try BlockingWork.wait { try await manifests[input].read(path, for: release) }
                    } catch let error as SlipwayError where error.code == .unreachable {
                        failedDownloads.append(error)
                        throw error
                    }
                },
                sources: { path, input in try SourceFiles(folder: layers[input].folder).read(path) },
                charts: { entry, input in try ChartFiles(folder: layers[input].folder, environment: environment).read(entry) },
                values: { path, input in
                    let bytes = try SourceFiles(repositoryOf: layers[input].folder, environment: environment).bytes(path, limit: .spec)
                    return String(decoding: TextFile.body(bytes), as: UTF8.self)
                },
                resolveHost: { name in try BlockingWork.wait { try await localUser.address(of: name) } })
            if case .failure(let found) = result, let first = failedDownloads.first, found.errors.count <= failedDownloads.count {
                throw first
            }
            return result
        }
    }

    /// Resolves the target cluster of a command that takes a name, spec files, or both.
    /// - Throws: `MissingClusterName` if both are missing, and any error from `read`.
    static func target(name: String?, file paths: [String], console: Console) async throws -> (name: String, spec: Cluster?) {
        if !paths.isEmpty {
            let spec = try await read(paths, name: name, console: console)
            return (spec.name, spec)
        }
        guard let name else { throw MissingClusterName() }
        return (name, nil)
    }

    /// Prints the spec's warnings and returns the cluster, or throws the spec's errors.
    static func check(_ result: Result<ValidatedSpec, SpecDiagnostics>, console: Console) throws -> Cluster {
        let spec = try result.get()
        console.filter.add(spec: spec.cluster)
        for warning in spec.warnings { console.say(warning) }
        return spec.cluster
    }
}
