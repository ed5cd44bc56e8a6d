import Addons
import ClusterModel
import Drivers
import Planning

extension Observer {
    typealias IdleObject = ClusterObservation.IdleObject
    typealias KeptObject = ClusterObservation.KeptObject

    /// Returns an observation with only the add-ons' fields: their digests, missing and kept objects and dependencies, and the machines
    /// that lack their images. For a validation, it also has their objects that aren't running.
    func addons(_ access: any ClusterAccess, of state: ClusterState, api: APIHealth) async throws -> ClusterObservation {
        let list = try await access.get(path: AddonRecord.listPath)
        let addonRecords = AddonRecord.all(in: list, cluster: state.identity)
        return try await withChildTasks { tasks in
            let lost = tasks.start {
                try await AddonRecord.lostObjects(of: addonRecords, in: access).mapValues { $0.map(\.title).sorted() }
            }
            var seen = ClusterObservation(api: api, addons: addonRecords.digests.nilIfEmpty)
            if workload == .health {
                seen.idleObjects = try await idleObjects(of: addonRecords, spec: state.desired.spec, access).nilIfEmpty
            }
            if workload == .dnsPlacement {
                seen.keptObjects = try await Self.keptObjects(of: AddonRecord.all(in: list, cluster: state.identity, kept: true), access)
            }
            seen.addonNeeds = AddonOrder.needs(of: addonRecords).filter { !$0.value.isEmpty }.mapValues { $0.sorted() }.nilIfEmpty
            let incomplete = addonRecords.filter { !$0.machinesWithoutImages.isEmpty }
            seen.machinesWithoutImages = Dictionary(incomplete.map { ($0.name, $0.machinesWithoutImages) }) { $1 }.nilIfEmpty
            seen.lostObjects = try await lost.value.nilIfEmpty
            return seen
        }
    }

    /// Plans warn about custom resources, so only those are looked up. A CRD takes long to read.
    private static func keptObjects(of records: [AddonRecord], _ access: any ClusterAccess) async throws -> [String: [KeptObject]]? {
        var kept: [String: [KeptObject]] = [:]
        for record in records {
            let objects = try await record.objects.concurrentMap { reference -> KeptObject? in
                guard reference.isCustom else { return KeptObject(title: reference.title, isCustom: false) }
                let metadata = try? await access.get(reference.object)?["metadata"]
                guard metadata?["labels"]?[Addon.label]?.text == record.name, metadata?["annotations"]?["meta.helm.sh/release-name"] == nil
                else { return nil }
                return KeptObject(title: reference.title, isCustom: metadata?["annotations"]?[Addon.keepAnnotation] == nil)
            }.compactMap(\.self)
            if !objects.isEmpty { kept[record.name] = objects }
        }
        return kept.nilIfEmpty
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
