import Addons
import ClusterModel

extension ClusterDriver {
    /// Deletes what an add-on no longer has. Whatever waits for a controller to tidy up after it goes first, and the rest, the controller
    /// probably among it, once that is done.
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
        for leftover in going where !heldUp.contains(where: { $0.reference == leftover.reference }) {
            try await cluster.delete(leftover.object)
        }
    }
}

extension AddonOwnership.Leftover {
    /// An earlier run has deleted it, and its controller still has to tidy up.
    fileprivate var isGoing: Bool { object["metadata"]?["deletionTimestamp"] != nil }
    fileprivate var hasFinalizers: Bool { object["metadata"]?["finalizers"]?.elements.isEmpty == false }
}
