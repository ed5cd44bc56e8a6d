/// A common feature gate that Kubernetes has removed. A component refuses to start with one.
public enum RemovedGate: Sendable {
    /// The feature is permanent.
    case graduated
    /// The feature was removed too.
    case abandoned

    /// No release from this minor on has any of the gates.
    static let minor = 33

    private static let graduatedNames: Set<Substring> = Set(
        """
        BoundServiceAccountTokenVolume CSIBlockVolume CSIDriverRegistry CSIInlineVolume CSIMigration CSIMigrationAWS CSINodeInfo \
        CronJobControllerV2 CronJobTimeZone CustomResourceSubresources CustomResourceValidation EndpointSlice EndpointSliceProxying \
        EphemeralContainers ExpandCSIVolumes ExpandInUsePersistentVolumes ExpandPersistentVolumes GRPCContainerProbe \
        HPAContainerMetrics IPv6DualStack InTreePluginAWSUnregister KubeletCredentialProviders MinDomainsInPodTopologySpread \
        MixedProtocolLBService PodPriority PodSecurity PodShareProcessNamespace RemoveSelfLink RotateKubeletClientCertificate \
        SeccompDefault ServerSideApply ServiceAccountIssuerDiscovery StartupProbe SupportPodPidsLimit TTLAfterFinished \
        TaintBasedEvictions TaintNodesByCondition TokenRequest TokenRequestProjection ValidatingAdmissionPolicy VolumeSnapshotDataSource
        """.split(separator: " "))

    private static let abandonedNames = ["DynamicKubeletConfig", "ExperimentalCriticalPodAnnotation", "ServiceTopology"]

    /// Returns nil for a gate that isn't known to be removed.
    public init?(_ name: String) {
        if Self.graduatedNames.contains(name[...]) {
            self = .graduated
        } else if Self.abandonedNames.contains(name) {
            self = .abandoned
        } else {
            return nil
        }
    }

    /// What became of the feature.
    public var outcome: String { "the feature is \(self == .graduated ? "always on" : "gone")" }
}
