public import ClusterModel

/// Reads some of an API server's metrics on its own machine. Behind a bastion, only the machine itself can reach it.
public enum APIServerMetrics {
    public struct Sample: Sendable, Equatable {
        public var labels: [String: String]
        public var value: Double
    }

    /// Returns a script that reads a client certificate and key from standard input, because none of the machine's own may read metrics.
    public static func script(for names: [String]) -> HostScript {
        HostScript(
            .readAPIMetrics,
            """
            set -e
            folder=$(mktemp -d /run/slipway-client.XXXXXX)
            trap 'rm -rf "$folder"' EXIT
            cat >"$folder/client"
            curl --fail --silent --show-error --noproxy '*' --max-time 20 --cacert \(NodePaths.authority(.kubernetes)) \
            --cert "$folder/client" https://127.0.0.1:\(NodePorts.api)/metrics 2>"$folder/error" | grep -E '^(\(names.joined(separator: "|")))[{]' || :
            [ ! -s "$folder/error" ] || { cat "$folder/error" >&2 && exit 1; }
            """)
    }

    /// Returns the samples of one metric that aren't zero.
    public static func samples(of name: String, in metrics: String) -> [Sample] {
        metrics.split(separator: "\n").filter { $0.hasPrefix("\(name){") }.compactMap { line in
            guard let value = line.split(separator: " ").last.flatMap({ Double($0) }), value != 0 else { return nil }
            let labels = line.matches(of: /([a-z_]+)="([^"]*)"/).map { (String($0.1), String($0.2)) }
            return Sample(labels: Dictionary(labels) { $1 }, value: value)
        }
    }
}
