public import Bootstrap
public import ClusterModel

public import struct Foundation.Date

/// The results of testing whether a cluster works. An `Observation` only says what exists and runs.
public struct Probes: Sendable {
    public struct Machine: Sendable {
        public var result: MachineProbe.Result
        /// The number of seconds that the machine's clock is ahead of the local one. The range covers the round trip.
        public var clockOffset: ClosedRange<Double>?

        public init(_ result: MachineProbe.Result, sent: Date, received: Date) {
            self.result = result
            guard let time = result.time.map(Double.init) else { return }
            // The machine rounds its time down to a second.
            clockOffset = (time - max(sent, received).timeIntervalSince1970)...(time + 1 - sent.timeIntervalSince1970)
        }
    }

    /// A resource whose objects the API fails to list.
    public struct UnreadableResource: Sendable {
        /// `PLURAL` or `PLURAL.GROUP`.
        public var name: String
        public var error: String
        /// Whether the list needs the conversion webhook of the resource's CRD.
        public var needsConversion: Bool

        public init(_ name: String, error: String, needsConversion: Bool) {
            self.name = name
            self.error = error
            self.needsConversion = needsConversion
        }
    }

    /// The tests that go through the Kubernetes API.
    public struct API: Sendable {
        /// How long ago each leader lease was renewed, by this machine's clock. A component without a lease is absent.
        public var leaseAges: [NodeService: Double] = [:]
        /// The events with `PodStarts.reasons`. They are read only while a pod is slow to start.
        public var startEvents: [JSONValue] = []
        /// Why the API refused to create a pod in a dry run.
        public var podRefusal: String?
        public var webhooks: [AdmissionWebhook] = []
        /// The webhooks that fail closed, and whose Service has no ready endpoint. It has one for each Service.
        public var deadWebhooks: [AdmissionWebhook] = []
        /// The API's error for each other webhook that it couldn't call in a dry run, by the webhook's name.
        public var webhookFailures: [String: String] = [:]
        /// The webhooks that the API has only ever failed to call, and that no dry run reaches.
        public var untestedWebhooks: [AdmissionWebhook] = []
        public var unreadableResources: [UnreadableResource] = []
        /// The UIDs of the pods that wait for nothing but the default scheduler. They are read only while a pod `isStalled`.
        public var queuedPods: Set<String> = []
        /// The APIService objects of aggregated APIs.
        public var apiServices: [JSONValue] = []
        /// The nodes whose kubelet the API server reaches.
        public var reachedKubelets: Set<String> = []
        /// Why the API server can't reach a kubelet, by node.
        public var kubeletFailures: [String: String] = [:]
        /// A permission that the scheduler, the controller manager or kube-proxy needs, but lacks.
        public var missingPermissions: [NodeService: String] = [:]
        public var missingBindings = MissingBindings()
        /// The webhooks that a dry run was sent to, if it timed out without naming one.
        public var slowWebhooks: [AdmissionWebhook] = []
        public var endingNamespaces: [EndingNamespace] = []
        public var budgets: [DisruptionBudget] = []
        /// The claims that unscheduled pods wait for, as `NAMESPACE/NAME`.
        public var pendingClaims: [String] = []
        /// The volumes that unscheduled pods wait for, and that no node can mount.
        public var strandedVolumes: [BoundVolume] = []
        /// The pods that lack the IAM role of their service account, as `NAMESPACE/NAME`.
        public var podsWithoutRole: [String] = []

        public init() {}
    }

    public var machines: [String: Machine] = [:]
    /// The results of the API tests, or nil if the API isn't ready.
    public var api: API?
    public var services = ServiceProbes()
    /// Why the API doesn't answer at the address in users' kubeconfigs.
    public var apiURLFailure: String?
    /// Why a test couldn't run, by the address of its machine or cluster.
    public var failures: [Address: String] = [:]

    public init() {}

    /// Returns the control plane's median clock offset, so that one wrong clock can't become the reference.
    func referenceOffset(in state: ClusterState) -> ClosedRange<Double>? {
        let offsets = state.machines.controlPlane.compactMap { machines[$0.name]?.clockOffset }.sorted { $0.lowerBound < $1.lowerBound }
        return offsets.isEmpty ? nil : offsets[offsets.count / 2]
    }
}
