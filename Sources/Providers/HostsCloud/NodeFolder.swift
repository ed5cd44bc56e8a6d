import Bootstrap
import ClusterModel

/// A folder that a node writes to, and what it needs of its file system. Rented servers often have several.
struct NodeFolder {
    typealias Finding = HostReport.Finding

    private static let images = "/var/lib/containerd"
    /// The file systems that can't hold the writable layer of a container.
    private static let unfitForImages: Set<String> = ["overlay", "nfs", "nfs4", "cifs", "ecryptfs", "vfat"]

    var path: String
    var freeMiB = 1
    /// How bad `noexec` is, and why. Nil if nothing is run from the folder.
    var noexec: (severity: Finding.Severity, effect: String)?

    /// Returns the folders in the order of the room that they need, most first.
    static func all(on role: MachineRole, network: NetworkSpec) -> [NodeFolder] {
        var folders = [
            NodeFolder(path: images, freeMiB: 10 << 10, noexec: (.warning, "containers may be unable to start")),
            NodeFolder(path: "/var/lib/kubelet", freeMiB: 512, noexec: (.warning, "pods can't run programs from an emptyDir")),
            NodeFolder(path: "/var/lib/slipway", freeMiB: 512), NodeFolder(path: "/var/log/pods", freeMiB: 128),
            NodeFolder(path: "/run/slipway", freeMiB: 16),
            NodeFolder(path: "/usr/local/sbin", noexec: (.warning, "slipway-clean-host runs only through sh")),
        ]
        folders += ["/opt/slipway", NodePaths.binaries, NodePaths.scripts].map {
            NodeFolder(path: $0, freeMiB: 1024, noexec: (.error, "Kubernetes can't run from it"))
        }
        // runc writes to /tmp for each kubectl exec and each exec probe.
        folders += [
            NodePaths.kubernetes, NodePaths.slipway, NodePaths.units, "/etc/cni", "/etc/containerd", "/etc/sysctl.d", "/tmp",
            "/usr/local/bin",
            "/var/lib/cni", "/var/lib/slipway-host", "/var/log",
        ].map { NodeFolder(path: $0) }
        if role == .controlPlane { folders.append(NodeFolder(path: NodePaths.etcdData, freeMiB: 1024)) }
        if !network.connectsPods {
            folders.append(NodeFolder(path: "/opt/cni/bin", freeMiB: 256, noexec: (.error, "the pod network's plugins can't run from it")))
        }
        return folders.sorted { ($1.freeMiB, $0.path) < ($0.freeMiB, $1.path) }
    }

    /// Returns the problems, each once for its mount point.
    /// - Parameter rows: the words of the inspection's lines for folders.
    static func findings(of folders: [NodeFolder], rows: [[String]]) -> [Finding] {
        var all: [Finding] = []
        var unchecked: [String] = []
        var tooSmall: Set<String> = []
        for folder in folders {
            guard let row = rows.first(where: { $0.first == folder.path }), row.count == 5, let bytes = Int(row[1]) else {
                unchecked.append(folder.path)
                continue
            }
            let free = bytes >> 20
            let mount = TerminalText.clean(row[4])
            if free < folder.freeMiB, tooSmall.insert(mount).inserted {
                all.append(
                    Finding(
                        .error, "size", "it has \(free) MiB free in \(folder.path)", remedy: "give \(mount) \(folder.freeMiB) MiB or more"))
            }
            if let finding = folder.finding(type: row[2], options: row[3].split(separator: ","), mount: mount), !all.contains(finding) {
                all.append(finding)
            }
        }
        guard !unchecked.isEmpty else { return all }
        let names = TerminalText.listed(unchecked, atMost: 3)
        return all + [Finding(.warning, "size", "the file system of \(names) couldn't be checked", remedy: "install findmnt (util-linux)")]
    }

    private func finding(type: String, options: [Substring], mount: String) -> Finding? {
        if options.contains("ro") {
            return Finding(.error, "system", "\(mount) is mounted read-only", remedy: "mount it with rw, also in /etc/fstab")
        }
        if path == Self.images, Self.unfitForImages.contains(type) {
            return Finding(
                .error, "system", "\(path) is on \(type), where containers can't start", remedy: "mount ext4 or XFS at that folder")
        }
        guard let noexec, options.contains("noexec") else { return nil }
        return Finding(
            noexec.severity, "system", "\(mount) is mounted with noexec, so \(noexec.effect)",
            remedy: "mount it with exec, also in /etc/fstab")
    }
}
