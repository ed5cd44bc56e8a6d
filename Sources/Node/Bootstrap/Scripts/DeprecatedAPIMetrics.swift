public import ClusterModel

/// Queries a control plane node's API server for the deprecated APIs in use. Behind a bastion, only the machine itself can reach it.
public enum DeprecatedAPIMetrics {
    public static let name = "apiserver_requested_deprecated_apis"

    /// A script that reads a client certificate and key from standard input, because none of the machine's own may read metrics.
    public static let script = HostScript(
        .readDeprecatedAPIs,
        """
        set -e
        client=$(mktemp /run/slipway-client.XXXXXX)
        trap 'rm -f "$client"' EXIT
        cat >"$client"
        metrics=$(curl --fail --silent --show-error --max-time 20 --cacert \(NodePaths.authority(.kubernetes)) --cert "$client" \
        https://127.0.0.1:\(NodePorts.api)/metrics)
        printf '%s\\n' "$metrics" | sed -n '/^\(name)/p'
        """)
}
