import ClusterModel
import SpecFormat
import StateStore

/// Explains a name that no cluster in the store has.
struct MissingCluster {
    private static let specSuffixes = [".yaml", ".yml", ".json"]

    let name: String
    let context: OperationContext

    /// - Parameter hasSpec: whether the name comes from a spec file.
    func error(hasSpec: Bool) async throws -> SlipwayError {
        let known = try await context.store.clusters()
        if let part = await errorForPart(ofOneOf: known) { return part }
        let cause = "\(context.store.location) has no such cluster"
        if !hasSpec, name.contains("/") || Self.specSuffixes.contains(where: name.hasSuffix) {
            return error(cause, "write the cluster's name, not its file: \(slipway: "get clusters") lists the names")
        }
        var hints: [Advice] = [
            known.isEmpty ? "the store has none at all (is --state right?)" : "the store has: \(known.joined(separator: ", "))"
        ]
        let correction = await correction(among: known)
        if let correction { hints.append(correction) }
        if hasSpec { hints.append("to create it: \(slipway: "create cluster -f FILE"), or add --create to plan or update") }
        // A store that was lost as a whole leaves no trace, so an empty one may be that.
        let mayBeLost = correction == nil && (known.isEmpty || hasSpec)
        if await wasInStore() || mayBeLost {
            hints.append("if its state was lost: \(slipway: "update cluster \(name) --recover")")
        }
        return error(cause, hints.joined(separator: "; "))
    }

    /// Returns the question that names a cluster with a similar name, in this store or another.
    func correction(among known: [String]) async -> Advice? {
        let elsewhere = await context.otherStores?.clusters(besides: context.store) ?? []
        let others = (known + elsewhere.map(\.name)).filter { $0 != name }
        guard let meant = Suggestion.nearest(to: name, among: others) else { return nil }
        guard !known.contains(meant), let store = elsewhere.first(where: { $0.name == meant })?.store else {
            return "did you mean \(meant)?"
        }
        return "did you mean \(meant), with \(command: "--state \(store)")?"
    }

    private func wasInStore() async -> Bool {
        let entries = context.otherStores?.index.entries() ?? []
        if entries.contains(where: { $0.cluster.name == name && $0.store == context.store.location }) { return true }
        return await context.namesakes(of: name, besides: nil).isLostHere
    }

    /// Returns the error for the name of a pool or a machine. kops and kubectl name those where Slipway names the cluster.
    private func errorForPart(ofOneOf clusters: [String]) async -> SlipwayError? {
        for cluster in clusters {
            guard let state = try? await context.store.readState(cluster) else { continue }
            if state.desired.spec.pools.contains(where: { $0.name == name }) {
                return error("\(name) is not a cluster, but a pool of cluster \(cluster)", "\(slipway: "get pools \(cluster)")")
            }
            guard state.machines[name] != nil else { continue }
            let command: ShellCommand = context.verb == "logs" ? "logs \(cluster) --machine \(name)" : "get machines \(cluster)"
            return error("\(name) is not a cluster, but a machine of cluster \(cluster)", "\(slipway: command)")
        }
        return nil
    }

    private func error(_ cause: String, _ hint: Advice) -> SlipwayError {
        SlipwayError(.notFound, at: Address(.cluster, name), doing: "reading the state", cause: cause, hint: hint)
    }
}
