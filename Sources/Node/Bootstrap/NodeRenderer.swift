import ClusterModel
import Templates

/// Renders a node's content. Each component adds its files in an extension under `Components/`.
struct NodeRenderer {
    let input: NodeContentInput
    let gates: VersionGates
    var files: [NodeFile] = []
    var folders: [NodeFolder] = []
    var certificates: [NodeCertificate] = []
    /// The command lines of the Kubernetes components and etcd.
    var commands: [CommandText] = []

    init(_ input: NodeContentInput) throws {
        try input.late.validate()
        guard input.podCIDR.prefix <= 30, input.network.serviceCIDR.prefix <= 30 else {
            throw SlipwayError(
                .bug, at: Address(.host, input.machine), doing: "rendering node content",
                cause: "pod range \(input.podCIDR) or service range \(input.network.serviceCIDR) is too small")
        }
        self.input = input
        gates = VersionGates(input.version, companions: input.companions)
    }

    var companions: ComponentVersions? { input.companions }
    var isControlPlane: Bool { input.role == .controlPlane }
    /// Whether the API's name must lead to the machine's own server, for a pod network that can't use the `kubernetes` Service.
    var resolvesAPILocally: Bool {
        let hasLoadBalancer = !input.sharesAPIAddress && !input.provider.traits.proxiesAPILocally
        return isControlPlane && hasLoadBalancer && !input.network.runsKubeProxy
    }
    private var services: [NodeService] {
        let controlPlaneNode = NodeService.controlPlane.filter { $0 != .apiAddress || input.sharesAPIAddress }
        return (isControlPlane ? controlPlaneNode : []) + input.network.nodeServices
    }

    /// Renders the content, leaving the digest empty.
    func content() throws -> NodeContent {
        var copy = self
        guard input.role.isNodeRole else {
            copy.addLogins()
            return NodeContent(files: copy.files, folders: copy.folders, certificates: [], services: [], specDigest: "")
        }
        try copy.addComponents()
        // On user-provided hosts, the owner controls who may log in.
        if !input.provider.traits.usesExistingHosts { copy.addLogins() }
        try copy.addUserFiles()
        return NodeContent(
            files: copy.files.sorted { $0.path < $1.path }, folders: copy.folders.sorted { $0.path < $1.path },
            certificates: copy.certificates.sorted { $0.name < $1.name }, services: services, specDigest: "")
    }

    mutating func addComponents() throws {
        if isControlPlane {
            if input.sharesAPIAddress { try addAPIAddress() }
            try addEtcd()
            try addEtcdBackup()
            try addAPIServer()
            try addControllerManager()
            try addScheduler()
            if let keeper = input.keeper { try addKeeper(keeper) }
        }
        if !isControlPlane, input.provider.traits.needsAPIServerList { addAPIProxy() }
        try addPodNetwork()
        try addContainerd()
        try addProxy()
        try addKubelet()
        if input.isSpot { try addSpotNotice() }
        addCAs()
    }

    /// Fills in `commands`. For a worker it renders nothing else, because that would double the rendering in a large create.
    mutating func addCommands() throws {
        guard !isControlPlane else { return try addComponents() }
        commands = (input.network.runsKubeProxy ? [proxyCommand] : []) + [kubeletCommand]
    }

    // MARK: Helpers for components

    mutating func add(_ file: NodeFile) { files.append(file) }

    mutating func addUnit(_ service: NodeService, part: NodeFile.Part, effect: Effect? = nil, _ text: String) {
        add(NodeFile(NodePaths.unit(service.unit), mode: 0o600, content: .text(text), effect: effect ?? .restart([service]), part: part))
    }

    /// Adds a wrapper so that users and scripts can call a component's binary by name.
    mutating func addShortcut(_ program: String, to path: String) { addShortcut(program, script: "#!/bin/sh\nexec \(path) \"$@\"\n") }

    mutating func addShortcut(_ program: String, script: String) {
        add(NodeFile("/usr/local/bin/\(program)", mode: 0o755, content: .text(script), effect: .nothing, part: .pool))
    }

