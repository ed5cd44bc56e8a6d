/// The pod that a controller would create, which may differ from those that it runs.
public struct PodTemplate: Sendable {
    public var owner: Application
    /// A pod with the template's requests and placement.
    public var pod: PodObservation
    /// Nil unless the owner is a StatefulSet.
    public var revision: StatefulSetRevision?

    public init(owner: Application, pod: PodObservation, revision: StatefulSetRevision? = nil) {
        self.owner = owner
        self.pod = pod
        self.revision = revision
    }
}

/// The revision with which a StatefulSet creates a member again.
public struct StatefulSetRevision: Sendable, Equatable {
    private let name: String
    /// Members below this ordinal keep their revision.
    public let partition: Int

    /// Returns nil if the object isn't a StatefulSet that its controller has seen.
    public init?(of object: JSONValue?) {
        guard let name = object?["status"]?["updateRevision"]?.text else { return nil }
        self.name = name
        partition = object?["spec"]?["updateStrategy"]?["rollingUpdate"]?["partition"]?.number ?? 0
    }

    /// Returns whether the pod's replacement would be another version of it.
    public func changes(_ pod: PodObservation) -> Bool {
        guard let current = pod.labels["controller-revision-hash"] else { return false }
        return current != name && pod.ordinal >= partition
    }
}

extension PodObservation {
    /// The number of a StatefulSet's member.
    public var ordinal: Int { name.split(separator: "-").last.flatMap { Int($0) } ?? 0 }
}
