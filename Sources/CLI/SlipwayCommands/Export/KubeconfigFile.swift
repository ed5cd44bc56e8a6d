import ClusterModel
import Foundation
import HostFiles
import Operations
import PKI

/// One of the user's kubeconfigs.
struct KubeconfigFile: Sendable {
    let path: String

    /// The one that clusters are added to: the first that kubectl reads.
    static var current: KubeconfigFile { KubeconfigFile(path: Places.current.kubeconfigs[0]) }

    /// Adds the cluster with a fresh login, or brings it up to date, and makes it the current context.
    /// - Parameter plugin: what kubectl runs whenever it needs a login, instead of one that ends.
    func export(
        _ cluster: String, ttl: Duration, for user: AdminAccess.User = .administrator, plugin: KubeconfigEntry.Login? = nil,
        context: OperationContext, console: Console
    ) async throws {
        var entry = try await AdminAccess(context).kubeconfig(cluster, ttl: ttl, for: user)
        if let plugin { entry.login = plugin }
        let name = try await add(entry)
        let end =
            if user == .issuer { "for whom its issuer knows" } else if plugin != nil { "for whoever has the state store and its key" } else
            {
                "valid for \(Seconds(Int(ttl / .seconds(1))))"
            }
        console.say("kubectl context \(name) in \(path), \(end)")
    }

    /// The same for a cluster that was just made. What goes wrong here is not the cluster's.
    func exportCreated(_ cluster: String, ttl: Duration, context: OperationContext, console: Console) async throws {
        do {
            try await export(cluster, ttl: ttl, context: context, console: console)
        } catch let error as SlipwayError {
            throw SlipwayError(
                error.code, at: Address(.kubeconfig, cluster), doing: "adding the cluster to your kubeconfig",
                cause: "cluster \(cluster) was created and is healthy, but its kubeconfig could not be written: \(error.cause)",
                hint: "set $KUBECONFIG to a file that can be written, then: slipway export kubeconfig \(cluster)")
        }
    }

    /// Removes a cluster that is gone from every kubeconfig that has it, and says from which.
    static func forget(_ cluster: ClusterIdentity, console: Console) async throws {
        let places = Places.current
        var paths = places.kubeconfigs
        // It may have been added there before the variable was set.
        if !paths.contains(places.standardKubeconfig) { paths.append(places.standardKubeconfig) }
        var failure: SlipwayError?
        for path in paths {
            do {
                guard try await KubeconfigFile(path: path).remove(cluster) else { continue }
                console.say("removed cluster \(cluster.name) from \(path)")
            } catch let error as SlipwayError {
                failure = SlipwayError(
                    error.code, at: Address(.kubeconfig, cluster.name), doing: "removing the cluster from your kubeconfig",
                    cause: "cluster \(cluster.name) is deleted, but \(path) still names it: \(error.cause)",
                    hint: "take its context out yourself: kubectl --kubeconfig \(path.shellWord) config delete-context "
                        + ((try? KubeconfigFile(path: path).context(of: cluster)) ?? cluster.name).shellWord)
            }
        }
        if let failure { throw failure }
    }

    /// The name of the cluster's context.
    func add(_ entry: KubeconfigEntry) async throws -> String {
        try await BlockingWork.run {
            var name: String?
            try edit {
                let text = try Kubeconfig.adding(entry, to: $0)
                name = try Kubeconfig.contextName(of: entry.identity, in: text)
                return text
            }
            return name ?? entry.identity.name
        }
    }

    /// Removes the cluster, and a file that then holds nothing. True when the cluster was there.
    func remove(_ cluster: ClusterIdentity) async throws -> Bool {
        try await BlockingWork.run {
            // A file without the cluster is none of our business, and one that is not there needs no lock either.
            guard try context(of: cluster) != nil else { return false }
            try edit { text in
                guard let text else { return nil }
                let rest = try Kubeconfig.removing(cluster: cluster, from: text)
                return try !isLink && Kubeconfig.isEmpty(rest) ? nil : rest
            }
            return true
        }
    }

    /// Where the user's own link leads to, a file stays.
    private var isLink: Bool { (try? FileManager.default.destinationOfSymbolicLink(atPath: path)) != nil }

    /// A file that does not even hold the uid is not looked into: whatever is wrong with it is somebody else's.
    /// - Returns: the name of the cluster's context; nil for a file without the cluster.
    private func context(of cluster: ClusterIdentity) throws -> String? {
        guard let bytes = try? UserFile.read(path), let text = String(validating: bytes, as: UTF8.self), text.contains(cluster.uid)
        else { return nil }
        return try Kubeconfig.contextName(of: cluster, in: text)
    }

    private func edit(_ change: (String?) throws -> String?) throws {
        try ExclusiveEdit.run(path, doing: "editing the kubeconfig \(path)", change)
    }
}
