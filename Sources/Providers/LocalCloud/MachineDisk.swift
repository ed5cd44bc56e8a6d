import ClusterModel
import Crypto
import Glibc
import HostFiles

/// A machine's folder, which holds everything on its disk that isn't in the image.
///
///     root/upper, root/work        the overlay of the image
///     wanted                       preinstalled files, a layer of that overlay (`PreinstalledFiles`)
///     containerd, etcd, kubelet    bind-mounted under the machine's /var/lib, because overlays can't be nested
///     netns                        the launch script's own mount point for the machine's network namespace
///     console.log, machine.json
enum MachineDisk {
    static let bound = ["containerd", "etcd", "kubelet"]

    /// Writes the folder's complete contents.
    static func lay(
        _ machine: MachineFile, for request: MachineRequest, image: LocalImage, wanted: PreinstalledFiles, addresses: AddressPlan,
        at folder: String
    ) async throws {
        try disk.createFolder(folder)
        // This becomes the mode of the machine's root folder.
        try disk.createFolder("\(folder)/root/upper")
        try disk.setMode("\(folder)/root/upper", 0o755)
        try disk.createFolder("\(folder)/root/work")
        for name in bound {
            let own = "\(folder)/\(name)"
            let model = disk.status("\(image.root)/var/lib/\(name)")
            try disk.createFolder(own, mode: model?.mode ?? 0o711)
            try disk.setOwner(own, model?.owner ?? 0, group: model?.group ?? 0)
        }
        try disk.create("\(folder)/netns", [])
        try await wanted.lay(at: "\(folder)/wanted")

        let root = "\(folder)/root/upper"
        for (path, mode) in [("/etc", 0o755), ("/etc/ssh", 0o755), ("/root", 0o700), ("/root/.ssh", 0o700)] as [(String, UInt16)] {
            try disk.createFolder(root + path, mode: mode)
        }
        try disk.create("\(root)/etc/ssh/ssh_host_ed25519_key", request.hostKey.reveal())
        let files: [(String, String, UInt16)] = [
            ("/root/.ssh/authorized_keys", request.authorizedKeys.map { $0 + "\n" }.joined(), 0o600),
            ("/etc/hostname", "\(machine.name)\n", 0o644),
            ("/etc/hosts", "127.0.0.1 localhost\n\(machine.address) \(machine.name)\n", 0o644),
            ("/etc/resolv.conf", "nameserver \(Uplink.resolver)\n", 0o644),
            ("/etc/machine-id", "\(machineID(machine.providerID, token: machine.token))\n", 0o444),
        ]
        for (path, content, mode) in files {
            try disk.create(root + path, Array(content.utf8), mode: mode)
        }
        try disk.create("\(folder)/machine.json", try Records.encode(machine))
        for path in ["/root/.ssh", "/root", "/etc/ssh", "/etc", ""] { try disk.syncFolder(root + path) }
        for path in MachineDisk.bound + ["root"] { try disk.syncFolder("\(folder)/\(path)") }
        try disk.syncFolder(folder)
    }

    /// Returns 32 hexadecimal digits that are unique to this machine.
    private static func machineID(_ providerID: String, token: String) -> String {
        let digest = SHA256.hash(data: Array("\(providerID) \(token)".utf8))
        return digest.prefix(16).hexadecimal
    }
}
