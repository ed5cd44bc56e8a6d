import Addons
import ClusterModel
import Foundation

extension ClusterDriver {
    /// Deletes what an add-on no longer has. Whatever waits for a controller to tidy up after it goes first, and the rest, the controller
    /// probably among it, once that is done. Workloads and their pods go before the configuration and accounts that the pods mount:
    /// a kubelet that restarts can't release a pod whose ConfigMap or Secret is gone, and the pod would stay forever.
    /// - Parameter named: what the plan says that goes.
    func remove(
        _ references: [AddonNote.Reference], named: [DeletedObject]?, ownership: AddonOwnership, context: StepContext
    ) async throws {
        let titles = Set((named ?? []).map(\.title))
        // Whoever uses another goes before it.
        let leftovers = try await ownership.leftovers(of: references.reversed()).filter { leftover in
            leftover.fate != .staysUnlessNamed || titles.contains(leftover.reference.title) || leftover.isGoing
        }
        // A plan names nothing where the API did not answer when it was made. The note keeps the object, so the next plan names it.
        let withData = Set((named ?? []).filter { $0.holdsData == true }.map(\.title))
        let unnamed = leftovers.filter { $0.fate == .goesWithData && !$0.isGoing }.map(\.reference.title).filter { !withData.contains($0) }
        guard unnamed.isEmpty else {
            throw SlipwayError(
                .refused, doing: "deleting what the spec no longer has",
                cause: "data would go with \(unnamed.joined(separator: ", ")), and the plan did not say so",
                hint: "see what is deleted, then say --yes: slipway update cluster \(ownership.state.name)")
        }
        let cluster = ownership.cluster
        for leftover in leftovers where leftover.fate == .isReleased { try await cluster.apply(leftover.reference.object) }
        let going = leftovers.filter { $0.fate != .isReleased }
        let heldUp = going.filter { $0.reference.isCustom || $0.hasFinalizers }
        for leftover in heldUp { try await cluster.delete(leftover.object) }
        for leftover in heldUp {
            try await waitUntilGone(leftover.reference.object, state: ownership.state, cluster: cluster.access, context: context)
        }
        let rest = going.filter { leftover in !heldUp.contains { $0.reference == leftover.reference } }
        // A webhook whose pods are gone would refuse the deletions that follow.
        let first = rest.filter { $0.reference.isWorkload || $0.reference.kind.hasSuffix("WebhookConfiguration") }
        for leftover in first { try await cluster.delete(leftover.object) }
        // By reference, because an interrupted run may have deleted the workload already.
        for workload in references where workload.isWorkload {
            guard try await cluster.get(workload.object) == nil || first.contains(where: { $0.reference == workload }) else { continue }
            try await waitUntilPodsAreGone(of: workload, state: ownership.state, cluster: cluster.access, context: context)
        }
        for leftover in rest where !first.contains(where: { $0.reference == leftover.reference }) {
            try await cluster.delete(leftover.object)
        }
    }

    private func waitUntilPodsAreGone(
        of workload: AddonNote.Reference, state: ClusterState, cluster: any ClusterAccess, context: StepContext
    ) async throws {
        let lines = ProgressOnChange(context.progress)
        let start = context.run.now()
        let grace = try await PatientAccess(access: cluster, run: context.run).pods(of: workload).map(\.gracePeriod.value).max()
        guard let grace else { return }
        let timeout = Self.goingPatience + .seconds(grace)
        let areGone = try await context.run.poll(every: .milliseconds(500), for: timeout, acts: true, ridingOut: { lines.say($0.cause) }) {
            () async throws -> Bool? in
            let pods = try await cluster.pods(of: workload)
            guard let pod = pods.first else { return true }
            lines.say("waiting for \(pod.title) to end")
            let waited = context.run.now().timeIntervalSince(start)
            try await forceDelete(pods.filter { $0.isStuck(terminatingFor: waited) }, cluster: cluster, context: context)
            return nil
        }
        guard areGone == nil, let pod = try await cluster.pods(of: workload).first else { return }
        throw SlipwayError(
            .failed, doing: "waiting for the pods of \(workload.title) to end", cause: "\(pod.title) was still there after \(timeout)",
            hint: "see what keeps it, then run the same command again: "
                + "\(state.kubectl) describe pod --namespace \(pod.namespace) \(pod.name)")
    }
}

extension AddonOwnership.Leftover {
    /// An earlier run has deleted it, and its controller still has to tidy up.
    fileprivate var isGoing: Bool { object["metadata"]?["deletionTimestamp"] != nil }
    fileprivate var hasFinalizers: Bool { object["metadata"]?["finalizers"]?.elements.isEmpty == false }
}
