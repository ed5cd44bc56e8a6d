public import ClusterModel
public import Foundation

/// The taint and annotations through which cluster-autoscaler and the keeper coordinate a node's removal.
///
/// The autoscaler taints and cordons a node before it requests the removal, and undoes that only if the request itself fails. A keeper that
/// accepts a request and doesn't carry it out has to undo it instead.
public enum AutoscalerMarks {
    /// The autoscaler's taint. Its value is the Unix time at which it was added.
    private static let taint = "ToBeDeletedByClusterAutoscaler"
    /// The annotation that keeps the autoscaler from selecting a node.
    private static let protection = "cluster-autoscaler.kubernetes.io/scale-down-disabled"
    /// Records that Slipway added `protection`, and when the keeper removes it.
    private static let protectionEnd = "slipway.dev/scale-down-disabled-until"

    /// The seconds for which a node is protected after its removal was refused.
    public static let protectionTime: TimeInterval = 3600
    /// The seconds after which a taint without a request is a leftover. By default, the autoscaler drains a node for up to 13 minutes.
    static let longestDrain: TimeInterval = 1200

    static func taintTime(of node: NodeObservation) -> Date? {
        node.taints.first { $0.key == taint }?.value.flatMap { Int($0) }.map { Date(timeIntervalSince1970: TimeInterval($0)) }
    }

    static func protectionEnd(of node: NodeObservation) -> Date? {
        node.annotations[protectionEnd].flatMap { try? Date($0, strategy: .iso8601) }
    }

    /// Returns the patch that keeps the autoscaler from selecting the node, or nil if the user has done so. That must never expire.
    public static func protecting(_ node: NodeObservation, until end: Date) -> JSONValue? {
        guard node.annotations[protection] != "true" || node.annotations[protectionEnd] != nil else { return nil }
        return ["metadata": ["annotations": .object([protection: "true", protectionEnd: .string(end.formatted(.iso8601))])]]
    }

    /// Returns the patch that lets the node take pods again, or nil if there is nothing to change.
    /// - Parameter end: The time until which the autoscaler must not select the node again.
    public static func releasing(_ node: NodeObservation, protectedUntil end: Date?) -> JSONValue? {
        var patch: [String: JSONValue] = [:]
        var metadata = end.flatMap { protecting(node, until: $0) }?["metadata"]?.members ?? [:]
        if node.taints.contains(where: { $0.key == taint }) {
            let others = node.taints.filter { $0.key != taint }.map(\.json)
            patch["spec"] = .object(["taints": .array(others), "unschedulable": false])
        }
        guard !patch.isEmpty || !metadata.isEmpty else { return nil }
        // The taint list is replaced as a whole, so the patch must only apply to the version that was read.
        if let version = node.resourceVersion { metadata["resourceVersion"] = .string(version) }
        patch["metadata"] = .object(metadata)
        return .object(patch)
    }

    /// Returns the patch that removes the keeper's protection, or nil if the node has none.
    public static func unprotecting(_ node: NodeObservation) -> JSONValue? {
        guard node.annotations[protectionEnd] != nil else { return nil }
        return .object(["metadata": .object(["annotations": .object([protection: .null, protectionEnd: .null])])])
    }
}
