import Bootstrap
import ClusterModel

/// A folder that a node writes to, and what it needs of its file system. Rented servers often have a separate one for each.
struct NodeFolder {
    typealias Finding = HostReport.Finding

    var path: String
    var freeMiB: Int
    /// How bad `noexec` is, and why. Nil if nothing is run from the folder.
    var noexec: (severity: Finding.Severity, effect: String)?

    static func all(on role: MachineRole, network: NetworkSpec) -> [NodeFolder] {
        var folders = [
            NodeFolder(path: "/opt/slipway", freeMiB: 1024, noexec: (.error, "Kubernetes can't run from it")),
            NodeFolder(path: "/var/lib/containerd", freeMiB: 10 << 10, noexec: (.warning, "containers may be unable to start")),
            NodeFolder(path: "/var/lib/kubelet", freeMiB: 512, noexec: (.warning, "pods can't run programs from an emptyDir")),
            NodeFolder(path: "/var/lib/slipway", freeMiB: 512), NodeFolder(path: "/var/log", freeMiB: 128),
            NodeFolder(path: NodePaths.kubernetes, freeMiB: 16), NodeFolder(path: "/run/slipway", freeMiB: 16),
            NodeFolder(path: "/usr/local/bin", freeMiB: 1),
            NodeFolder(path: "/usr/local/sbin", freeMiB: 1, noexec: (.warning, "slipway-clean-host runs only through sh")),
        ]
        if role == .controlPlane { folders.append(NodeFolder(path: NodePaths.etcdData, freeMiB: 1024)) }
        if !network.connectsPods {
            folders.append(NodeFolder(path: "/opt/cni/bin", freeMiB: 256, noexec: (.error, "the pod network's plugins can't run from it")))
        }
        return folders
    }

    /// - Parameter row: the words of the inspection's line for this folder.
    func findings(_ row: [String]) -> [Finding] {
        guard row.count == 3, let free = Int(row[1]) else {
            return [Finding(.warning, "size", "the file system of \(path) couldn't be checked", remedy: "look at it: df \(path)")]
        }
        let options = row[2].split(separator: ",")
        guard !options.contains("ro") else {
            return [Finding(.error, "system", "\(path) is on a read-only file system", remedy: "mount it with rw, also in /etc/fstab")]
        }
        var all: [Finding] = []
        if free < freeMiB {
            all.append(Finding(.error, "size", "it has \(free) MiB free in \(path)", remedy: "give it \(freeMiB) or more"))
        }
        if let noexec, options.contains("noexec") {
            all.append(
                Finding(
                    noexec.severity, "system", "\(path) is mounted with noexec, so \(noexec.effect)",
                    remedy: "mount it with exec, also in /etc/fstab"))
        }
        return all
    }
}
