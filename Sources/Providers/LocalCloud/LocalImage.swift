import ClusterModel
import Crypto
import Glibc
import HostFiles
import Subprocess
import SystemPackage
import Templates

/// The root filesystem that every local machine's disk is laid over: Debian 12 with what a Kubernetes node needs. It is
/// made once, from the archive that this host's apt is set up for, and kept in the cache.
public struct LocalImage: Sendable, Equatable {
    /// First digits of the SHA-256 of the recipe: another recipe makes another image.
    public let digest: String
    /// Folder of the root filesystem.
    public let root: String

    static let release = "bookworm"
    static let packages = [
        "systemd", "systemd-sysv", "dbus", "openssh-server", "iproute2", "iptables", "nftables", "ipset", "ebtables", "conntrack",
        "ethtool", "socat", "curl", "iputils-ping", "iputils-arping", "keepalived", "containerd", "runc",
        "containernetworking-plugins", "etcd-server", "etcd-client", "ca-certificates", "procps", "psmisc", "kmod", "util-linux",
        "mount", "less",
    ]
    /// Laid over what the packages bring, by path in the image.
    static var files: [(path: String, content: String)] {
        [
            ("/etc/ssh/sshd_config.d/slipway.conf", LocalTemplates.sshdConfiguration),
            ("/etc/systemd/journald.conf.d/slipway.conf", LocalTemplates.journaldConfiguration),
            ("/etc/systemd/system.conf.d/slipway.conf", LocalTemplates.systemConfiguration),
            ("/etc/systemd/system/slipway-local-setup.service", LocalTemplates.setupUnit),
            ("/usr/lib/slipway/local-setup", LocalTemplates.setupScript),
        ]
    }

    static var recipeDigest: String {
        let recipe = [release, packages.joined(separator: ","), LocalTemplates.imageScript] + files.flatMap { [$0.path, $0.content] }
        let digest = SHA256.hash(data: Array(recipe.joined(separator: "\u{0}").utf8))
        return String(digest.hexadecimal.prefix(16))
    }

    /// The image of this recipe in the cache, nil when it was not made yet.
    static func find(in cacheRoot: String) -> LocalImage? {
        find(recipeDigest, in: cacheRoot)
    }

    static func find(_ digest: String, in cacheRoot: String) -> LocalImage? {
        // It gets this name when it is complete.
        let root = "\(cacheRoot)/images/\(digest)/root"
        return disk.exists(root) ? LocalImage(digest: digest, root: root) : nil
    }

    /// Finds the image, or makes it (needs root, mmdebstrap and a way to the archive; about two minutes). Of several
    /// processes one makes it and the others wait. Throws `.failed` with the last lines of the build's log.
    public static func ensure(cacheRoot: String, progress: @escaping @Sendable (String) -> Void) async throws -> LocalImage {
        let images = "\(cacheRoot)/images"
        try disk.createFolder(cacheRoot, mode: 0o755)
        // In an image are programs that run as root, whoever starts them, and nothing updates them: none of the host's users may reach them.
        try disk.createPrivateFolder(images)
        if let image = find(in: cacheRoot) { return image }
        return try await FolderLock.with(images, waiting: { progress("waiting for another run that is building the machine image") }) {
            if let image = find(in: cacheRoot) { return image }
            return try await build(in: images, cacheRoot: cacheRoot, progress: progress)
        }
    }

    private static func build(in images: String, cacheRoot: String, progress: @escaping @Sendable (String) -> Void) async throws
        -> LocalImage
    {
        progress("building the machine image (Debian 12, \(packages.count) packages): once, about two minutes")
        for leftover in try disk.list(images) where leftover.hasPrefix(".building-") {
            try? await Tool.remove("\(images)/\(leftover)")
        }
        let digest = recipeDigest
        let work = "\(images)/.building-\(digest)-\(getpid())"
        do {
            try prepare(work)
            try await runRecipe(in: work, seenAt: images, progress: progress)
            try disk.createFolder("\(work)/done", mode: 0o755)
            try disk.rename("\(work)/root", "\(work)/done/root")
            sync()
            try disk.rename("\(work)/done", "\(images)/\(digest)")
            try disk.syncFolder(images)
        } catch {
            try? await Tool.remove(work)
            throw error
        }
        try await Tool.remove(work)
        progress("the machine image is ready")
        return LocalImage(digest: digest, root: "\(images)/\(digest)/root")
    }

    /// Lays out the folder that the recipe works in.
    static func prepare(_ work: String) throws {
        try disk.createFolder(work, mode: 0o755)
        // The recipe writes into them how this host reaches its archives, which may take a password.
        for name in ["apt.conf", "sources.list", "host.sources"] { try disk.create("\(work)/\(name)", []) }
        for file in files {
            let path = FilePath("\(work)/files\(file.path)")
            try disk.createFolder(path.removingLastComponent().string, mode: 0o755)
            try disk.create(path.string, Array(file.content.utf8), mode: 0o644)
        }
    }

    /// `enter WORK PLACE RECIPE ARGUMENT...`: runs the recipe where the folder is seen at another place.
    private static let enter = """
        set -eu
        work=$1 place=$2 recipe=$3
        shift 3
        mount -n --bind "$work" "$place"
        exec sh -c "$recipe" local-image "$place" "$@"
        """

    /// Apt downloads as a user of its own, who cannot come into the folder of images. So for the recipe alone the new image lies in that
    /// folder's place, which others can enter there.
    private static func runRecipe(in work: String, seenAt images: String, progress: @escaping @Sendable (String) -> Void) async throws {
        let doing = "building the machine image"
        let recipe = [LocalTemplates.imageScript, release, packages.joined(separator: ",")]
        let result = try await run(
            .path(FilePath(Tool.locate("unshare") ?? "/usr/bin/unshare")),
            arguments: Arguments(["--mount", "--propagation", "slave", "sh", "-c", enter, "enter", work, images] + recipe),
            environment: .inherit.updating(["PATH": Tool.folders.joined(separator: ":"), "LC_ALL": "C"]),
            input: .none, output: .sequence, error: .combinedWithOutput
        ) { execution in
            var lines: [String] = []
            for try await line in execution.standardOutput.strings() {
                let text = line.trimming(while: \.isWhitespace)
                guard !text.isEmpty else { continue }
                lines = lines.suffix(19) + [text]
                if text.hasPrefix("I: ") { progress("machine image: \(text.dropFirst(3))") }
            }
            return lines
        }
        guard result.terminationStatus == .exited(0) else {
            throw SlipwayError(
                .failed, doing: doing, cause: "the build ended with \(result.terminationStatus)",
                hint: "check that apt-get update works on this host", log: result.closureResult, retry: .transient)
        }
    }
}

extension String {
    /// Without the characters at both ends for which `unwanted` holds.
    func trimming(while unwanted: (Character) -> Bool) -> String {
        let start = drop(while: unwanted)
        guard let end = start.lastIndex(where: { !unwanted($0) }) else { return "" }
        return String(start[...end])
    }
}
