public import ClusterModel
import HostFiles
import Templates

/// A file with its bytes, ready to be written.
public struct DeliveredFile: Sendable, Equatable {
    public var path: String
    public var mode: UInt16
    public var owner: String
    public var bytes: Secret

    public init(path: String, mode: UInt16, owner: String, bytes: Secret) {
        self.path = path
        self.mode = mode
        self.owner = owner
        self.bytes = bytes
    }
}

/// Delivers many files to a machine in one round trip, by running `script` with `archive` as its standard input.
///
/// The script prints one line for each file changed since the last finished delivery, including changes by interrupted ones. The caller
/// applies `NodeContent.effects(ofChanged:)` and then runs `ContentManifest.finishScript`.
public enum NodeDelivery {
    public static func script() -> HostScript { HostScript(.deliver, NodeTemplates.installScript) }

    /// Returns the standard input for `script`.
    /// - Parameter whole: All paths of the machine's content, so that obsolete files are removed. Nil when delivering individual files.
    /// - Parameter userFiles: Those of `whole` that come from the spec. Their originals are kept, and restored when they leave `whole`.
    /// - Throws: `.failed` if a path is too long for the archive format.
    public static func archive(
        _ files: [DeliveredFile], folders: [NodeFolder] = [], whole: [String]? = nil, userFiles: [String] = []
    ) throws -> [UInt8] {
        var archive = TarArchive()
        if let whole {
            let paths = whole.map { "\($0)\n" }.joined()
            try archive.append(.file, ".slipway-content", mode: 0o600, content: Array(paths.utf8))
            if !userFiles.isEmpty {
                try archive.append(.file, ".slipway-user-files", mode: 0o600, content: Array(userFiles.map { "\($0)\n" }.joined().utf8))
            }
        }
        let list = folders.sorted { $0.path < $1.path }.map { "\(String($0.mode, radix: 8)) \($0.path)\n" }.joined()
        try archive.append(.file, ".slipway-folders", mode: 0o600, content: Array(list.utf8))
        for file in files.sorted(by: { $0.path < $1.path }) {
            try archive.append(
                .file, String(file.path.drop { $0 == "/" }), mode: file.mode, owner: file.owner, content: file.bytes.reveal())
        }
        return archive.finished
    }

    /// Parses the paths that `script` printed.
    public static func changedFiles(in output: String) -> [String] { output.split(separator: "\n").map(String.init).sorted() }
}

extension NodeContent {
    /// Returns the content's files with their bytes.
    /// - Parameter keeping: Existing certificates that are still valid (`PresentCertificates`). Their files are left out, because their
    ///   keys exist only on the machine.
    public func delivered(
        keeping: [PresentCertificate] = [], secret: (SecretReference) throws -> Secret,
        certificate: (String) throws -> IssuedCertificate
    ) rethrows -> [DeliveredFile] {
        let kept = Set(keeping.flatMap { self.certificate(named: $0.name)?.paths ?? [] })
        return try files.filter { !kept.contains($0.path) }.map { file in
            DeliveredFile(
                path: file.path, mode: file.mode, owner: file.owner,
                bytes: try file.content.bytes(secret: secret, certificate: certificate))
        }
    }

    /// Returns the actions needed after these files changed.
    public func effects(ofChanged paths: [String]) -> ContentEffects {
        var effects = ContentEffects()
        var restarted: Set<NodeService> = []
        var reloaded: Set<NodeService> = []
        for path in paths {
            if path.hasPrefix(NodePaths.units + "/") { effects.reloadsUnits = true }
            switch file(at: path)?.effect ?? .nothing {
            case .nothing: break
            case .reload(let services): reloaded.formUnion(services)
            case .restart(let services): restarted.formUnion(services)
            case .restartControlPlane: restarted.formUnion([.apiserver, .controllerManager, .scheduler])
            case .replace: effects.replaces.append(path)
            }
        }
        if paths.contains(where: { SpotNotice.paths.contains($0) && file(at: $0) != nil }) {
            effects.reloadsUnits = true
            effects.starts = [SpotNotice.unit]
        }
        if !NodeKeeper.paths.isDisjoint(with: paths) {
            effects.reloadsUnits = true
            if file(at: NodePaths.unit(NodeKeeper.unit)) == nil {
                effects.removals = [NodeKeeper.removalScript]
            } else {
                effects.starts.append(NodeKeeper.unit)
            }
        }
        effects.restart = services.filter(restarted.contains)
        effects.reload = services.filter { reloaded.contains($0) && !restarted.contains($0) }
        return effects
    }
}

/// The combined effects of several changed files, with services in start order. A service that isn't running yet isn't restarted
/// (`systemctl try-restart`).
public struct ContentEffects: Sendable, Equatable {
    /// Scripts that remove services that are no longer in the content. They run first, while systemd still knows the units.
    public var removals: [String] = []
    /// Whether `systemctl daemon-reload` must run before the remaining effects.
    public var reloadsUnits = false
    public var reload: [NodeService] = []
    public var restart: [NodeService] = []
    /// Units that no plan step starts. They are restarted whether or not they are running.
    public var starts: [String] = []
    /// Changed files that require replacing the machine. They don't matter on a machine that never ran with the old ones.
    public var replaces: [String] = []

    public init() {}
}
