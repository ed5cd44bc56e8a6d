public import ClusterModel
import Templates

/// The single list of tools that a machine's operating system must provide. Clouds use it to install missing tools at first boot
/// (`MachineRequest.toolsCheck`), and every machine is checked against it before any delivery.
public enum RequiredTools {
    /// A missing program and the Debian package that provides it.
    public struct Missing: Sendable, Equatable {
        public var program: String
        public var package: String

        public init(program: String, package: String) {
            self.program = program
            self.package = package
        }
    }

    /// The public certificate authorities, which a minimal Debian lacks. A machine without them can't pull from public registries.
    public static let authorities = Missing(program: "update-ca-certificates", package: "ca-certificates")

    /// Returns a script that exits with 0 if all tools exist, and otherwise prints one line per missing tool.
    /// - Parameters:
    ///   - version: The Kubernetes version, which determines what Slipway installs itself. Nil requires everything from the system.
    ///   - sharesAPIAddress: The provider's `sharesAPIAddress` trait.
    public static func check(for role: MachineRole, version: KubernetesVersion? = nil, sharesAPIAddress: Bool = true) -> String {
        check(all(for: role, version: version, sharesAPIAddress: sharesAPIAddress))
    }

    /// Returns the same script for the given tools.
    public static func check(_ tools: [Missing]) -> String {
        "set -- \(tools.map { "\($0.program):\($0.package)" }.shellWords)\n" + NodeTemplates.requiredToolsScript
    }

    /// Parses the script's output. Skips anything but plain names, because they become the arguments of apt-get.
    public static func missing(in output: String) -> [Missing] {
        output.split(separator: "\n").compactMap { line in
            let words = line.split(separator: " ").map(String.init)
            guard words.count == 2, words.allSatisfy({ $0.isShortWord && !$0.hasPrefix("-") }) else { return nil }
            return Missing(program: words[0], package: words[1])
        }
    }

    static func all(for role: MachineRole, version: KubernetesVersion? = nil, sharesAPIAddress: Bool = true) -> [Missing] {
        let includesComponents = version.map { !$0.usesSystemPackages } ?? false
        let system: [(String, String)] = [
            ("systemctl", "systemd"), ("tar", "tar"), ("sha256sum", "coreutils"), ("ip", "iproute2"), ("iptables", "iptables"),
            ("iptables-restore", "iptables"), ("socat", "socat"), ("mount", "mount"), ("ps", "procps"),
            ("ping", "iputils-ping"), ("modprobe", "kmod"), ("curl", "curl"), ("getent", "libc-bin"),
            (authorities.program, authorities.package),
        ]
        let runtime: [(String, String)] = [
            // Only older releases of kube-proxy run conntrack, and cloud images lack it.
            ("conntrack", "conntrack"),
            ("/usr/bin/containerd", "containerd"), ("ctr", "containerd"), ("runc", "runc"),
            ("\(NodePaths.cniPlugins)/bridge", "containernetworking-plugins"),
            ("\(NodePaths.cniPlugins)/host-local", "containernetworking-plugins"),
            ("\(NodePaths.cniPlugins)/loopback", "containernetworking-plugins"),
            ("\(NodePaths.cniPlugins)/portmap", "containernetworking-plugins"),
        ]
        let etcd: [(String, String)] = [("/usr/bin/etcd", "etcd-server"), ("etcdctl", "etcd-client")]
        // keepalived moves the API address, and only to a machine whose API server is ready.
        let address: [(String, String)] = [("keepalived", "keepalived")]
        let node = system + (includesComponents ? [] : runtime)
        let controlPlane = (includesComponents ? [] : etcd) + (sharesAPIAddress ? address : [])
        return (node + (role == .controlPlane ? controlPlane : [])).map { Missing(program: $0.0, package: $0.1) }
    }
}
