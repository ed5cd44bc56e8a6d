/// An application that a plan takes down, takes pods from for good, or gets stuck on.
public struct Outage: Codable, Sendable, Equatable {
    public enum Cause: String, Codable, Sendable, CaseIterable {
        /// The application has one pod, and is down until its replacement is ready.
        case singleReplica = "single-replica"
        /// No other node can take the pods, so they are down until their node or its replacement is in service.
        case noOtherNode = "no-other-node"
        /// No node can take the pods, even after the plan.
        case nowhereToGo = "nowhere-to-go"
        /// The pods don't tolerate a taint that their node gets.
        case taint
        /// The pods select a label that their node loses.
        case label
        /// A restarted kubelet would reject the pods, usually because its new settings leave no room for them.
        case limit
        /// The nodes that could take the pods have no room for them, or their other pods keep them out.
        case noRoom = "no-room"
        /// Pods with a higher priority move onto the application's nodes, and displace its pods.
        case preempted
        /// The application can't spare a pod that has to move, so the drain would wait until it gives up.
        case blocked
    }

    public var application: Application
    public var cause: Cause
    /// The names of the affected pods and of their nodes, sorted.
    public var pods: [String]
    public var nodes: [String]
    /// What happens to the application, as a clause that follows its name.
    public var explanation: String
    /// True if the command refuses to start, because the plan lacks the user's consent.
    public var needsConsent: Bool
    /// A change that avoids the outage, if the forecast has found one.
    public var remedy: Advice?
    /// True if the reason may be gone by the time of the drain, which then starts a new pod first after all.
    @Transient public var mayPass: Bool?

    public init(application: Application, cause: Cause, pods: [String], nodes: [String], explanation: String, needsConsent: Bool) {
        self.application = application
        self.cause = cause
        self.pods = pods
        self.nodes = nodes
        self.explanation = explanation
        self.needsConsent = needsConsent
    }
}

extension Plan {
    /// A loss that the user has allowed. The raw value is the flag.
    public enum Consent: String, Codable, Sendable, CaseIterable {
        case forceDrain = "--force-drain"
        case skipPodWait = "--skip-pod-wait"
        case deleteEmptyDirData = "--delete-emptydir-data"
        case deleteUnmanagedPods = "--delete-unmanaged-pods"
        case moveVolumes = "--move-volumes"
        case deleteVolumes = "--delete-volumes"
        case deleteCustomObjects = "--delete-custom-objects"
        case deleteManifestData = "--delete-manifest-data"
        case overwriteManifestData = "--overwrite-manifest-data"

        /// Completes the sentence "The plan may ...".
        public var explanation: String {
            switch self {
            case .forceDrain: "delete pods against their disruption budgets, and an application's last pod, when a drain times out"
            case .skipPodWait: "take applications down without waiting for their pods"
            case .deleteEmptyDirData: "delete the data in emptyDir volumes"
            case .deleteUnmanagedPods: "delete pods that no controller re-creates"
            case .moveVolumes: "stop pods to move their volumes to other machines"
            case .deleteVolumes: "delete persistent volumes with their machines"
            case .deleteCustomObjects: "delete custom resources that were removed from the manifests"
            case .deleteManifestData: "delete the CRDs, volume claims and custom resources that were removed from charts"
            case .overwriteManifestData: "replace generated passwords in Secrets, and remove fields from CRDs"
            }
        }
    }

    public func allows(_ consent: Consent) -> Bool { consents?.contains(consent) == true }
}
