import ClusterModel

/// Converts the feature gates of a component or of kubelet.
extension Conversion {
    /// Common gates whose features are permanent in every release that the import chooses. A component refuses to start with one.
    private static let graduatedGates: Set<Substring> = Set(
        """
        BoundServiceAccountTokenVolume CSIBlockVolume CSIDriverRegistry CSIInlineVolume CSIMigration CSIMigrationAWS CSINodeInfo \
        CronJobControllerV2 CronJobTimeZone CustomResourceSubresources CustomResourceValidation EndpointSlice EndpointSliceProxying \
        EphemeralContainers ExpandCSIVolumes ExpandInUsePersistentVolumes ExpandPersistentVolumes GRPCContainerProbe \
        HPAContainerMetrics IPv6DualStack InTreePluginAWSUnregister KubeletCredentialProviders MinDomainsInPodTopologySpread \
        MixedProtocolLBService PodPriority PodSecurity PodShareProcessNamespace RemoveSelfLink RotateKubeletClientCertificate \
        SeccompDefault ServerSideApply ServiceAccountIssuerDiscovery StartupProbe SupportPodPidsLimit TTLAfterFinished \
        TaintBasedEvictions TaintNodesByCondition TokenRequest TokenRequestProjection ValidatingAdmissionPolicy VolumeSnapshotDataSource
        """.split(separator: " "))

    /// Common gates that were removed together with their features.
    private static let abandonedGates = ["DynamicKubeletConfig", "ExperimentalCriticalPodAnnotation", "ServiceTopology"]

    /// Returns a gate's value and verdict. If the new cluster can't have the gate, records why and returns nil.
    mutating func convertGate(_ gate: KopsValue, to place: String) -> (isOn: Bool, verdict: Verdict)? {
        guard let isOn = gate.text.flatMap({ Bool($0.lowercased()) }), gate.key.wholeMatch(of: /[A-Z][A-Za-z0-9]*/) != nil else {
            ledger.lose(all: gate, "this is not a feature gate with the value true or false")
            return nil
        }
        let isGraduated = Self.graduatedGates.contains(gate.key[...])
        if isGraduated || Self.abandonedGates.contains(gate.key) {
            let note = "Kubernetes has removed this gate, and the feature is \(isGraduated ? "always on" : "gone")"
            ledger.record(gate, isOn == isGraduated ? .ignored(note) : .lost(note))
            return nil
        }
        let isSameRelease = cluster.spec.kubernetesVersion.map { old["kubernetesVersion"].text?.contains("1.\($0.minor).") == true }
        let caveat = Verdict.changed("\(place): check that the new Kubernetes release still has this gate, or create fails")
        return (isOn, isSameRelease == true ? .carried(place) : caveat)
    }
}
