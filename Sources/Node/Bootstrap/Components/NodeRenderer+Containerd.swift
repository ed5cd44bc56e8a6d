import ClusterModel
import Templates

extension NodeRenderer {
    mutating func addContainerd() throws {
        let source = NodePaths.containerdConfiguration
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
        let configuration = Containerd.configuration(plugins: plugins, runtimes: input.settings.runtimes ?? [])
        addConfiguration(source, configuration, part: .pool, effect: .restart([.containerd]))
        addScript("slipway-containerd-config", NodeTemplates.containerdConfigScript, effect: .restart([.containerd]))
        // A server that can't resolve names makes a pull fail at once, without a DNS query or a request to a catch-all mirror.
        add(
            NodeFile(
                "\(NodePaths.registries)/\(NodeImages.registry)/hosts.toml", mode: 0o644,
                content: .text("server = \"https://\(NodeImages.registry)\"\ncapabilities = [\"push\"]\n"), effect: .nothing, part: .pool))
        for registry in input.registries where registry.name != NodeImages.registry { addRegistry(registry) }
        addRegistryLogins()
        addProxyFile()
        let unit = try unitText(
            NodeTemplates.containerdUnit,
            values: [
                "facts": NodePaths.machineFacts, "config": target,
                "prepare": CommandText(NodePaths.script("slipway-containerd-config"), source, target).text,
                "program": "\(binaries ?? "/usr/bin")/containerd",
                "path": UnitQuoting.assignment("PATH", searchPath),
            ])
        addUnit(.containerd, part: .pool, withProxy(unit))
    }
}

extension NodeRenderer {
    /// Adds the registry credentials, which kubelet passes to containerd on a pull. Kubelet caches them for five minutes unless restarted.
    private mutating func addRegistryLogins() {
        var placeholders: [String: SecretReference] = [:]
        var logins: [String: JSONValue] = [:]
        for registry in input.registries {
            guard let login = registry.login, login != RegistrySpec.noLogin else { continue }
            let placeholder = "@LOGIN_\(login)@"
            placeholders[placeholder] = .registryLogin(login)
            // Docker's configuration uses this key for Docker Hub.
            logins[registry.name == "docker.io" ? "https://index.docker.io/v1/" : registry.name] = ["auth": .string(placeholder)]
        }
        guard !logins.isEmpty else { return }
        add(
            NodeFile(
                "/var/lib/kubelet/config.json", mode: 0o600,
                content: .template("\(CanonicalJSON.text(["auths": logins]))\n", placeholders: placeholders),
                effect: .restart([.kubelet]), part: .pool))
    }

    /// Adds a registry's mirrors and CA. containerd reads them on every pull, so no restart is needed.
    private mutating func addRegistry(_ registry: RegistrySpec) {
        var mirrors = registry.mirrors
        if input.provider.traits.sharesHost {
            if let port = registry.portOnHost { mirrors.append("http://localhost:\(port)") }
            // Inside a machine, a loopback address would refer to the machine instead of its host.
            mirrors = mirrors.map { text in
                guard var mirror = RegistryMirror(text), mirror.isLoopback else { return text }
                mirror.host = "\(input.late.hostAddress)"
                return mirror.text
            }
        }
        // containerd ignores all mirrors if one is listed twice.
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
        let hosts = mirrors.map { mirror in
            let path = RegistryMirror(mirror)?.continuesAfterAPIRoot == true ? "override_path = true\n" : ""
            return "\n[host.\"\(mirror)\"]\ncapabilities = [\"pull\", \"resolve\"]\n\(path)\(trust)"
        }
        add(
            NodeFile(
                "\(folder)/hosts.toml", mode: 0o644, content: .text(trust + hosts.joined()), effect: .nothing, part: .pool))
    }

    /// The unit's `PATH`. The release's own runtime comes first, because the system may have another version installed.
    var searchPath: String {
        let own = companions.map { [NodeBinary.folder(.containerd, $0.containerd), NodeBinary.folder(.runc, $0.runc)] } ?? []
        return (own + ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"]).joined(separator: ":")
    }
}

enum Containerd {
    /// Returns containerd's folder name for a registry, such as `registry.example_5000_` for `registry.example:5000`.
    static func folder(of registry: String) -> String {
        if registry == RegistrySpec.others { return "_default" }
        return registry.contains(":") ? registry.replacing(":", with: "_") + "_" : registry
    }

    /// Returns the configuration in format version 2, which containerd 1.6 to 2.3 can read. It is valid as is, and
    /// `slipway-containerd-config` adjusts the two machine-dependent values.
    /// - Parameter plugins: The setting for the CNI plugin folder.
    static func configuration(plugins: String, runtimes: [RuntimeSpec]) -> String {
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
            default_runtime_name = "\(runtimes.first { $0.default == true }?.name ?? RuntimeSpec.builtIn)"

            [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
              runtime_type = "io.containerd.runc.v2"

              [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
                SystemdCgroup = true
        \(runtimes.map(section).joined())
        """
    }

    /// Returns a runtime's tables. The spec's rules admit no character that TOML would need escaped.
    private static func section(for runtime: RuntimeSpec) -> String {
        var settings = ["runtime_type = \"\(runtime.resolvedType)\""]
        var options: [String] = []
        if let binary = runtime.binary {
            if runtime.replacesRunc {
                options = ["BinaryName = \"\(binary)\"", "SystemdCgroup = true"]
            } else {
                settings.append("runtime_path = \"\(binary)\"")
            }
        }
        // A privileged pod would otherwise pass every device of the host into its virtual machine.
        if runtime.resolvedType.hasPrefix("io.containerd.kata") { settings.append("privileged_without_host_devices = true") }
        if let path = runtime.configPath {
            // gVisor's shim refuses a file without this type.
            if runtime.isGVisor { options.append("TypeUrl = \"io.containerd.runsc.v1.options\"") }
            options.append("ConfigPath = \"\(path)\"")
        }
        let table = "plugins.\"io.containerd.grpc.v1.cri\".containerd.runtimes.\(runtime.name)"
        var lines = ["", "    [\(table)]"] + settings.map { "      \($0)" }
        if !options.isEmpty { lines += ["", "      [\(table).options]"] + options.map { "        \($0)" } }
        return lines.map { "\($0)\n" }.joined()
    }
}

extension NodePaths {
    public static let containerdConfiguration = "/etc/containerd/config.toml"
    /// containerd's registry configuration, with one folder per registry.
    public static let registries = "/etc/containerd/certs.d"
    /// The folder of Debian's containernetworking-plugins package.
    static let cniPlugins = "/usr/lib/cni"
    /// The folder where user-installed networks put their plugins.
    static let sharedCNIBinaries = "/opt/cni/bin"
}
