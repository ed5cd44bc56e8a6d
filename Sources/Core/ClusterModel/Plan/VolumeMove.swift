/// Volumes that a drain copies from its machine's disk to another one. They move together, because the same pods use them.
public struct VolumeMove: Codable, Sendable, Equatable {
    public struct Volume: Codable, Sendable, Equatable {
        /// The name of the PersistentVolume.
        public var name: String
        /// The `NAMESPACE/NAME` of its claim.
        public var claim: String
        /// Its folder, which is the same on both machines.
        public var path: String
        /// The disk space that it used at planning time.
        public var bytes = 0

        public init(name: String, claim: String, path: String) {
            self.name = name
            self.claim = claim
            self.path = path
        }
    }

    public var from: String
    public var to: String
    public var volumes: [Volume]
    /// The `NAMESPACE/NAME` of the pods that are stopped for the last pass.
    public var pods: [String]

    public init(from: String, to: String, volumes: [Volume], pods: [String]) {
        self.from = from
        self.to = to
        self.volumes = volumes
        self.pods = pods
    }

    public var claims: Set<String> { Set(volumes.map(\.claim)) }
}

extension PodObservation {
    /// The pod's claims as `NAMESPACE/NAME`.
    public var claimTitles: Set<String> { Set((claims ?? []).map { "\(namespace)/\($0)" }) }

    /// Returns whether the pod has one of the claims, and may still write to it.
    public func uses(anyOf claims: Set<String>) -> Bool { !isFinished && !claimTitles.isDisjoint(with: claims) }
}
