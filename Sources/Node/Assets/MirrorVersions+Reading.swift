import ClusterModel
import Foundation

extension MirrorVersions {
    /// Returns the path of a release's component list in a mirror.
    static func path(for release: KubernetesVersion) -> String { "\(release.tag)/components.json" }

    /// Reads a mirror's component list. For an unlisted component, it probes every version that Slipway has ever written into mirrors.
    /// - Parameters:
    ///   - base: the mirror's folder or URL.
    ///   - read: returns a small file of the mirror, or nil if the file doesn't exist.
    static func read(
        for release: KubernetesVersion, at base: String, _ architecture: Architecture,
        using read: @escaping @Sendable (_ location: String) async throws -> String?
    ) async throws -> MirrorVersions {
        @Sendable func has(_ file: ReleaseFile) async throws -> Bool {
            for build in [file, file.otherBuild].compactMap(\.self) {
                if try await read("\(Addresses.mirror(base)[build.upstream])/\(build.checksums)") != nil { return true }
            }
            return false
        }
        let location = "\(base)/\(path(for: release))"
        let listed = try await read(location).map { try MirrorVersions(json: $0, at: location) }
        if listed == nil, try await !has(.kubernetes(.kubelet, release, architecture)) {
            throw SlipwayError(
                .unreachable, doing: "reading the component versions of \(base)", cause: "it doesn't have Kubernetes \(release)")
        }
        var versions = listed ?? MirrorVersions()
        guard !release.usesSystemPackages else { return MirrorVersions(images: versions.images ?? [:]) }

        let row = try ReleaseTable.row(for: release)
        // Try earlier versions first, so that a cluster keeps the ones it runs until the mirror lists others.
        let candidates = row.earlierComponentVersions + [row.companions]
        func find(_ upstream: Upstream, _ version: (ComponentVersions) -> ComponentVersion?) async throws -> ComponentVersion? {
            var tried: Set<ComponentVersion> = []
            for candidate in candidates.compactMap(version) where tried.insert(candidate).inserted {
                if try await has(.holding(NodeBinary(upstream, "\(candidate)", ""), architecture)) { return candidate }
            }
            return nil
        }
        if versions.etcd == nil { versions.etcd = try await find(.etcd, \.etcd) }
        if versions.containerd == nil { versions.containerd = try await find(.containerd, \.containerd) }
        if versions.runc == nil { versions.runc = try await find(.runc, \.runc) }
        if versions.cniPlugins == nil { versions.cniPlugins = try await find(.cniPlugins, \.cniPlugins) }
        if versions.crictl == nil { versions.crictl = try await find(.crictl, \.crictl) }
        return MirrorVersions(row.companions.applying(versions), images: versions.images ?? [:])
    }

    /// Parses a component list. Every tag is validated, because tags end up in manifests and scripts.
    private init(json: String, at location: String) throws {
        func invalid(_ cause: String) -> SlipwayError {
            SlipwayError(
                .failed, doing: "reading \(location)", cause: cause,
                hint: #"write it like {"etcd": "3.6.16", "images": {"registry.k8s.io/coredns/coredns": "v1.14.2"}}"#)
        }
        let data = Data(json.utf8.dropFirst(json.utf8.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0))
        guard case .object(let members)? = try? JSONDecoder().decode(JSONValue.self, from: data) else {
            throw invalid("the file is not a JSON object")
        }
        let components = ["etcd", "containerd", "runc", "cniPlugins", "crictl"]
        for (key, value) in members.sorted(by: { $0.key < $1.key }) where key != "images" {
            guard components.contains(key) else {
                throw invalid("\(TerminalText.quoted(key)) is none of \(components.joined(separator: ", ")) and images")
            }
            guard value == .null || value.text.flatMap({ ComponentVersion($0) }) != nil else {
                throw invalid("\(key) is not a version of three numbers")
            }
        }
        guard let versions = try? JSONDecoder().decode(MirrorVersions.self, from: data) else {
            throw invalid("images is not an object of image names and tags")
        }
        for (name, tag) in versions.images ?? [:] where ContainerImage("\(name):\(tag)").map({ [$0.untagged, $0.tag] }) != [name, tag] {
            throw invalid("\(TerminalText.quoted("\(name):\(tag)")) is not an image name with a registry and a tag")
        }
        self = versions
    }

    /// Returns the content of a mirror's component list.
    func json() throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(self), as: UTF8.self) + "\n"
    }
}
