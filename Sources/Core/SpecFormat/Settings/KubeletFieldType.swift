public import ClusterModel

/// The type of a field of `KubeletConfiguration`. Kubelet doesn't start with a value of another type.
enum KubeletFieldType: String {
    case flag = "true or false, without quotes"
    case number = "a whole number, without quotes"
    case duration = "a duration such as 30s"
    case text = "text, in quotes if it looks like a number"
    case texts = "a mapping of text, such as {cpu: 100m} or {cpu: '1'}"
    case signals = "a mapping from eviction signals to text, such as {memory.available: 100Mi}"
    case gates = "a mapping of true or false"

    private static let fields: [KubeletFieldType: String] = [
        .flag: """
        cpuCFSQuota enableContentionProfiling enableControllerAttachDetach enableDebugFlagsHandler enableProfilingHandler \
        enableSystemLogHandler enableSystemLogQuery failCgroupV1 failSwapOn kernelMemcgNotification localStorageCapacityIsolation \
        makeIPTablesUtilChains mergeDefaultEvictionSettings protectKernelDefaults seccompDefault serializeImagePulls singleProcessOOMKill
        """,
        .number: """
        containerLogMaxFiles containerLogMaxWorkers eventBurst eventRecordQPS evictionMaxPodGracePeriod imageGCHighThresholdPercent \
        imageGCLowThresholdPercent iptablesDropBit iptablesMasqueradeBit kubeAPIBurst kubeAPIQPS logging.verbosity maxOpenFiles \
        maxParallelImagePulls nodeLeaseDurationSeconds nodeStatusMaxImages oomScoreAdj podPidsLimit podsPerCore registryBurst \
        registryPullQPS tracing.samplingRatePerMillion userNamespaces.idsPerPod
        """,
        .duration: """
        authentication.webhook.cacheTTL authorization.webhook.cacheAuthorizedTTL authorization.webhook.cacheUnauthorizedTTL \
        containerLogMonitorInterval cpuCFSQuotaPeriod cpuManagerReconcilePeriod crashLoopBackOff.maxContainerRestartPeriod \
        evictionPressureTransitionPeriod fileCheckFrequency httpCheckFrequency imageMaximumGCAge imageMinimumGCAge \
        nodeStatusReportFrequency nodeStatusUpdateFrequency runtimeRequestTimeout shutdownGracePeriod shutdownGracePeriodCriticalPods \
        streamingConnectionIdleTimeout syncFrequency volumeStatsAggPeriod
        """,
        .text: "containerLogMaxSize cpuManagerPolicy memoryManagerPolicy reservedSystemCPUs staticPodPath topologyManagerPolicy",
        .texts: "cpuManagerPolicyOptions kubeReserved qosReserved systemReserved topologyManagerPolicyOptions",
        .signals: "evictionHard evictionMinimumReclaim evictionSoft evictionSoftGracePeriod",
        .gates: "featureGates",
    ]

    /// Returns nil for a field whose type Slipway doesn't know.
    init?(field: String) {
        guard let type = Self.fields.first(where: { $0.value.split(separator: " ").contains(field[...]) })?.key else { return nil }
        self = type
    }

    func accepts(_ value: JSONValue) -> Bool {
        switch (self, value) {
        case (.flag, .bool), (.number, .int), (.text, .string): true
        case (.duration, .string(let text)): text.wholeMatch(of: /0|(-?[0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))+/) != nil
        case (.texts, .object(let members)): members.values.allSatisfy { $0.text != nil }
        case (.signals, .object(let members)): members.allSatisfy { Self.isSignal($0.key) && $0.value.text != nil }
        case (.gates, .object(let members)): members.values.allSatisfy { $0.flag != nil }
        default: false
        }
    }

    private static func isSignal(_ name: String) -> Bool {
        name.wholeMatch(of: /(memory|allocatableMemory|pid)\.available|(nodefs|imagefs|containerfs)\.(available|inodesFree)/) != nil
    }
}

extension JSONValue {
    /// Returns whether Slipway knows the type of this field of `KubeletConfiguration`, and the value has it. No such field is a credential.
    public func hasKnownType(asKubeletField field: String) -> Bool { KubeletFieldType(field: field)?.accepts(self) == true }
}
