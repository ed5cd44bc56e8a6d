import Bootstrap
import ClusterModel
import Foundation

extension Simulator.Machine {
    func text(_ path: String) -> String { files[path]?.text ?? "" }

    var bootID: String { "boot-\(boots)" }

    /// The fully installed Kubernetes version, or an empty string if there is none yet.
    var binariesVersion: String { installed.first ?? "" }

    /// The lines of the binaries' version file.
    private var installed: [String] { text(NodePaths.binariesVersion).words(between: "\n") }

    /// The service account issuers in the API server's unit.
    private var issuers: [String] {
        let unit: String = text("\(NodePaths.units)/\(NodeService.apiserver.unit)")
        return unit.pieces(between: "--service-account-issuer=").dropFirst().map { $0.text(beforeAnyOf: " \"\n") }
    }

    /// Returns the output of the observation script.
    func facts(_ cluster: SimulatedEtcd, hasQuorum: Bool, _ moment: Moment) -> String {
        struct Facts: Encodable {
            var specDigest: String
            var damagedFiles: [String]
            var binaries: String
            var companions: [String]
            var services: [String: ServiceState]
            var hasEtcdData: Bool
            var isFormingEtcd: Bool
            var bootID: String
            var needsReboot: Bool?
            var certificatesUntil: Int?
            var secrets: String?
            var release: String?
            var settings: String?
            var recoveryKit: String?
            var issuers: [String]
            var etcd: Etcd?
            var apiServers: [String]?
            var keeperToken: String?
            var loopback: [String]?
        }
        struct Etcd: Encodable {
            var status: [[String: Status]]
            /// The members, which etcd lists only with a quorum.
            var members: JSONValue?
        }
        struct Status: Encodable {
            var header: [String: UInt64]
            var leader: UInt64
        }
        var etcd: Etcd?
        if respondsToEtcdctl(moment), let own = etcdID {
            let members: JSONValue? = hasQuorum ? cluster.listed : nil
            let leader = hasQuorum ? cluster.voters.map(\.id).min() ?? 0 : 0
            etcd = Etcd(status: [["Status": Status(header: ["member_id": own], leader: leader)]], members: members)
        }
        var damaged = damagedFiles
        if specDigest != nil, !hasPauseImage, services[.kubelet] == .active, services[.containerd] == .active {
            damaged.insert(DamagedItem(.image, NodeImages.pause).description)
        }
        var facts = Facts(
            specDigest: specDigest ?? "", damagedFiles: damaged.sorted(),
            binaries: binariesVersion, companions: Array(installed.dropFirst()),
            services: Dictionary(services.map { ($0.key.unit, status(of: $0.key, moment) ?? $0.value) }, uniquingKeysWith: { $1 }),
            hasEtcdData: hasEtcdData, isFormingEtcd: files[EtcdFormation.path] != nil,
            bootID: bootID, needsReboot: needsReboot,
            certificatesUntil: hasOldKubeletClient == true ? Int(moment.now.timeIntervalSince1970) : certificatesUntil, secrets: secrets,
            release: release, settings: settingsSummary, recoveryKit: recoveryDigest, issuers: issuers,
            etcd: etcd)
        // A machine that was created from an observation has none of these files, and reports nothing.
        if let list = files[APIServerList.path] {
            facts.apiServers = list.text.words(between: "\n").compactMap { $0.words(between: " ").dropFirst().first }
        }
        if files[KeeperToken.unitPath] != nil { facts.keeperToken = files[KeeperToken.path]?.sha256 ?? "" }
        if specDigest != nil, let rest = text(FloatingAddressUnit.path).text(after: " replace ") {
            facts.loopback = [rest.text(beforeAnyOf: "/")]
        }
        guard let json = try? JSONEncoder().encode(facts) else { preconditionFailure("facts are encodable") }
        return String(decoding: json, as: UTF8.self) + "\n"
    }

    private static let readBack = [
        SetupScript.path, EtcdFormation.path, NodePaths.authorizedKeys, NodePaths.authority(.kubernetes),
        "/etc/systemd/system/\(NodeService.apiserver.unit)",
    ]

