/// The field of `KubeProxyConfiguration` that a flag of kube-proxy stands for. Kube-proxy silently ignores these flags when it has a
/// configuration file, so Slipway writes them into that file.
public struct ProxyFlag: Sendable {
    public enum Kind: String, Sendable {
        case text = "text"
        case duration = "a duration such as 30s"
        case number = "a whole number"
        case flag = "true or false"
        case list = "a list with commas"
        case gates = "NAME=true or NAME=false, with commas"
    }

    public var path: [String]
    public var kind: Kind

    /// The flags that kube-proxy still reads from its command line.
    public static let commandLine: Set<String> = [
        "v", "vmodule", "logging-format", "log-flush-frequency", "log-json-info-buffer-size", "log-json-split-stream",
        "log-text-info-buffer-size", "log-text-split-stream",
    ]

    public static let all: [String: ProxyFlag] = [
        "bind-address-hard-fail": ("bindAddressHardFail", Kind.flag),
        "config-sync-period": ("configSyncPeriod", .duration),
        "conntrack-max-per-core": ("conntrack.maxPerCore", .number),
        "conntrack-min": ("conntrack.min", .number),
        "conntrack-tcp-be-liberal": ("conntrack.tcpBeLiberal", .flag),
        "conntrack-tcp-timeout-close-wait": ("conntrack.tcpCloseWaitTimeout", .duration),
        "conntrack-tcp-timeout-established": ("conntrack.tcpEstablishedTimeout", .duration),
        "conntrack-udp-timeout": ("conntrack.udpTimeout", .duration),
        "conntrack-udp-timeout-stream": ("conntrack.udpStreamTimeout", .duration),
        "detect-local-mode": ("detectLocalMode", .text),
        "feature-gates": ("featureGates", .gates),
        "iptables-localhost-nodeports": ("iptables.localhostNodePorts", .flag),
        "iptables-masquerade-bit": ("iptables.masqueradeBit", .number),
        "iptables-min-sync-period": ("iptables.minSyncPeriod", .duration),
        "iptables-sync-period": ("iptables.syncPeriod", .duration),
        "kube-api-burst": ("clientConnection.burst", .number),
        "kube-api-content-type": ("clientConnection.contentType", .text),
        "kube-api-qps": ("clientConnection.qps", .number),
        "masquerade-all": ("iptables.masqueradeAll", .flag),
        "metrics-bind-address": ("metricsBindAddress", .text),
        "nodeport-addresses": ("nodePortAddresses", .list),
        "oom-score-adj": ("oomScoreAdj", .number),
        "pod-bridge-interface": ("detectLocal.bridgeInterface", .text),
        "pod-interface-name-prefix": ("detectLocal.interfaceNamePrefix", .text),
        "profiling": ("enableProfiling", .flag),
        "show-hidden-metrics-for-version": ("showHiddenMetricsForVersion", .text),
    ].mapValues { ProxyFlag(path: $0.split(separator: ".").map(String.init), kind: $1) }

    /// Returns the part of the configuration that has the flag's value, or nil if the value is of the wrong kind.
    public func configuration(_ text: String) -> JSONValue? {
        value(text).map { value in path.reversed().reduce(value) { .object([$1: $0]) } }
    }

    private func value(_ text: String) -> JSONValue? {
        switch kind {
        case .text: return .string(text)
        case .duration: return text.wholeMatch(of: /0|([0-9]+(\.[0-9]+)?(ns|us|ms|s|m|h))+/).map { _ in .string(text) }
        case .number: return Int32(text).map { .int(Int($0)) }
        case .flag: return Bool(text).map(JSONValue.bool)
        case .list: return .array(text.split(separator: ",").map { .string(String($0)) })
        case .gates:
            var gates: [String: JSONValue] = [:]
            for pair in text.split(separator: ",").map({ $0.split(separator: "=") }) {
                guard pair.count == 2, let isOn = Bool(String(pair[1])) else { return nil }
                gates[String(pair[0])] = .bool(isOn)
            }
            return .object(gates)
        }
    }
}
