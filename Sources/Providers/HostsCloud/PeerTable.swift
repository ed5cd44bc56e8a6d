import Bootstrap
import ClusterModel
import Crypto
import Templates

/// The table of peers on each host, and the units that set up the pod tunnel, the API proxy and the firewall from it.
struct PeerTable: Sendable {
    private static let folder = "/var/lib/slipway-host"
    private static let tablePath = "\(folder)/peers"
    private static let settingsPath = "\(folder)/settings"
    private static let tunnelService = "slipway-pod-tunnel.service"

    private let cluster: ClusterIdentity
    private let inventory: HostInventory
    /// The files that grow with the cluster. They are the same on all hosts, so their checksums are computed once.
    private let lists: [(file: File, checksum: String)]
    /// Digest of everything that is identical on all hosts.
    private let shared: String

    /// - Parameter members: the machines that may receive traffic.
    /// - Parameter keys: their WireGuard keys by machine name, if the tunnel is encrypted.
    init(_ members: [HostInventory.Member], keys: [String: WireGuardKey] = [:], of cluster: ClusterIdentity, inventory: HostInventory) {
        self.cluster = cluster
        self.inventory = inventory
        let text = members.sorted { $0.definition.podCIDR.base < $1.definition.podCIDR.base }.compactMap { member in
            let key = keys[member.definition.name].map { " \($0.base64)" } ?? ""
            return member.address.map { "\(member.definition.podCIDR) \($0) \(member.definition.role.rawValue)\(key)" }
        }.joined(separator: "\n")
        var files: [File] = [(Self.tablePath, "644", text)]
        if inventory.closesPorts { files.append((HostFirewall.membersPath, "644", HostFirewall.addresses(of: members))) }
        lists = files.map { ($0, Self.checksum(of: $0.text)) }
        shared = Self.digest((files + [Self.kernelSettings] + Self.tunnelFiles + Self.proxyFiles).map(\.text))
    }

    typealias File = (path: String, mode: String, text: String)

    /// Keeps a restart of systemd-sysctl from cutting off the pods. The dash ignores a setting whose module isn't loaded.
    private static let kernelSettings: File = (
        NodeFootprint.kernelSettings, "644", "net.ipv4.ip_forward = 1\n-net.bridge.bridge-nf-call-iptables = 1"
    )
    private static let tunnelFiles: [File] = [
        ("\(NodePaths.scripts)/slipway-pod-tunnel", "755", HostTemplates.tunnelScript),
        ("\(NodePaths.units)/slipway-pod-tunnel.service", "644", HostTemplates.tunnelUnit),
        ("\(NodePaths.units)/slipway-pod-tunnel.timer", "644", HostTemplates.tunnelTimer),
    ]
    private static let proxyFiles: [File] = [
        ("\(NodePaths.scripts)/slipway-api-proxy", "755", HostTemplates.proxyScript),
        ("\(NodePaths.units)/slipway-api-proxy.service", "644", HostTemplates.proxyUnit),
        ("\(NodePaths.units)/slipway-api-proxy.socket", "644", HostTemplates.proxySocket),
    ]

    private static func digest(_ parts: [String]) -> String { SHA256.hash(data: Array(parts.joined(separator: "\n").utf8)).hexadecimal }

    private func settings(of member: HostInventory.Member) -> String {
        let tunnel = inventory.settings.tunnel
        let metrics = inventory.metricsPorts[member.definition.role].map { "\nMETRICS_PORTS=\($0.map(String.init).joined(separator: ","))" }
        return """
            PEERS=\(Self.tablePath)
            ADDRESS=\(member.address.map { "\($0)" } ?? "")
            RANGE=\(member.definition.podCIDR)
            POD_CIDR=\(inventory.network.podCIDR)
            TUNNEL_ID=\(Int(cluster.uid.prefix(6), radix: 16) ?? 0)
            TUNNEL_PORT=\(tunnel.port)
            TUNNEL_MTU=\(tunnel.mtu)
            """ + (inventory.usesWireGuard ? "\nTUNNEL_KEY=\(Self.folder)/wireguard.key" : "") + (metrics ?? "")
    }

    /// Returns the digest that the host reports once `script(for:)` has completed.
    func digest(for member: HostInventory.Member) -> String {
        let floating: [String] = FloatingAddress(on: member, of: cluster, inventory: inventory).map { [$0.script] } ?? []
        return Self.digest([shared, settings(of: member)] + floating + firewallFiles(of: member).map(\.text))
    }

    private func firewallFiles(of member: HostInventory.Member) -> [File] {
        HostFirewall(on: member.definition.role, inventory: inventory)?.files ?? []
    }

    /// Returns the member's files, except the lists and those of the floating address.
    private func files(of member: HostInventory.Member) -> [File] {
        [(Self.settingsPath, "644", settings(of: member)), Self.kernelSettings] + firewallFiles(of: member)
            + (inventory.network.connectsPods ? Self.tunnelFiles : []) + (member.definition.role == .worker ? Self.proxyFiles : [])
    }

