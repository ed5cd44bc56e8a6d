import ClusterModel
import Templates

extension NodeRenderer {
    mutating func addContainerd() throws {
        let source = "/etc/containerd/config.toml"
        let target = "/run/slipway/containerd.toml"
        let binaries = companions.map { NodeBinary.folder(.containerd, $0.containerd) }
        if let binaries {
            addShortcut("ctr", to: "\(binaries)/ctr")
            if let crictl = companions?.crictl { addShortcut("crictl", to: "\(NodeBinary.folder(.crictl, crictl))/crictl") }
            add(
                NodeFile(
                    "/etc/crictl.yaml", mode: 0o644, content: .text("runtime-endpoint: unix://\(NodePaths.containerdSocket)\n"),
                    effect: .nothing, part: .pool))
        }
        let plugins = gates.hasCNIFolderList ? "bin_dirs = [\"\(cniBinaries)\"]" : "bin_dir = \"\(cniBinaries)\""
        addConfiguration(source, Containerd.configuration(plugins: plugins), part: .pool, effect: .restart([.containerd]))
        addScript("slipway-containerd-config", NodeTemplates.containerdConfigScript, effect: .restart([.containerd]))
        for registry in input.registries { addRegistry(registry) }
        addRegistryLogins()
        addUnit(
            .containerd, part: .pool,
            try unitText(
                NodeTemplates.containerdUnit,
                values: [
                    "facts": NodePaths.machineFacts, "config": target,
                    "prepare": CommandText(NodePaths.script("slipway-containerd-config"), source, target).text,
                    "program": "\(binaries ?? "/usr/bin")/containerd",
                    "path": UnitQuoting.assignment("PATH", searchPath),
                ]))
    }
}

extension NodeRenderer {
    /// Kubelet hands the login over to containerd with a pull. It keeps what it has read for five minutes, unless it starts again.
    private mutating func addRegistryLogins() {
        var placeholders: [String: SecretReference] = [:]
        var logins: [String: JSONValue] = [:]
        for registry in input.registries {
            guard let login = registry.login, login != RegistrySpec.noLogin else { continue }
            let placeholder = "@LOGIN_\(login)@"
            placeholders[placeholder] = .registryLogin(login)
            // What docker calls its own registry.
            logins[registry.name == "docker.io" ? "https://index.docker.io/v1/" : registry.name] = ["auth": .string(placeholder)]
        }
        guard !logins.isEmpty else { return }
        add(
            NodeFile(
                "/var/lib/kubelet/config.json", mode: 0o600,
                content: .template("\(CanonicalJSON.text(["auths": logins]))\n", placeholders: placeholders),
                effect: .restart([.kubelet]), part: .pool))
    }

    /// containerd reads these at every pull, so nothing has to start again.
    private mutating func addRegistry(_ registry: RegistrySpec) {
        var mirrors = registry.mirrors
        if input.provider.traits.sharesHost {
            if let port = registry.portOnHost { mirrors.append("http://localhost:\(port)") }
            // To a machine that would be the machine itself.
            mirrors = mirrors.map { text in
                guard var mirror = RegistryMirror(text), mirror.isOnAsker else { return text }
                mirror.host = "\(input.late.hostAddress)"
                return mirror.text
            }
        }
        // containerd reads none of them when one is there twice.
        var seen: Set<RegistryMirror> = []
        mirrors = mirrors.filter { text in RegistryMirror(text).map { seen.insert($0).inserted } ?? true }
        guard !mirrors.isEmpty || registry.certificateAuthority != nil else { return }
        let folder = "\(NodePaths.registries)/\(Containerd.folder(of: registry.name))"
        var trust = ""
        if let authority = registry.certificateAuthority {
            let path = "\(folder)/authority.crt"
            addAuthority(path, authority, effect: .nothing)
            trust = "ca = \"\(path)\"\n"
        }
        let hosts = mirrors.map { "\n[host.\"\($0)\"]\ncapabilities = [\"pull\", \"resolve\"]\n\(trust)" }
        add(
            NodeFile(
                "\(folder)/hosts.toml", mode: 0o644, content: .text(trust + hosts.joined()), effect: .nothing, part: .pool))
    }

    /// The folders of the release's own runtime come before the system's, which may have another.
    private var searchPath: String {
        let own = companions.map { [NodeBinary.folder(.containerd, $0.containerd), NodeBinary.folder(.runc, $0.runc)] } ?? []
        return (own + ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"]).joined(separator: ":")
    }
}

enum Containerd {
    /// What containerd calls the folder of a registry: `registry.example_5000_` for `registry.example:5000`.
    static func folder(of registry: String) -> String {
        if registry == RegistrySpec.others { return "_default" }
        return registry.contains(":") ? registry.replacing(":", with: "_") + "_" : registry
    }

    /// Version 2 of the format, which containerd 1.6 to 2.3 read. Valid as it is; `slipway-containerd-config` adjusts the
    /// two values that depend on the machine.
    /// - Parameter plugins: the setting that says where those for networks are.
    static func configuration(plugins: String) -> String {
        """
        version = 2
        root = "/var/lib/containerd"
        state = "/run/containerd"
        disabled_plugins = [
          "io.containerd.snapshotter.v1.aufs",
          "io.containerd.snapshotter.v1.btrfs",
          "io.containerd.snapshotter.v1.devmapper",
          "io.containerd.snapshotter.v1.zfs",
        ]

        [grpc]
          address = "\(NodePaths.containerdSocket)"

        [plugins."io.containerd.grpc.v1.cri"]
          sandbox_image = "\(NodeImages.pause)"
          restrict_oom_score_adj = false

          [plugins."io.containerd.grpc.v1.cri".cni]
            \(plugins)
            conf_dir = "/etc/cni/net.d"

          [plugins."io.containerd.grpc.v1.cri".registry]
            config_path = "\(NodePaths.registries)"

          [plugins."io.containerd.grpc.v1.cri".containerd]
            snapshotter = "overlayfs"
            default_runtime_name = "runc"

            [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
              runtime_type = "io.containerd.runc.v2"

              [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
                SystemdCgroup = true

        """
    }
}

extension NodePaths {
    /// What containerd is told of registries, a folder for each.
    public static let registries = "/etc/containerd/certs.d"
    /// Where Debian's containernetworking-plugins puts them.
    static let cniPlugins = "/usr/lib/cni"
    /// Where networks that users install put theirs.
    static let sharedCNIBinaries = "/opt/cni/bin"
}
