public import ClusterModel

extension Simulator {
    /// A controller in the namespace `default`, and how its pods behave.
    public struct Workload: Codable, Sendable, Equatable {
        public enum Kind: String, Codable, Sendable {
            case deployment = "Deployment"
            case replicaSet = "ReplicaSet"
            case statefulSet = "StatefulSet"
            case daemonSet = "DaemonSet"
        }

        public enum Spreading: String, Codable, Sendable {
            /// The scheduler prefers the pool, and then the node, with the fewest of the workload's pods.
            case preferred
            /// A required anti-affinity.
            case onePerNode
        }

        public var name: String
        public var kind: Kind
        /// The wanted number of pods when the workload is deployed. A DaemonSet ignores it.
        public var replicas: Int
        public var placement = PodPlacement()
        public var spreading: Spreading?
        /// The seconds that a scheduled pod takes to become ready. This applies even without latencies, to catch code that doesn't wait for
        /// pods.
        public var startSeconds = 3
        /// The seconds from a pod's eviction to its deletion. The grace period is at least as long.
        public var stopSeconds = 2
        /// If false, new pods are scheduled but stay pending, as they do when a ConfigMap is missing.
        public var canStart = true
        /// The number of pods that run but never become ready. The same is true of their replacements.
        public var neverReady = 0
        /// The volume claims that all of its pods use.
        public var claims: [String]?
        /// The controller's annotations.
        public var annotations: [String: String] = [:]

        public init(_ name: String, kind: Kind = .deployment, replicas: Int = 2) {
            self.name = name
            self.kind = kind
            self.replicas = replicas
        }

        public var application: Application { Application(namespace: "default", kind: kind.rawValue, name: name) }

        /// A pod without a name, a UID or a node.
        var template: PodObservation {
            var pod = PodObservation(
                namespace: "default", name: "", uid: "", node: nil, phase: "Pending", isReady: false, podIP: nil, labels: ["app": name],
                controller: .init(kind: kind.rawValue, name: name), gracePeriod: Seconds(max(30, stopSeconds)))
            if kind == .deployment {
                let hash = "5d8c7b9d4"
                pod.labels["pod-template-hash"] = hash
                pod.controller = .init(kind: "ReplicaSet", name: "\(name)-\(hash)")
            }
            pod.claims = claims
            pod.traits = .init(placement: placement)
            return pod
        }
    }
}