    /// Returns the units that are always active. Each starts a service when it is needed.
    private static func lastingUnits(among files: [File]) -> [String] {
        files.filter { $0.path.hasSuffix(".timer") || $0.path.hasSuffix(".socket") }.compactMap(unit)
    }

    private static func unit(_ file: File) -> String? {
        file.path.hasPrefix(NodePaths.units) ? String(file.path.dropFirst(NodePaths.units.count + 1)) : nil
    }

    /// Returns a script that updates a host. A running proxy isn't restarted, since it rereads the table when it needs another API server.
    func script(for member: HostInventory.Member) -> String {
        let files: [File] = lists.map(\.file) + files(of: member)
        let lasting = Self.lastingUnits(among: files)
        // A missing digest means that an earlier run was interrupted, and systemd may not have loaded the units.
        var lines = ["lock_ours", "[ -e \"$kept/digest\" ] || changed=\(NodePaths.units)", "rm -f \"$kept/digest\""]
        lines += files.map { Self.putCommand($0.path, $0.mode, $0.text) }
        lines.append("case $changed in *\(NodePaths.units)*) systemctl daemon-reload ;; esac")
        if !lasting.isEmpty { lines.append("systemctl enable --quiet --no-reload --now \(lasting.shellWords)") }
        if !inventory.closesPorts { lines.append(HostFirewall.removalScript) }
        for unit in (inventory.closesPorts ? [HostFirewall.unit] : []) + (inventory.network.connectsPods ? [Self.tunnelService] : []) {
            lines.append("systemctl enable --quiet --no-reload \(unit)")
            lines.append("systemctl restart \(unit) || { journalctl --unit \(unit) --lines 5 --output cat >&2; exit 1; }")
        }
        if let floating = FloatingAddress(on: member, of: cluster, inventory: inventory) {
            // Its script leaves a running unit alone, even one that was disabled or whose file it just put back.
            lines += [floating.script, FloatingAddress.reinstallScript, "systemctl enable --quiet \(FloatingAddress.unit)"]
        } else if member.definition.role == .controlPlane {
            lines.append(FloatingAddress.removalScript)
        }
        lines.append("put \"$kept/digest\" 644 \(digest(for: member))")
        return lines.joined(separator: "\n")
    }
}

extension PeerTable {
    /// Variables that tell the survey which files and units to report.
    static let surveyEnvironment: [(String, String)] = {
        let files: [File] =
            [kernelSettings] + tunnelFiles + proxyFiles + FloatingAddress.files(settings: "") + HostFirewall.files(settings: "")
        let paths: [String] = [tablePath, settingsPath, HostFirewall.membersPath] + files.map(\.path)
        let units: [String] = files.compactMap(unit) + HostSurvey.nodeUnits
        return [("OWN_FILES", paths.joined(separator: " ")), ("OWN_UNITS", units.joined(separator: " "))]
    }()

    /// Returns what was changed on a host since `script(for:)` ran there, such as `slipway-pod-tunnel.timer is stopped`.
    func damage(on member: HostInventory.Member, _ found: HostSurvey.Installation) -> [String] {
        let floating = FloatingAddress(on: member, of: cluster, inventory: inventory)
        let files: [File] = files(of: member) + (floating?.files ?? [])
        var changed = lists.filter { found.checksums[$0.file.path] != $0.checksum }.map(\.file.path)
        for file in files {
            let isIntact = found.checksums[file.path] == Self.checksum(of: file.text)
            if !isIntact || file.mode == "755" && !found.executables.contains(file.path) { changed.append(file.path) }
        }
        var lasting = Self.lastingUnits(among: files)
        if floating != nil, found.states[NodeService.apiserver.unit] == .active { lasting.append(FloatingAddress.unit) }
        var stopped = lasting.filter { found.states[$0]?.isStopped == true }
        // If its rules can't be loaded, it keeps starting.
        if inventory.closesPorts, found.states[HostFirewall.unit] != .active { stopped.append(HostFirewall.unit) }
        let disabled = files.compactMap(Self.unit).filter(found.disabledUnits.contains)
        let missing: [String] = floating != nil && found.lacksKeepalived ? ["keepalived is missing"] : []
        return missing + changed.map { "\($0) was changed" } + stopped.map { "\($0) is stopped" } + disabled.map { "\($0) is disabled" }
    }

    /// Returns whether the host's firewall has other settings than it should, or should have none.
    func changesFirewall(on member: HostInventory.Member, _ found: HostSurvey.Installation) -> Bool {
        let wanted = firewallFiles(of: member).first { $0.path == HostFirewall.settingsPath }
        return found.checksums[HostFirewall.settingsPath] != wanted.map { Self.checksum(of: $0.text) }
    }

    /// Returns the digest of the file that `putCommand` writes.
    static func checksum(of text: String) -> String { digest([text.hasSuffix("\n") ? text : text + "\n"]) }

    /// Returns the line of a host script that writes a file. The script's `put` adds the final newline.
    static func putCommand(_ path: String, _ mode: String, _ text: String) -> String {
        "put \(path) \(mode) \((text.hasSuffix("\n") ? String(text.dropLast()) : text).shellQuoted)"
    }
}
