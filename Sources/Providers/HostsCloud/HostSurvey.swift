import ClusterModel
import Foundation

/// What every look at a cluster reads of a host (`host-survey.sh`).
struct HostSurvey: Sendable, Equatable {
    static let readingReceipt = "reading its receipt"

    /// Nil on a host that is nobody's.
    var receipt: HostReceipt?
    var tags: NetworkTags?
    /// Of its table of peers, with the scripts that apply it.
    var peersDigest: String?
    var machineID: String?
    var isStopped = false
    /// As `uname -m` has it.
    var processor = ""
    /// Those of its links. Empty on a host without `ip`.
    var addresses: [IPv4Address] = []
    /// Those that it has only for the time of a lease.
    var dynamicAddresses: [IPv4Address] = []

    var architecture: Architecture? { ["x86_64": Architecture.amd64, "aarch64": .arm64][processor] }

    /// - Throws: `.refused` for a receipt that cannot be read: such a host is neither free nor known.
    init(_ output: String) throws {
        let facts = HostLines(output)
        if let text = facts.first("receipt") {
            receipt = try? JSONDecoder().decode(HostReceipt.self, from: Data(text.utf8))
            guard receipt?.formatVersion == HostReceipt.currentFormatVersion else {
                throw SlipwayError(
                    .refused, doing: Self.readingReceipt, cause: "\(HostReceipt.path) is damaged, or a later Slipway has written it",
                    hint: "use the newest version that has worked on the host")
            }
        }
        tags = facts.first("tags").flatMap { try? JSONDecoder().decode(NetworkTags.self, from: Data($0.utf8)) }
        peersDigest = facts.first("peers")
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
    /// The words of each value.
    func rows(_ key: Substring) -> [[String]] { all(key).map { $0.split(separator: " ").map(String.init) } }
}
