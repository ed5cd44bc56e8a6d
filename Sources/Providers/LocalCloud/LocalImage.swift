import ClusterModel
import Crypto
import Glibc
import HostFiles
import Subprocess
import SystemPackage
import Templates

/// The base root filesystem of every local machine: Debian 12 with the packages that a Kubernetes node needs. It is built once, from the
/// archive that this host's apt uses, and cached.
public struct LocalImage: Sendable, Equatable {
    /// A prefix of the recipe's SHA-256 digest, so that a changed recipe produces a new image.
    public let digest: String
    /// Folder of the root filesystem.
    public let root: String

    static let release = "bookworm"
    static let packages = [
        "systemd", "systemd-sysv", "dbus", "openssh-server", "iproute2", "iptables", "nftables", "ipset", "ebtables", "conntrack",
        "ethtool", "socat", "curl", "iputils-ping", "iputils-arping", "keepalived", "containerd", "runc",
        "containernetworking-plugins", "etcd-server", "etcd-client", "ca-certificates", "procps", "psmisc", "kmod", "util-linux",
        "mount", "less", "rsync",
    ]
    /// Files added on top of the packages, by path in the image.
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

    /// Returns the cached image for the current recipe, or nil if it hasn't been built.
    static func find(in cacheRoot: String) -> LocalImage? {
        find(recipeDigest, in: cacheRoot)
    }

    static func find(_ digest: String, in cacheRoot: String) -> LocalImage? {
        // The image is renamed to this path only once it is complete.
        let root = "\(cacheRoot)/images/\(digest)/root"
        return disk.exists(root) ? LocalImage(digest: digest, root: root) : nil
    }

    /// Returns the cached image, or builds it, which needs root, mmdebstrap, access to the archive and about two minutes. One process
    /// builds while the others wait. Throws `.failed` with the last lines of the build log.
    public static func ensure(cacheRoot: String, progress: @escaping @Sendable (String) -> Void) async throws -> LocalImage {
        let images = "\(cacheRoot)/images"
        try disk.createFolder(cacheRoot, mode: 0o755)
        // Images contain setuid root programs that are never updated, so the host's users must not be able to reach them.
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

    /// Prepares the recipe's working folder.
    static func prepare(_ work: String) throws {
        try disk.createFolder(work, mode: 0o755)
        // Create these as private files: the recipe fills them with this host's apt settings, which may include passwords.
        for name in ["apt.conf", "sources.list", "host.sources"] { try disk.create("\(work)/\(name)", []) }
        for file in files {
            let path = FilePath("\(work)/files\(file.path)")
            try disk.createFolder(path.removingLastComponent().string, mode: 0o755)
            try disk.create(path.string, Array(file.content.utf8), mode: 0o644)
        }
    }

    /// `enter WORK PLACE RECIPE ARGUMENT...` bind-mounts WORK at PLACE and runs the recipe there.
    private static let enter = """
        set -eu
        work=$1 place=$2 recipe=$3
        shift 3
        mount -n --bind "$work" "$place"
        exec sh -c "$recipe" local-image "$place" "$@"
        """

    /// Runs the recipe. apt downloads as its own user, which can't enter the private images folder, so the recipe runs in a mount namespace
    /// where the world-readable working folder is mounted in its place.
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
    /// Removes leading and trailing characters that satisfy `unwanted`.
    func trimming(while unwanted: (Character) -> Bool) -> String {
        let start = drop(while: unwanted)
        guard let end = start.lastIndex(where: { !unwanted($0) }) else { return "" }
        return String(start[...end])
    }
}
