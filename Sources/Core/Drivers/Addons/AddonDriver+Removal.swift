import Addons
import ClusterModel
import Foundation

extension AddonDriver {
    /// Deletes objects that are no longer part of an add-on. Objects that need cleanup by a controller are deleted first, because the
    /// controller is probably among the rest. Workloads and their pods are deleted before the configuration and accounts they mount: a
    /// restarted kubelet can't release a pod whose ConfigMap or Secret is gone, so the pod would stay forever.
    /// - Parameter named: The deletions that the plan lists.
    func remove(
        _ references: [AddonRecord.Reference], named: [DeletedObject]?, ownership: AddonOwnership, context: StepContext
    ) async throws {
        let titles = Set((named ?? []).map(\.title))
        let earlier = try await ownership.keptObjects()
        // Delete dependents before their dependencies.
        let all = try await ownership.leftovers(of: (earlier.filter { !references.contains($0) } + references).reversed())
        let leftovers = all.filter { leftover in
            ![.keptUnlessListed, .dataKeptUnlessListed].contains(leftover.fate) || titles.contains(leftover.reference.title)
                || leftover.isTerminating
        }
        // The plan lists no deletions if the API was unreachable during planning. The add-on's record keeps the object, so the next plan
        // lists it.
        let withData = Set((named ?? []).filter { $0.holdsData == true }.map(\.title))
        let unnamed = leftovers.filter { $0.fate == .deletedWithData && !$0.isTerminating }.map(\.reference.title).filter {
            !withData.contains($0)
        }
        guard unnamed.isEmpty else {
            throw SlipwayError(
                .refused, doing: "deleting objects that were removed from the spec",
                cause: "deleting \(unnamed.joined(separator: ", ")) would destroy data, which the plan did not show",
                hint: "review the deletions, then pass --yes: \(slipway: "update cluster \(ownership.state.name)")")
        }
        let cluster = ownership.cluster
        for leftover in leftovers where leftover.fate == .isReleased { try await cluster.apply(leftover.reference.object) }
        let going = leftovers.filter { $0.fate != .isReleased }
        let needingCleanup = going.filter(\.needsCleanup)
        for leftover in needingCleanup { try await cluster.delete(leftover.object) }
        for leftover in needingCleanup {
            try await ObjectWriter(cluster.access, state: ownership.state, context: context).waitUntilDeleted(leftover.reference.object)
        }
        let rest = going.filter { leftover in !needingCleanup.contains { $0.reference == leftover.reference } }
        // A webhook whose pods are gone would refuse the deletions that follow.
        let first = rest.filter { $0.reference.isWorkload || $0.reference.kind.hasSuffix("WebhookConfiguration") }
        for leftover in first { try await cluster.delete(leftover.object) }
        // By reference, because an interrupted run may have deleted the workload already.
        for workload in references where workload.isWorkload {
            guard try await cluster.get(workload.object) == nil || first.contains(where: { $0.reference == workload }) else { continue }
            try await waitUntilPodsAreDeleted(of: workload, state: ownership.state, cluster: cluster.access, context: context)
        }
        for leftover in rest where !first.contains(where: { $0.reference == leftover.reference }) {
            try await cluster.delete(leftover.object)
        }
        // A later plan can then delete what was kept. The add-on's own record lists the objects until this is written.
        let kept = all.reversed().map(\.reference).filter { reference in !leftovers.contains { $0.reference == reference } }
        guard kept != earlier else { return }
        let record = AddonRecord(name: ownership.name, kept: kept).object(cluster: ownership.state.identity)
        if kept.isEmpty { try await cluster.delete(record) } else { try await cluster.apply(record) }
    }

    private func waitUntilPodsAreDeleted(
        of workload: AddonRecord.Reference, state: ClusterState, cluster: any ClusterAccess, context: StepContext
    ) async throws {
        let start = context.run.now()
        let grace = try await RetryingAccess(access: cluster, run: context.run).pods(of: workload).map(\.gracePeriod.value).max()
        guard let grace else { return }
        let timeout = ObjectWriter.deletionTimeout + .seconds(grace)
        let areGone = try await context.poll(every: .milliseconds(500), for: timeout, acts: true) { lines -> Bool? in
            let pods = try await cluster.pods(of: workload)
            guard let pod = pods.first else { return true }
            lines.report("waiting for \(pod.title) to terminate")
            let waited = context.run.now().timeIntervalSince(start)
            try await cluster.forceDelete(pods.filter { $0.isStuck(terminatingFor: waited) }, context: context)
            return nil
        }
        guard areGone == nil, let pod = try await cluster.pods(of: workload).first else { return }
        throw SlipwayError(
            .failed, doing: "waiting for the pods of \(workload.title) to terminate", cause: "\(pod.title) still existed after \(timeout)",
            hint: "find out what is blocking it, then run the same command again: "
                + "\(command: "\(state.kubectl) describe pod --namespace \(pod.namespace) \(pod.name)")")
    }
}

extension AddonOwnership.Leftover {
    /// Whether an earlier run deleted the object and its controller is still cleaning up.
    fileprivate var isTerminating: Bool { object["metadata"]?["deletionTimestamp"] != nil }

    fileprivate var needsCleanup: Bool {
        if fate == .dataKeptUnlessListed {
            // Deleting a definition deletes its objects. A volume's finalizer waits for the pods that use it, so those go first.
            if reference.kind == "CustomResourceDefinition" { return true }
            if reference.holdsData { return false }
        }
        return reference.isCustom || object["metadata"]?["finalizers"]?.elements.isEmpty == false
    }
}
