import Addons
import ClusterModel
import Drivers
import Planning

extension Observer {
    /// The digests of those that are there, which of their objects are not, which others they need, and, where a validation wants to know,
    /// what does not serve.
    func addons(
        _ access: any ClusterAccess, of cluster: ClusterIdentity
    ) async throws -> (digests: [String: String]?, lost: [String: [String]]?, needs: [String: [String]]?, idle: [String: [String]]?) {
        let notes = AddonNote.all(in: try await access.get(path: AddonNote.listPath), cluster: cluster)
        async let lost = AddonNote.lostObjects(of: notes, in: access).mapValues { $0.map(\.title).sorted() }
        let idle = workload == .systemPods ? try await idleObjects(of: notes, access) : [:]
        let needs = AddonOrder.needs(of: notes).filter { !$0.value.isEmpty }.mapValues { $0.sorted() }
        return (notes.isEmpty ? nil : notes.digests, try await lost.nilIfEmpty, needs.nilIfEmpty, idle.nilIfEmpty)
    }

    /// Those of `kube-system` are told of pod by pod.
    private func idleObjects(of notes: [AddonNote], _ access: any ClusterAccess) async throws -> [String: [String]] {
        let objects = notes.filter { !$0.digest.isEmpty }.flatMap { note in
            note.objects.filter { Rollout.exists(for: $0.kind, isCustom: $0.isCustom) || $0.kind == "Job" }
                .filter { $0.namespace != Validation.systemNamespace }.map { (note.name, $0) }
        }
        let found = try await objects.concurrentMap { addon, reference -> (String, String)? in
            guard let object = try await access.get(reference.object) else { return nil }
            if reference.kind == "Job" {
                let failure = object["status"]?["conditions"]?.elements.first { $0["type"] == "Failed" && $0["status"] == "True" }
                return failure.map { (addon, "\(reference.title) has failed: \($0["message"]?.text ?? "no reason given")") }
            }
            let rollout = Rollout(object)
            guard !rollout.isDone else { return nil }
            let pods = try await access.explainedPods(namespace: reference.namespace.isEmpty ? "default" : reference.namespace)
            let why = pods.first { $0.name.hasPrefix("\(reference.name)-") && $0.waiting != nil }?.waiting.map { ": \($0)" } ?? ""
            return (addon, "\(reference.title) has \(rollout.ready) of \(rollout.wanted) pods ready\(why)")
        }
        return Dictionary(grouping: found.compactMap(\.self), by: \.0).mapValues { $0.map(\.1) }
    }
}

extension Dictionary {
    fileprivate var nilIfEmpty: Self? { isEmpty ? nil : self }
}
