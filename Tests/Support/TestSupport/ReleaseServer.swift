import Crypto
import Foundation

/// Mocks all upstream release servers on one loopback server, each with its own layout in its own folder. The binaries are small dummies,
/// but the archives and checksums are real.
public struct ReleaseServer: Sendable {
    /// File contents by path. ETags are derived from the content.
    public private(set) var files: [String: [UInt8]] = [:]

    public init() {}

    public static func digest(_ bytes: [UInt8]) -> String { SHA256.hash(data: bytes).map { String(format: "%02x", $0) }.joined() }

    /// Returns dummy bytes whose size and content depend on the name.
    public static func content(_ name: String, size: Int = 300_000) -> [UInt8] {
        let seed = Array(SHA256.hash(data: Array(name.utf8)))
        let count = size + Int(seed[0])
        var bytes: [UInt8] = []
        // The bytes repeat after 64 KiB, and computing each one is slow in a debug build.
        while bytes.count < min(count, 1 << 16) {
            let index = bytes.count
            bytes.append(UInt8(truncatingIfNeeded: index &* 31 &+ index >> 8) ^ seed[index % 32])
        }
        while bytes.count < count { bytes += bytes }
        return Array(bytes.prefix(count))
    }

    /// Adds a Kubernetes release in the layout of dl.k8s.io/release.
    public mutating func addKubernetes(_ version: String, architectures: [String] = ["amd64", "arm64"], size: Int = 300_000) {
        for architecture in architectures {
            for name in ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy"] {
                let path = "/kubernetes/v\(version)/bin/linux/\(architecture)/\(name)"
                files[path] = Self.content(path, size: size)
                files["\(path).sha256"] = Array(Self.digest(files[path] ?? []).utf8)
            }
        }
        let minor = version.split(separator: ".").prefix(2).joined(separator: ".")
        files["/kubernetes/stable-\(minor).txt"] = Array("v\(version)".utf8)
        files["/kubernetes/stable.txt"] = Array("v1.99.0".utf8)
    }

    /// Adds the other components in the layout of their GitHub releases.
    public mutating func addComponents(etcd: String, containerd: String, runc: String, plugins: String, crictl: String) throws {
        func add(
            _ folder: String, _ names: [String], holding binaries: [String] = [], sums: (String) -> String, star: String = " "
        ) throws {
            var lines: [String: String] = [:]
            for name in names {
                let content = binaries.isEmpty ? Self.content(name) : try Self.archive(binaries, for: name)
                files["\(folder)/\(name)"] = content
                lines[sums(name), default: ""] += "\(Self.digest(content)) \(star)\(name)\n"
            }
            for (name, text) in lines { files["\(folder)/\(name)", default: []] += Array(text.utf8) }
        }
        let both = ["amd64", "arm64"]
        for architecture in both {
            let folder = "etcd-v\(etcd)-linux-\(architecture)"
            try add(
                "/etcd/v\(etcd)", ["\(folder).tar.gz"], holding: ["etcd", "etcdctl", "etcdutl"].map { "\(folder)/\($0)" },
                sums: { _ in "SHA256SUMS" })
        }
        let builds = containerd.hasPrefix("1.") ? ["containerd"] : ["containerd", "containerd-static"]
        try add(
            "/containerd/v\(containerd)", builds.flatMap { build in both.map { "\(build)-\(containerd)-linux-\($0).tar.gz" } },
            holding: ["bin/containerd", "bin/containerd-shim-runc-v2", "bin/ctr"], sums: { "\($0).sha256sum" })
        try add("/runc/v\(runc)", both.map { "runc.\($0)" } + ["runc.ppc64le"], sums: { _ in "runc.sha256sum" }, star: "*")
        try add(
            "/cni-plugins/v\(plugins)", both.map { "cni-plugins-linux-\($0)-v\(plugins).tgz" },
            holding: ["./bridge", "./host-local", "./loopback", "./portmap"], sums: { "\($0).sha256" })
        try add(
            "/crictl/v\(crictl)", both.map { "crictl-v\(crictl)-linux-\($0).tar.gz" }, holding: ["crictl"], sums: { "\($0).sha256" })
    }

    /// Returns the content of a binary inside an archive.
    public static func binary(_ path: String, in archive: String) -> [UInt8] { content("\(archive) \(path)", size: 50_000) }

    private static func archive(_ binaries: [String], for name: String) throws -> [UInt8] {
        let folder = URL(fileURLWithPath: NSTemporaryDirectory() + "/slipway-archive-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: folder) }
        for path in binaries {
            let file = folder.appendingPathComponent("tree/\(path)")
            try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(binary(path, in: name)).write(to: file)
        }
        let target = folder.appendingPathComponent("archive").path
        let tar = try Process.run(
            URL(fileURLWithPath: "/usr/bin/env"),
            arguments: ["tar", "--create", "--gzip", "--file", target, "--directory", folder.appendingPathComponent("tree").path] + binaries
        )
        tar.waitUntilExit()
        return try [UInt8](Data(contentsOf: URL(fileURLWithPath: target)))
    }

    /// Adds an image in a registry's layout: an index, a manifest for each architecture, and blobs by digest.
    public mutating func addImage(_ repository: String, _ tag: String) {
        var entries: [String] = []
        for architecture in ["amd64", "arm64"] {
            let config = add(repository, blob: Array("{\"architecture\":\"\(architecture)\",\"os\":\"linux\"}".utf8))
            let layer = add(repository, blob: Self.content("\(repository) \(architecture)", size: 2000))
            let manifest = Array(
                """
                {"schemaVersion": 2, "mediaType": "application/vnd.docker.distribution.manifest.v2+json",
                "config": {"digest": "sha256:\(config)", "size": 1}, "layers": [{"digest": "sha256:\(layer)", "size": 1}]}
                """.utf8)
            files["/registry/v2/\(repository)/manifests/sha256:\(Self.digest(manifest))"] = manifest
            entries.append(
                """
                {"digest": "sha256:\(Self.digest(manifest))", "platform": {"architecture": "\(architecture)", "os": "linux"}}
                """)
        }
        files["/registry/v2/\(repository)/manifests/\(tag)"] = Array(
            "{\"schemaVersion\": 2, \"manifests\": [\(entries.joined(separator: ", "))]}".utf8)
    }

    private mutating func add(_ repository: String, blob: [UInt8]) -> String {
        files["/registry/v2/\(repository)/blobs/sha256:\(Self.digest(blob))"] = blob
        return Self.digest(blob)
    }

    /// Returns a healthy server's response. Like GitHub, it rejects requests without a User-Agent header.
    public func answer(_ request: LoopbackServer.Request) -> LoopbackServer.Response {
        guard request.headers["user-agent"]?.isEmpty == false else { return .status("403 Forbidden") }
        guard let body = files[request.path] else { return .missing }
        return .file(body, tag: "\"\(Self.digest(body).prefix(12))\"", to: request)
    }

    /// Returns the environment variables that redirect all upstreams to `url`.
    public static func environment(_ url: String) -> [String: String] {
        [
            "SLIPWAY_RELEASE_URL": "\(url)/kubernetes", "SLIPWAY_ETCD_URL": "\(url)/etcd", "SLIPWAY_CONTAINERD_URL": "\(url)/containerd",
            "SLIPWAY_RUNC_URL": "\(url)/runc", "SLIPWAY_CNI_PLUGINS_URL": "\(url)/cni-plugins",
            "SLIPWAY_CRICTL_URL": "\(url)/crictl", "SLIPWAY_REGISTRY_URL": "\(url)/registry",
            "SLIPWAY_ECR_PROVIDER_URL": "\(url)/ecr-credential-provider",
        ]
    }
}