    /// Applies a delivery and returns the paths of new, changed or removed files.
    mutating func receive(_ archive: [UInt8]) -> [String] {
        let entries = TarReader.files(archive)
        func paths(listedIn name: String) -> Set<String>? {
            entries.first { $0.name == name }.map { Set(String(decoding: $0.bytes, as: UTF8.self).words(between: "\n")) }
        }
        var changed: [String] = []
        // Only a delivery of the whole content removes anything.
        if let whole = paths(listedIn: ".slipway-content") {
            changed = (userFiles ?? []).subtracting(whole).sorted()
            for path in changed { files[path] = nil }
            userFiles = paths(listedIn: ".slipway-user-files")
        }
        for (name, bytes) in entries where !name.hasPrefix(".slipway-") {
            let path = "/" + name
            let file = SimulatedFile(bytes, keepsText: Self.readBack.contains(path))
            if files[path] != file { changed.append(path) }
            if path == "\(NodePaths.kubeletPKI)/kubelet-client-initial.pem", files[path] != file {
                // A new initial certificate is issued only if the current one is no longer valid.
                files["\(NodePaths.kubeletPKI)/kubelet-client-current.pem"] = file
                hasOldKubeletClient = nil
            }
            files[path] = file
            if path.has("kubelet"), let limit = String(decoding: bytes, as: UTF8.self).text(after: "\nmaxPods: ") {
                configuredMaxPods = Int(limit.text(beforeAnyOf: "\n"))
            }
            if path.hasPrefix(NodePaths.units + "/"), let service = NodeService.allCases.first(where: { path.hasSuffix("/" + $0.unit) }),
                services[service] == nil
            {
                services[service] = .inactive
            }
        }
        if changed.contains(where: { text($0).hasPrefix("-----BEGIN CERTIFICATE-----") }) { servesUntil = nil }
        return changed.sorted()
    }

    mutating func start(_ wanted: [NodeService], _ etcd: inout SimulatedEtcd, _ moment: Moment) {
        for service in NodeService.allCases where wanted.contains(service) {
            // Without data, etcd's unit starts only with a formation file.
            if service == .etcd, !hasEtcdData {
                guard files[EtcdFormation.path] != nil, let id = etcd.start(record.name, formation: text(EtcdFormation.path)) else {
                    services[.etcd] = .failed
                    continue
                }
                hasEtcdData = true
                etcdID = id
            }
            activate(service, moment)
        }
    }

    mutating func stop(_ stopped: [NodeService]) {
        for service in stopped { services[service] = .inactive }
    }

    /// Returns the output of `ServiceStability.script`. A crashing machine's services have restarted once more each time.
    mutating func watch(_ watched: [NodeService]) -> String {
        crashes = crashes.map { $0 + 1 }
        return NodeService.allCases.filter(watched.contains)
            .map { "Id=\($0.unit)\nActiveState=\(services[$0] ?? .inactive)\nNRestarts=\(crashes ?? 0)\n" }.joined(separator: "\n")
    }

    /// Returns the names of the unhealthy services, separated by spaces.
    func unhealthy(_ checked: [NodeService], skipsStopped: Bool, hasQuorum: Bool, _ moment: Moment) -> String {
        let sick = checked.filter { service in
            if skipsStopped, [nil, .inactive].contains(services[service]) { return false }
            // Without a quorum, neither etcd nor the API server becomes healthy after a start.
            if [.etcd, .apiserver].contains(service), !hasQuorum { return true }
            return !isHealthy(service, moment)
        }
        return sick.map(\.rawValue).joined(separator: " ")
    }

    /// Returns the output of sha256sum(1).
    func digests(of paths: [String]) -> String { paths.compactMap { path in files[path].map { "\($0.sha256)  \(path)\n" } }.joined() }

    /// Returns the output of the script that reads the machine's certificates.
    func read(_ certificates: [HostScript.Certificate]) -> String {
        certificates.filter { files[$0.inUse] != nil }.map { "= \($0.name)\n\(digests(of: $0.paths))\(text($0.inUse))" }.joined()
    }

    func checkBinaries(at paths: [String], incompatible: [String]) -> HostResult {
        for binary in incompatible {
            let digest = SimulatedFile(binary).sha256
            guard paths.contains(where: { files[$0]?.sha256 == digest }) else { continue }
            let output = "\(binary.text(after: "/") ?? binary)\nunknown flag: --simulated\n"
            return HostResult(exitStatus: BinaryCheck.rejected, output: Array(output.utf8), errorOutput: [])
        }
        return .success("")
    }
}

extension Simulator.Contents {
    /// Returns whether a packet to a pod bridge arrives.
    func reaches(_ address: IPv4Address, of cluster: ClusterIdentity, _ moment: Moment) -> Bool {
        let range = IPv4Address(rawValue: address.rawValue & ~UInt32(0) << (32 - NetworkSpec.machinePodPrefix))
        guard let network = networks[cluster.uid], network.isUp,
            let name = network.routes["\(range)/\(NetworkSpec.machinePodPrefix)"], let machine = machines[name]
        else { return false }
        return machine.record.status == .running && machine.isHealthy(.podBridge, moment)
    }
}

/// A minimal tar reader for deliveries.
enum TarReader {
    static func files(_ archive: [UInt8]) -> [(name: String, bytes: [UInt8])] {
        var found: [(name: String, bytes: [UInt8])] = []
        var offset = 0
        while offset + 512 <= archive.count, archive[offset] != 0 {
            func field(_ start: Int, _ length: Int) -> String {
                String(decoding: archive[offset + start..<offset + start + length].prefix { $0 != 0 && $0 != 0x20 }, as: UTF8.self)
            }
            let size = Int(field(124, 12), radix: 8) ?? 0
            found.append((field(0, 100), Array(archive[offset + 512..<offset + 512 + size])))
            offset += 512 + (size + 511) / 512 * 512
        }
        return found
    }
}
