public import Addons
public import ClusterModel
import Foundation

extension Addon {
    /// Returns whether the add-on needs the cloud's token, and its Secret in the cluster is missing or has another one.
    public func lacks(_ token: Secret?, in cluster: any ClusterAccess) async throws -> Bool {
        guard let token, let tokenSecret else { return false }
        let live = try await cluster.get(tokenSecret.object)
        return !CloudTokenSecret.holds(token, live)
    }
}

extension AddonDriver {
    /// Returns an add-on's objects with the cloud's token filled in. The Secret is applied before the pods and keeps its revision, so the
    /// run after an interruption still replaces them.
    func addingCloudToken(to objects: [JSONValue], of addon: Addon, cluster: RetryingAccess) async throws -> [JSONValue] {
        guard let cloudToken, let secret = addon.tokenSecret else { return objects }
        let live = try await cluster.get(secret.object)
        let revision = CloudTokenSecret.revision(of: cloudToken, in: live) ?? cluster.run.randomHex(16)
        return objects.map { secret.filling($0, with: cloudToken, revision: revision) }
    }
}

extension Cloud {
    /// Throws the cloud's error if the token is read-only. Such a token must not replace one that works, and only a write reveals it.
    /// The tag holds the time, because a cloud may skip a write that changes nothing.
    func checkThatTokenCanWrite(_ state: ClusterState, now: Date) async throws {
        let seconds = Int(now.timeIntervalSince1970)
        try await tagNetwork(state.identity, tags: ["slipway.dev/controllers-changed": "\(seconds)"])
    }
}
