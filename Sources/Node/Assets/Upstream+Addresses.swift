public import ClusterModel

extension Upstream {
    /// The official base URL. `ReleaseFile` describes the layout below it, and the registry uses the OCI distribution API.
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

    /// The environment variable that overrides the base URL with another one that has the same layout.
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

/// The base location of each upstream, official or in a mirror, without a trailing slash.
struct Addresses: Sendable, Equatable {
    private var bases: [Upstream: String] = [:]

    subscript(upstream: Upstream) -> String { bases[upstream] ?? upstream.official }

    /// Whether images are pulled from the registries in their names, with no override.
    var usesDefaultRegistries: Bool { bases[.registry] == nil }

    /// Returns the registry URL for an image. An override of the Kubernetes registry applies to all images.
    func registry(of image: ContainerImage) -> String {
        if let base = bases[.registry] { return base }
        // docker.io is a website, and Docker Hub's registry has a different host name.
        return "https://\(image.registry == "docker.io" ? "registry-1.docker.io" : image.registry)"
    }

    /// Returns the official locations with the environment's overrides applied. Throws `.usage` if one isn't an http or https URL.
    static func official(environment: [String: String]) throws -> Addresses {
        var addresses = Addresses()
        for upstream in Upstream.allCases {
            guard let text = environment[upstream.variable], !text.isEmpty else { continue }
            addresses.bases[upstream] = try AssetSources.url(text, named: upstream.variable)
        }
        return addresses
    }

    /// Returns a mirror's locations, laid out as by `make assets`: Kubernetes at the root and each other upstream in its own folder.
    static func mirror(_ root: String) -> Addresses {
        var addresses = Addresses()
        for upstream in Upstream.allCases {
            addresses.bases[upstream] = upstream == .kubernetes ? root : "\(root)/\(upstream.rawValue)"
        }
        return addresses
    }
}
