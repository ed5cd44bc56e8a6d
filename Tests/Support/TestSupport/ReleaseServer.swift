import Crypto
import Foundation

/// Mocks all upstream release servers on one loopback server, each with its own layout in its own folder. The binaries are small dummies,
/// but the archives and checksums are real.
public struct ReleaseServer: Sendable {
    /// File contents by path. ETags are derived from the content.
    public private(set) var files: [String: [UInt8]] = [:]
    private var contentTypes: [String: String] = [:]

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

    /// Adds an image in a registry's layout. Like Docker Hub's, its index has many platforms, and an attestation for each.
    public mutating func addImage(_ repository: String, _ tag: String) {
        let linux = ["386", "amd64", "arm", "arm64", "mips64le", "ppc64le", "riscv64", "s390x"].map { (os: "linux", architecture: $0) }
        var entries: [String] = []
        for (os, architecture) in [(os: "windows", architecture: "amd64")] + linux {
            let layer = Self.layer(of: repository, os: os, architecture)
            entries.append(addManifest(repository, os: "unknown", "unknown", layer: Array("about \(Self.digest(layer))".utf8)))
            entries.append(addManifest(repository, os: os, architecture, layer: layer))
        }
        let index = Array(
            """
            {"schemaVersion": 2, "mediaType": "\(Self.indexType)", "manifests": [\(entries.joined(separator: ", "))]}
            """.utf8)
        for name in [tag, "sha256:\(Self.digest(index))"] { add(index, as: Self.indexType, at: "\(repository)/manifests/\(name)") }
    }

    /// Returns an image's only layer: an empty tar archive, followed by bytes that depend on the arguments.
    public static func layer(of repository: String, os: String = "linux", _ architecture: String) -> [UInt8] {
        [UInt8](repeating: 0, count: 1024) + content("\(repository) \(os) \(architecture)", size: 2000)
    }

    private static let indexType = "application/vnd.oci.image.index.v1+json"
    private static let manifestType = "application/vnd.oci.image.manifest.v1+json"

    /// - Returns: The manifest's entry in an index.
    private mutating func addManifest(_ repository: String, os: String, _ architecture: String, layer: [UInt8]) -> String {
        let platform = #""architecture": "\#(architecture)", "os": "\#(os)""#
        let config = Array(#"{\#(platform), "rootfs": {"type": "layers", "diff_ids": ["sha256:\#(Self.digest(layer))"]}}"#.utf8)
        for blob in [config, layer] { files["/registry/v2/\(repository)/blobs/sha256:\(Self.digest(blob))"] = blob }
        func describe(_ bytes: [UInt8], as type: String) -> String {
            #""mediaType": "\#(type)", "digest": "sha256:\#(Self.digest(bytes))", "size": \#(bytes.count)"#
        }
        let manifest = Array(
            """
            {"schemaVersion": 2, "mediaType": "\(Self.manifestType)",
            "config": {\(describe(config, as: "application/vnd.oci.image.config.v1+json"))},
            "layers": [{\(describe(layer, as: "application/vnd.oci.image.layer.v1.tar"))}]}
            """.utf8)
        add(manifest, as: Self.manifestType, at: "\(repository)/manifests/sha256:\(Self.digest(manifest))")
        return #"{\#(describe(manifest, as: Self.manifestType)), "platform": {\#(platform)}}"#
    }

    private mutating func add(_ document: [UInt8], as type: String, at path: String) {
        files["/registry/v2/\(path)"] = document
        contentTypes["/registry/v2/\(path)"] = type
    }

    /// Returns a healthy server's response. Like GitHub, it rejects requests without a User-Agent header.
    public func answer(_ request: LoopbackServer.Request) -> LoopbackServer.Response {
        guard request.headers["user-agent"]?.isEmpty == false else { return .status("403 Forbidden") }
        guard let body = files[request.path] else { return .missing }
        var response = LoopbackServer.Response.file(body, tag: "\"\(Self.digest(body).prefix(12))\"", to: request)
        if let type = contentTypes[request.path] {
            response.head += "\r\nContent-Type: \(type)\r\nDocker-Content-Digest: sha256:\(Self.digest(body))"
        }
        return response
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
