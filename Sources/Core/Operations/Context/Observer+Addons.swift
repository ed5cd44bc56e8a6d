import Addons
import ClusterModel
import Drivers
import Planning

extension Observer {
    typealias IdleObject = ClusterObservation.IdleObject

    /// Returns the installed add-ons' digests, missing objects and dependencies, and the machines that lack their images. For a
    /// validation, also returns their objects that aren't running.
    func addons(
        _ access: any ClusterAccess, of state: ClusterState
    ) async throws -> (
        digests: [String: String]?, lost: [String: [String]]?, needs: [String: [String]]?, idle: [String: [IdleObject]]?,
        withoutImages: [String: [String]]?
    ) {
        let addonRecords = AddonRecord.all(in: try await access.get(path: AddonRecord.listPath), cluster: state.identity)
        return try await withChildTasks { tasks in
            let lost = tasks.start {
                try await AddonRecord.lostObjects(of: addonRecords, in: access).mapValues { $0.map(\.title).sorted() }
            }
            let idle = workload == .health ? try await idleObjects(of: addonRecords, spec: state.desired.spec, access) : [:]
            let needs = AddonOrder.needs(of: addonRecords).filter { !$0.value.isEmpty }.mapValues { $0.sorted() }
            var withoutImages: [String: [String]] = [:]
            for record in addonRecords where !record.machinesWithoutImages.isEmpty {
                withoutImages[record.name] = record.machinesWithoutImages
            }
            return (
                addonRecords.isEmpty ? nil : addonRecords.digests, try await lost.value.nilIfEmpty, needs.nilIfEmpty, idle.nilIfEmpty,
                withoutImages.nilIfEmpty
            )
        }
    }

    /// Returns the installed add-ons that lack this command's cloud token, or nil if there are none.
    func outdatedTokens(_ access: any ClusterAccess, of state: ClusterState, installed: [String: String]?) async throws -> [String]? {
        guard let cloudToken, let installed else { return nil }
        let addons = Addon.all(on: state.desired.spec.cloud.provider).filter { installed[$0.name] != nil }
        let found = try await addons.concurrentMap { addon -> String? in try await addon.lacks(cloudToken, in: access) ? addon.name : nil }
        let names = found.compactMap(\.self)
        return names.isEmpty ? nil : names
    }

    private func idleObjects(of addonRecords: [AddonRecord], spec: ClusterSpec, _ access: any ClusterAccess) async throws -> [String:
        [IdleObject]]
    {
        let manifests = Set((spec.manifests ?? []).map(\.name))
        let objects = addonRecords.filter { !$0.digest.isEmpty }.flatMap { record in
            record.objects.filter { Rollout.exists(for: $0.kind, isCustom: $0.isCustom) || $0.kind == "Job" }.map { (record.name, $0) }
        }
        let found = try await objects.concurrentMap { addon, reference in
            try await Self.idleObject(reference, isBuiltIn: !manifests.contains(addon), access).map { (addon, $0) }
        }
        return Dictionary(grouping: found.compactMap(\.self), by: \.0).mapValues { $0.map(\.1) }
    }

    /// - Parameter isBuiltIn: false for a user's manifest, which may specify zero replicas.
    private static func idleObject(_ reference: AddonRecord.Reference, isBuiltIn: Bool, _ access: any ClusterAccess) async throws
        -> IdleObject?
    {
        guard let object = try await access.get(reference.object) else { return nil }
        let namespace = reference.namespace.isEmpty ? "default" : reference.namespace
        let target = [reference.kind.lowercased(), "--namespace", namespace, reference.name].shellWords
        func message(of type: JSONValue) -> String? {
            let condition = object["status"]?["conditions"]?.elements.first { $0["type"] == type && $0["status"] == "True" }
            return condition.map { $0["message"]?.text ?? "no reason given" }
        }
        if reference.kind == "Job" {
            return message(of: "Failed").map { IdleObject(cause: "\(reference.title) has failed: \($0)", command: "describe \(target)") }
        }
        if isBuiltIn, object["spec"]?["replicas"] == 0 {
            return IdleObject(cause: "\(reference.title) is scaled to 0", command: "scale \(target) --replicas 1")
        }
        let rollout = Rollout(object)
        guard !rollout.isDone else { return nil }
        let pods = try await access.explainedPods(namespace: namespace).filter { $0.name.hasPrefix("\(reference.name)-") && !$0.isEnding }
        // The condition `system-pods` reports the pods that exist there. A DaemonSet's count lags behind the removal of a node.
        let expected = reference.kind == "DaemonSet" ? min(1, rollout.wanted) : rollout.wanted
        if namespace == Validation.systemNamespace, pods.count >= expected { return nil }
        let reason = message(of: "ReplicaFailure") ?? pods.lazy.compactMap { $0.waiting ?? $0.details?.unschedulable }.first
        return IdleObject(
            cause: "\(reference.title) has \(rollout.ready) of \(rollout.wanted) pods ready\(reason.map { ": \($0)" } ?? "")",
            command: "describe \(target)")
    }
}

extension Dictionary {
    var nilIfEmpty: Self? { isEmpty ? nil : self }
}
