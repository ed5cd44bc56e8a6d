public import ClusterModel
import Templates

/// The machine's side of `HostAccess.relay`.
public enum SocketRelay {
    /// Returns a script that offers the relayed connection at a Unix socket that only root can open.
    public static func script(at path: String) -> HostScript {
        HostScript(
            .relaySocket,
            """
            socket=\(path.shellWord)
            mkdir -p "${socket%/*}" && exec perl -e \(NodeTemplates.autoscalerRelayScript.shellQuoted) "$socket"
            """)
    }
}
