public import ClusterModel
import Templates

/// Checks a control plane machine's API server from the machine itself, for when it isn't reachable from outside.
public enum APIReadiness {
    /// A script that prints the `/readyz?verbose` response, followed by the HTTP status on its own line.
    public static let script: HostScript = {
        let client = "\(NodePaths.pki)/apiserver-kubelet-client"
        let files = ["--cacert", NodePaths.authority(.kubernetes), "--cert", client + ".crt", "--key", client + ".key"]
        return HostScript(
            .checkAPI,
            "curl --silent --show-error --max-time 10 \(files.shellWords) --write-out '\\n%{http_code}\\n' "
                + "'https://127.0.0.1:\(NodePorts.api)/readyz?verbose'")
    }()

    /// Parses the script's standard output and standard error.
    public static func health(from output: String, errors: String) -> APIHealth {
        let lines = output.split(whereSeparator: \.isNewline)
        guard let status = lines.last.flatMap({ Int($0) }), status > 0 else {
            let lastError = errors.split(whereSeparator: \.isNewline).last.map(String.init)
            return APIHealth(status: .unreachable, details: [lastError ?? "the API server does not answer on the machine itself"])
        }
        guard status != 200 else { return APIHealth(status: .ready) }
        let failing = APIHealth.failures(in: output)
        return APIHealth(status: .notReady, details: failing.isEmpty ? ["the API server answered HTTP \(status)"] : failing)
    }
}
