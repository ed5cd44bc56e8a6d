import Bootstrap
import ClusterModel
import Foundation

/// The facts that every observation of a cluster reads from a host (`templates/host/survey.sh`).
struct HostSurvey: Sendable, Equatable {
    static let readingClaimFile = "reading its claim file"
    /// The units that show whether a host still takes part in a cluster.
    static let nodeUnits = [NodeService.apiserver, .etcd, .kubelet].map(\.unit)
    /// A control plane host prints about 100 bytes for each host of the cluster.
    private static let maximumBytes = 2 << 20

    /// The condition of the files and units that `PeerTable` installs.
    struct Installation: Sendable, Equatable {
        var checksums: [String: String] = [:]
        var executables: Set<String> = []
        /// The systemd state of each unit, such as `active`.
        var states: [String: ServiceState] = [:]
        var disabledUnits: Set<String> = []
        var lacksKeepalived = false
    }

    /// The claim file, or nil if the host is unclaimed.
    var claimFile: HostClaimFile?
    /// The token of the machine whose data is on the disk. Nil if there is none, or if an older Slipway claimed the host.
    var mark: String?
    /// The checksum of the host's cleanup script.
    var cleanerChecksum: String?
    var tags: NetworkTags?
    /// Digest of the host's peer table and the scripts that apply it.
    var peersDigest: String?
    /// Nil if the host has no peer table, or got a new one after the survey.
    var installation: Installation?
    var wireGuardKey: WireGuardKey?
    /// The keys in the host's peer table, by `RANGE ADDRESS`. Only control plane hosts report them.
    var peerKeys: [String: WireGuardKey] = [:]
    var machineID: String?
    var isStopped = false
    /// The output of `uname -m`.
    var processor = ""
    /// The addresses of the host's links. Empty if the host lacks `ip`.
    var addresses: [IPv4Address] = []
    /// The addresses that are DHCP leases.
    var dynamicAddresses: [IPv4Address] = []

    var architecture: Architecture? { ["x86_64": Architecture.amd64, "aarch64": .arm64][processor] }

    /// Whether any of a node's services may be running. A host without a table of peers doesn't report them.
    var runsNode: Bool {
        guard let states = installation?.states else { return !isStopped }
        return Self.nodeUnits.contains { states[$0]?.isStopped == false }
    }

    /// Returns whether the disk has the data of the machine with this token.
    func hasData(ofMachine token: String) -> Bool { (claimFile?.token ?? mark) == token }

    /// - Throws: `.refused` if the claim file is unreadable, since such a host is neither free nor identifiable.
    init(_ output: String) throws {
        guard output.utf8.count <= Self.maximumBytes else {
            throw SlipwayError(.refused, doing: Self.readingClaimFile, cause: "the host printed more than \(Self.maximumBytes >> 20) MiB")
        }
        let facts = HostLines(output)
        if let text = facts.first("receipt") {
            claimFile = try? JSONDecoder().decode(HostClaimFile.self, from: Data(text.utf8))
            guard claimFile?.formatVersion == HostClaimFile.currentFormatVersion, claimFile?.hasPlainNames == true else {
                throw SlipwayError(
                    .refused, doing: Self.readingClaimFile, cause: "\(HostClaimFile.path) is damaged, or a later Slipway has written it",
                    hint: "use the newest version that has worked on the host")
            }
        }
        tags = facts.first("tags").flatMap { try? JSONDecoder().decode(NetworkTags.self, from: Data($0.utf8)) }
        mark = facts.first("mark")
        cleanerChecksum = facts.first("cleaner")
        peersDigest = facts.first("peers")
        if facts.first("installed") != nil {
            var found = Installation(executables: Set(facts.all("executable")))
            for row in facts.rows("checksum") where row.count == 2 { found.checksums[row[1]] = row[0] }
            for row in facts.rows("unit") where row.count >= 2 {
                found.states[row[0]] = ServiceState(rawValue: row[1])
                if row.last == "disabled" { found.disabledUnits.insert(row[0]) }
            }
            found.lacksKeepalived = facts.all("lacks").contains("keepalived")
            installation = found
        }
        wireGuardKey = facts.first("wireguard-key").flatMap(WireGuardKey.init)
        for row in facts.rows("peer-key") where row.count == 3 { peerKeys["\(row[0]) \(row[1])"] = WireGuardKey(row[2]) }
        machineID = facts.first("machine-id")
        isStopped = facts.first("stopped") != nil
        processor = facts.first("processor") ?? ""
        for row in facts.rows("address") {
            guard let address = row.first.flatMap({ IPv4Address($0) }) else { continue }
            addresses.append(address)
            if row.last == "dynamic" { dynamicAddresses.append(address) }
        }
    }
}

extension HostClaimFile {
    /// Whether its names are ones that Slipway could have written. They end up in suggested commands.
    fileprivate var hasPlainNames: Bool { [cluster.name, cluster.uid, machine].allSatisfy(\.isShortWord) }
}

/// A WireGuard public key. It comes from one host and goes into the configuration of all others, so its form is checked.
struct WireGuardKey: Sendable, Equatable {
    let base64: String

    init?(_ text: String) {
        guard let bytes = Data(base64Encoded: text), bytes.count == 32 else { return nil }
        base64 = bytes.base64EncodedString()
    }
}

/// The output of a script that prints `KEY VALUE` for each fact.
struct HostLines: Sendable {
    private var values: [Substring: [String]] = [:]

    init(_ output: String) {
        for line in output.split(separator: "\n") {
            let key = line.prefix { $0 != " " }
            values[key, default: []].append(String(line.dropFirst(key.count + 1)))
        }
    }

    func all(_ key: Substring) -> [String] { values[key] ?? [] }
    func first(_ key: Substring) -> String? { values[key]?.first }
    func number(_ key: Substring) -> Int? { first(key).flatMap { Int($0) } }
    /// Returns each value of `key`, split into words.
    func rows(_ key: Substring) -> [[String]] { all(key).map { $0.split(separator: " ").map(String.init) } }
}
