public import ClusterModel
import Templates

/// The scripts with which `validate --deep` sends traffic to and from a test pod.
public enum PodProbe {
    public static let port = 8080
    private static let clientHeading = "# pod client\n"

    /// Returns a script for the pod's machine that answers the pod's connections with `reply` and runs `script` in its network namespace.
    public static func listen(in pod: IPv4Address, reply: String, then script: String) -> HostScript {
        HostScript(.listenInPod, "# pod listener\n" + enter(pod, reply: reply, script: script))
    }

    /// Returns a script for the pod's machine that runs `script` in the pod's network namespace.
    public static func run(_ script: HostScript, in pod: IPv4Address) -> HostScript {
        HostScript(script.name, clientHeading + enter(pod, reply: "", script: script.text))
    }

    private static func enter(_ pod: IPv4Address, reply: String, script: String) -> String {
        "POD=\(pod)\nPORT=\(port)\nREPLY=\(reply.shellQuoted)\nSCRIPT=\(script.shellQuoted)\n" + NodeTemplates.podProbeScript
    }

    /// Returns a script that exits with 0 if the address responds with `reply`. It retries while kube-proxy picks up a new endpoint.
    /// - Parameter source: the address of the client machine's pod bridge, if it has one.
    public static func connect(to address: IPv4Address, from source: IPv4Address?, expecting reply: String) -> HostScript {
        let target = "TCP4:\(address):\(port)\(source.map { ",bind=\($0)" } ?? ""),connect-timeout=1"
        return HostScript(
            .connectToPod(address),
            clientHeading + """
                deadline=$(($(date +%s) + 10))
                until [ "$(socat -u -T 2 \(target) - 2>/dev/null)" = \(reply.shellQuoted) ]; do
                    [ "$(date +%s)" -lt $deadline ] || exit 1
                    sleep 0.2
                done
                """)
    }
}
