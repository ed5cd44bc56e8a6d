import ClusterModel
import Templates

extension NodeRenderer {
    /// Adds this machine's etcd member. All flags but one are common to etcd 3.4 through 3.7.
    mutating func addEtcd() throws {
        let server = "\(NodePaths.etcdPKI)/server"
        let peer = "\(NodePaths.etcdPKI)/peer"
        let address = input.late.address

        let binaries = companions.map { NodeBinary.folder(.etcd, $0.etcd) }
        if let binaries {
            addShortcut("etcdctl", script: Etcdctl.shortcut(to: "\(binaries)/etcdctl"))
            addShortcut("etcdutl", to: "\(binaries)/etcdutl")
        }
        var command = CommandText(NodePaths.script("slipway-etcd-start"), "\(binaries ?? "/usr/bin")/etcd")
        command.flag("name", input.machine)
        command.flag("data-dir", NodePaths.etcdData)
        command.flag("listen-client-urls", "https://127.0.0.1:\(NodePorts.etcdClient),https://\(address):\(NodePorts.etcdClient)")
        command.flag("advertise-client-urls", "https://\(address):\(NodePorts.etcdClient)")
        command.flag("listen-peer-urls", EtcdFormation.peerURL(address))
        command.flag("initial-advertise-peer-urls", EtcdFormation.peerURL(address))
        let metricsAddresses = ["127.0.0.1"] + (input.exposesMetrics ? [address] : [])
        command.flag("listen-metrics-urls", metricsAddresses.map { "http://\($0):\(NodePorts.etcdMetrics)" })
        command.flag("cert-file", server + ".crt")
        command.flag("key-file", server + ".key")
        command.flag("trusted-ca-file", NodePaths.authority(.etcd))
        command.flag("client-cert-auth", true)
        command.flag("peer-cert-file", peer + ".crt")
        command.flag("peer-key-file", peer + ".key")
        command.flag("peer-trusted-ca-file", NodePaths.authority(.etcd))
        command.flag("peer-client-cert-auth", true)
        command.flag("cipher-suites", TLSProfile.cipherSuites)
        // Don't start a member whose data differs from its peers', as after a power failure. Debian 12's etcd reports false positives.
        if gates.hasEtcdFeatureGates {
            command.flag("feature-gates", "InitialCorruptCheck=true")
        } else if !gates.isLegacy {
            command.flag("experimental-initial-corrupt-check", true)
        }
        command.flag("logger", "zap")
        command.flag("log-outputs", "stderr")
        command = customized(command, as: .etcd)

        commands.append(command)
        addScript("slipway-etcd-start", NodeTemplates.etcdStartScript, effect: .restart([.etcd]))
        addUnit(.etcd, part: .machine, try unitText(NodeTemplates.etcdUnit, values: ["command": command.text]))

        folders.append(NodeFolder(NodePaths.etcdPKI, mode: 0o755))
        let names = ["localhost", input.machine]
        // etcd's gRPC gateway uses the server certificate as a client certificate.
        try addCertificate(
            server, owner: "etcd",
            CertificateRequest(
                name: "etcd-server", authority: .etcd, commonName: input.machine, dnsNames: names, usages: [.server, .client]),
            addresses: ["127.0.0.1", address], users: [.etcd])
        try addCertificate(
            peer, owner: "etcd",
            CertificateRequest(
                name: "etcd-peer", authority: .etcd, commonName: input.machine, dnsNames: names, usages: [.server, .client]),
            addresses: ["127.0.0.1", address], users: [.etcd])
        // Root uses this certificate for etcdctl.
        try addCertificate(
            NodePaths.etcdClientCertificate,
            CertificateRequest(name: "etcd-client", authority: .etcd, commonName: "slipway:etcdctl", usages: [.client]), users: [])
    }

    /// Adds the timer and scripts that back up the member's data.
    mutating func addEtcdBackup() throws {
        addScript(EtcdBackup.scriptName, EtcdBackup.script, effect: .nothing)
        addScript(Etcdctl.defragmentScriptName, Etcdctl.calling(NodeTemplates.etcdDefragmentScript), effect: .nothing)
        var command = "\(NodePaths.script(EtcdBackup.scriptName)) \(input.backups.keep)"
        if let folder = input.backups.folder {
            addScript(EtcdBackup.sendScriptName, NodeTemplates.etcdBackupSendScript, effect: .nothing)
            let (bucket, region) = location(ofBucket: folder.bucket)
            command += " \(bucket) \(folder.backups(of: input.cluster)) \(region)"
            if input.backups.endpoint != nil {
                command += " \(EtcdBackup.loginPath)"
                addBackupLogin()
            }
        }
        add(
            NodeFile(
                NodePaths.unit("\(EtcdBackup.scriptName).service"), mode: 0o600,
                content: .text(
                    withProxy(
                        try unitText(NodeTemplates.etcdBackupUnit, values: ["command": command, "defragment": Etcdctl.defragmentScript]))),
                effect: .nothing, part: .pool))
        let every = input.backups.every.value
        addUnit(
            .etcdBackup, part: .machine,
            try unitText(
                NodeTemplates.etcdBackupTimer, values: ["every": "\(every)", "first": "\(600 + machineNumber % min(every / 2, 1800))"]))
        folders.append(NodeFolder(EtcdBackup.folder, mode: 0o700))
    }

    private func location(ofBucket bucket: String) -> (url: String, region: String) {
        if let endpoint = input.backups.endpoint {
            return ("\(endpoint.hasSuffix("/") ? endpoint : endpoint + "/")\(bucket)", input.backups.region ?? BackupSpec.defaultRegion)
        }
        let address = S3Folder.address(of: bucket, region: input.region ?? "")
        return (address.server + address.root, input.region ?? "")
    }

    /// Adds the file with the access key. It is empty without one, so that a removed key doesn't stay on the machine.
    private mutating func addBackupLogin() {
        let content: FileContent =
            input.backups.storedLogin.map { .template("@LOGIN_\($0)@\n", placeholders: ["@LOGIN_\($0)@": .registryLogin($0)]) } ?? .text("")
        add(NodeFile(EtcdBackup.loginPath, mode: 0o600, content: content, effect: .nothing, part: .pool))
    }

    /// A stable number derived from the machine's name, which staggers backups across machines.
    private var machineNumber: Int { Int(CanonicalJSON.sha256(input.machine).prefix(8), radix: 16) ?? 0 }
}

extension NodePaths {
    /// The certificate that root uses with etcdctl, without `.crt` and `.key`.
    static let etcdClientCertificate = "\(etcdPKI)/client"
}
