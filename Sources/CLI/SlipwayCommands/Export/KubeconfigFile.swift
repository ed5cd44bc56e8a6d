import ClusterModel
import Foundation
import HostFiles
import Operations
import PKI

/// One of the user's kubeconfigs.
struct KubeconfigFile: Sendable {
    let path: String
    /// Whether an export leaves the current context as it is.
    var keepsContext = false
    /// Whether an export keeps a login through a credential plugin. Only an explicit export may replace that with one that expires.
    var keepsPlugin = false

    /// The file that clusters are added to: the first one that kubectl reads.
    static var current: KubeconfigFile { KubeconfigFile(path: UserPaths.current.kubeconfigs[0]) }

    /// Adds or updates the cluster with fresh credentials, and makes it the current context.
    /// - Parameter plugin: A credential plugin to use instead of a certificate that expires.
    func export(
        _ cluster: String, ttl: Duration, for user: AdminAccess.User = .administrator, plugin: KubeconfigEntry.Login? = nil,
        context: OperationContext, console: Console
    ) async throws {
        var entry = try await AdminAccess(context).kubeconfig(cluster, ttl: ttl, for: user)
        if let plugin { entry.login = plugin }
        let name = try await add(entry)
        let hasOldPlugin =
            try keepsPlugin && Kubeconfig.hasPlugin(for: entry.identity, in: String(decoding: UserFile.read(path), as: UTF8.self))
        let person = if case .person(let person) = user { "as \(person), " } else { "" }
        let end =
            if hasOldPlugin { "with the login that it had" } else if user == .issuer { "for its OIDC users" } else if plugin != nil {
                "for anyone with the state store and its key"
            } else {
                "valid for \(Seconds(Int(ttl / .seconds(1))))"
            }
        console.say("kubectl context \(name) in \(path), \(person)\(end)")
        // Root may export to a user's file on purpose.
        if let file = FileSystem().status(path, followsLinks: true), file.kind == .file,
            ![0, geteuid(), SudoUser.current?.uid].contains(file.owner)
        {
            console.say("warning: \(path) belongs to user \(file.owner), who can now use this context")
        }
    }

    /// Exports a cluster that was just created, restored or rotated, and keeps a login through a plugin. Errors make clear that the
    /// cluster itself is fine.
    func exportCreated(_ cluster: String, ttl: Duration, context: OperationContext, console: Console) async throws {
        do {
            try await KubeconfigFile(path: path, keepsContext: keepsContext, keepsPlugin: true)
                .export(cluster, ttl: ttl, context: context, console: console)
        } catch let error as SlipwayError {
            throw SlipwayError(
                error.code, at: Address(.kubeconfig, cluster), doing: "adding the cluster to your kubeconfig",
                cause: "cluster \(cluster) was created and is healthy, but its kubeconfig could not be written: \(error.cause)",
                hint: "set $KUBECONFIG to a file that can be written, then: \(slipway: "export kubeconfig \(cluster)")")
        }
    }

    /// Removes a deleted cluster from every kubeconfig that has it, and prints their paths.
    static func forget(_ cluster: ClusterIdentity, console: Console) async throws {
        let places = UserPaths.current
        var paths = places.kubeconfigs
        // The cluster may have been added to the default file before $KUBECONFIG was set.
        if !paths.contains(places.standardKubeconfig) { paths.append(places.standardKubeconfig) }
        var failure: SlipwayError?
        for path in paths {
            do {
                guard try await KubeconfigFile(path: path).remove(cluster) else { continue }
                console.say("removed cluster \(cluster.name) from \(path)")
                if places.kubeconfigs == [path] { KubeconfigFile(path: path).reportMissingContext(console: console) }
            } catch let error as SlipwayError {
                let context = (try? KubeconfigFile(path: path).context(of: cluster)) ?? cluster.name
                failure = SlipwayError(
                    error.code, at: Address(.kubeconfig, cluster.name), doing: "removing the cluster from your kubeconfig",
                    cause: "cluster \(cluster.name) is deleted, but \(path) still names it: \(error.cause)",
                    hint: "remove its context manually: \(command: "kubectl --kubeconfig \(path) config delete-context \(context)")")
            }
        }
        if let failure { throw failure }
    }

    /// Choosing a context for the user could send their next command to a production cluster.
    private func reportMissingContext(console: Console) {
        let text = String(decoding: (try? UserFile.read(path)) ?? [], as: UTF8.self)
        guard let contexts = try? Kubeconfig.contextsToChooseFrom(in: text), let first = contexts.first else { return }
        let choice = contexts.count == 1 ? first : "CONTEXT"
        console.say("kubectl has no current context now; to choose one: \(command: "kubectl config use-context \(choice)")")
    }

    /// Adds the entry and returns the name of its context.
    func add(_ entry: KubeconfigEntry) async throws -> String {
        try await BlockingWork.run {
            var name: String?
            try edit {
                let text = try Kubeconfig.adding(entry, to: $0, keepsContext: keepsContext, keepsPlugin: keepsPlugin)
                name = try Kubeconfig.contextName(of: entry.identity, in: text)
                return text
            }
            return name ?? entry.identity.name
        }
    }

    /// Removes the cluster, and deletes the file if that leaves it empty. Returns true if the cluster was present.
    func remove(_ cluster: ClusterIdentity) async throws -> Bool {
        try await BlockingWork.run {
            // Don't lock or touch a file that is missing or doesn't contain the cluster.
            guard try context(of: cluster) != nil else { return false }
            try edit { text in
                guard let text else { return nil }
                let rest = try Kubeconfig.removing(cluster: cluster, from: text)
                return try !isLink && Kubeconfig.isEmpty(rest) ? nil : rest
            }
            return true
        }
    }

    /// Whether the path is a symbolic link. A link's target is kept even when it is empty.
    private var isLink: Bool { (try? FileManager.default.destinationOfSymbolicLink(atPath: path)) != nil }

    /// Returns the name of the cluster's context, or nil if the file doesn't contain the cluster. A file without the cluster's uid isn't
    /// parsed, so an unrelated broken file causes no error.
    private func context(of cluster: ClusterIdentity) throws -> String? {
        guard let bytes = try? UserFile.read(path), let text = String(validating: bytes, as: UTF8.self), text.contains(cluster.uid)
        else { return nil }
        return try Kubeconfig.contextName(of: cluster, in: text)
    }

    private func edit(_ change: (String?) throws -> String?) throws {
        try ExclusiveEdit.run(path, doing: "editing the kubeconfig \(path)", change)
    }
}