    mutating func addScript(_ name: String, _ text: String, effect: Effect) {
        add(NodeFile(NodePaths.script(name), mode: 0o755, content: .text(text), effect: effect, part: .pool))
    }

    /// Adds a configuration file that only its owner can read.
    mutating func addConfiguration(_ path: String, _ text: String, part: NodeFile.Part, effect: Effect) {
        add(NodeFile(path, mode: 0o600, content: .text(text), effect: effect, part: part))
    }

    /// Adds a PEM CA certificate from the spec.
    mutating func addAuthority(_ path: String, _ text: String, effect: Effect) {
        add(NodeFile(path, mode: 0o644, content: .text(text.hasSuffix("\n") ? text : "\(text)\n"), effect: effect, part: .pool))
    }

    /// Adds a certificate as two files, `PATH.crt` (644) and `PATH.key` (600).
    mutating func addCertificate(
        _ path: String, owner: String = "root", _ request: CertificateRequest, addresses: [String] = [], users: [NodeService]
    ) throws {
        let effect: Effect = users.isEmpty ? .nothing : .restart(users)
        add(NodeFile(path + ".crt", mode: 0o644, owner: owner, content: .certificate(request.name), effect: effect, part: .machine))
        add(NodeFile(path + ".key", mode: 0o600, owner: owner, content: .key(request.name), effect: effect, part: .machine))
        certificates.append(
            try NodeCertificate(request, addresses: addresses, paths: [path + ".crt", path + ".key"], inUse: path + ".crt", users: users))
    }

    /// Adds a kubeconfig that refers to local files, so that it contains no secret itself.
    mutating func addKubeconfig(_ path: String, server: String, certificate: String, key: String, part: NodeFile.Part, effect: Effect)
        throws
    {
        addConfiguration(
            path, try YAMLText.text(Kubeconfig.object(cluster: input.cluster.name, server: server, certificate: certificate, key: key)),
            part: part, effect: effect)
    }

    /// Adds the certificates of the CAs that this node trusts.
    private mutating func addCAs() {
        folders += [NodeFolder(NodePaths.kubernetes, mode: 0o755), NodeFolder(NodePaths.pki, mode: 0o755)]
        let all: Effect =
            isControlPlane ? .restart([.apiserver, .controllerManager, .scheduler, .proxy, .kubelet]) : .restart([.proxy, .kubelet])
        addAuthority(.kubernetes, at: NodePaths.authority(.kubernetes), effect: all)
        guard isControlPlane else { return }
        addAuthority(.etcd, at: NodePaths.authority(.etcd), effect: .restart([.etcd, .apiserver]))
        addAuthority(.frontProxy, at: NodePaths.authority(.frontProxy), effect: .restart([.apiserver]))
    }

    private mutating func addAuthority(_ name: CAName, at path: String, effect: Effect) {
        add(NodeFile(path, mode: 0o644, content: .secret(.authorityCertificate(name)), effect: effect, part: .pool))
    }

    func unitText(_ template: String, values: [String: String]) throws -> String {
        try UnitTemplate.render(
            template,
            values: values.merging(
                ["cluster": UnitQuoting.description(input.cluster.name), "hardening": NodeTemplates.hardening.trimmedEnd],
                uniquingKeysWith: { given, _ in given }),
            flags: ["controlPlane": isControlPlane, "companions": !gates.isLegacy, "resolvesAPILocally": resolvesAPILocally])
    }

    /// Returns a unit's `Environment=` lines.
    func environment(_ values: [(String, String)]) -> String {
        values.map { "Environment=" + UnitQuoting.assignment($0, $1) }.joined(separator: "\n")
    }
}

extension String {
    /// The string without trailing newlines, for insertion into a template line that has its own.
    var trimmedEnd: String {
        var copy = self[...]
        while copy.hasSuffix("\n") { copy.removeLast() }
        return String(copy)
    }
}
