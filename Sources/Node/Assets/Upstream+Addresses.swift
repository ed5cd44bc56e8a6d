public import ClusterModel

extension Upstream {
    /// Where it publishes. Each has its own layout below that (`ReleaseFile`); the registry's is the OCI distribution API.
    var official: String {
        switch self {
        case .kubernetes: "https://dl.k8s.io/release"
        case .etcd: "https://github.com/etcd-io/etcd/releases/download"
        case .containerd: "https://github.com/containerd/containerd/releases/download"
        case .runc: "https://github.com/opencontainers/runc/releases/download"
        case .cniPlugins: "https://github.com/containernetworking/plugins/releases/download"
        case .crictl: "https://github.com/kubernetes-sigs/cri-tools/releases/download"
        case .ecrCredentialProvider: "https://artifacts.k8s.io/binaries/cloud-provider-aws"
        case .registry: "https://registry.k8s.io"
        }
    }

    /// The variable that puts another address with the same layout in the place of the upstream's.
    public var variable: String {
        switch self {
        case .kubernetes: "SLIPWAY_RELEASE_URL"
        case .etcd: "SLIPWAY_ETCD_URL"
        case .containerd: "SLIPWAY_CONTAINERD_URL"
        case .runc: "SLIPWAY_RUNC_URL"
        case .cniPlugins: "SLIPWAY_CNI_PLUGINS_URL"
        case .crictl: "SLIPWAY_CRICTL_URL"
        case .ecrCredentialProvider: "SLIPWAY_ECR_PROVIDER_URL"
        case .registry: "SLIPWAY_REGISTRY_URL"
        }
    }
}

/// Where each upstream's files are: its own address, or that of a mirror. Without a slash at the end.
struct Addresses: Sendable, Equatable {
    private var bases: [Upstream: String] = [:]

    subscript(upstream: Upstream) -> String { bases[upstream] ?? upstream.official }

    /// Whether no other registry stands in the place of those that images are named after.
    var namesRegistries: Bool { bases[.registry] == nil }

    /// The registry that an image is named after. One that was put in the place of Kubernetes' own serves all images.
    func registry(of image: ContainerImage) -> String {
        if let base = bases[.registry] { return base }
        // Docker's has its name from a web site.
        return "https://\(image.registry == "docker.io" ? "registry-1.docker.io" : image.registry)"
    }

    /// The upstreams' own, but for those that a variable replaces.
    /// Throws `.usage` for a variable that is no http or https URL.
    static func official(environment: [String: String]) throws -> Addresses {
        var addresses = Addresses()
        for upstream in Upstream.allCases {
            guard let text = environment[upstream.variable], !text.isEmpty else { continue }
            addresses.bases[upstream] = try AssetSources.url(text, named: upstream.variable)
        }
        return addresses
    }

    /// A mirror: Kubernetes' release at its root, as `make assets` makes it, and the others' in folders of their names.
    static func mirror(_ root: String) -> Addresses {
        var addresses = Addresses()
        for upstream in Upstream.allCases {
            addresses.bases[upstream] = upstream == .kubernetes ? root : "\(root)/\(upstream.rawValue)"
        }
        return addresses
    }
}
