public import ClusterModel
import Templates

/// What a machine's system has to bring, besides what Slipway delivers. The one list of it: by it a cloud installs at the first
/// boot what its image lacks (`MachineRequest.toolsCheck`), and every machine is checked before anything is delivered.
public enum RequiredTools {
    /// A program that a machine lacks, and the Debian package that brings it.
    public struct Missing: Sendable, Equatable {
        public var program: String
        public var package: String

        public init(program: String, package: String) {
            self.program = program
            self.package = package
        }
    }

    /// Exits with 0 when all are there, and otherwise prints one line for each that is missing.
    /// - Parameters:
    ///   - version: decides what comes from the asset source; nil: of a release with which nothing does.
    ///   - sharesAPIAddress: as `CloudProvider.sharesAPIAddress`.
    public static func check(for role: MachineRole, version: KubernetesVersion? = nil, sharesAPIAddress: Bool = true) -> String {
        let programs = all(for: role, version: version, sharesAPIAddress: sharesAPIAddress).map { "\($0.program):\($0.package)" }
        return "set -- \(programs.shellWords)\n" + NodeTemplates.requiredToolsScript
    }

    /// Whether a script is one of `check`.
    public static func isCheck(_ script: String) -> Bool { script.hasSuffix(NodeTemplates.requiredToolsScript) }

    /// What the script printed.
    public static func missing(in output: String) -> [Missing] {
        output.split(separator: "\n").compactMap { line in
            let words = line.split(separator: " ")
            return words.count == 2 ? Missing(program: String(words[0]), package: String(words[1])) : nil
        }
    }

    static func all(for role: MachineRole, version: KubernetesVersion? = nil, sharesAPIAddress: Bool = true) -> [Missing] {
        let bringsCompanions = version.map { !$0.usesSystemPackages } ?? false
        let system: [(String, String)] = [
            ("systemctl", "systemd"), ("tar", "tar"), ("sha256sum", "coreutils"), ("ip", "iproute2"), ("iptables", "iptables"),
            ("iptables-restore", "iptables"), ("conntrack", "conntrack"), ("socat", "socat"), ("mount", "mount"), ("ps", "procps"),
            ("ping", "iputils-ping"), ("modprobe", "kmod"), ("curl", "curl"), ("getent", "libc-bin"),
        ]
        let runtime: [(String, String)] = [
            ("/usr/bin/containerd", "containerd"), ("ctr", "containerd"), ("runc", "runc"),
            ("\(NodePaths.cniPlugins)/bridge", "containernetworking-plugins"),
            ("\(NodePaths.cniPlugins)/host-local", "containernetworking-plugins"),
            ("\(NodePaths.cniPlugins)/loopback", "containernetworking-plugins"),
            ("\(NodePaths.cniPlugins)/portmap", "containernetworking-plugins"),
        ]
        let etcd: [(String, String)] = [("/usr/bin/etcd", "etcd-server"), ("etcdctl", "etcd-client")]
        // The address moves by it, and only to where the API is ready.
        let address: [(String, String)] = [("keepalived", "keepalived")]
        let node = system + (bringsCompanions ? [] : runtime)
        let controlPlane = (bringsCompanions ? [] : etcd) + (sharesAPIAddress ? address : [])
        return (node + (role == .controlPlane ? controlPlane : [])).map { Missing(program: $0.0, package: $0.1) }
    }
}
