import ClusterModel
import Foundation
import Synchronization
import Templates

@testable import HostsCloud

/// Responds to the cloud's scripts as hosts would, without running them. Every host is unclaimed and healthy until a test changes it.
final class MockHosts: HostAccess {
    struct Host: Sendable {
        var claimFile: String?
        var digest: String?
        var machineID: String?
        /// Extra lines for the inspection output.
        var facts = ""
        /// Extra lines for the survey output.
        var survey = ""
        var isSilent = false
        var refusesLogin = false
        var claimDuration: Duration?
        /// The script that installed the peer table.
        var tableScript = ""
        /// The latest script that awaited the probes of other hosts.
        var probeScript = ""
        /// The output of the check of the floating address.
        var floatingAddress = ""
        /// The output of the VRRP probe.
        var vrrp = ""
        /// The address that the operator's connections come from.
        var client = ""
        /// The output of the check of its open ports.
        var ports = ""
        /// Whether a firewall keeps the operator from the API's port.
        var blocksAPI = false
        /// Whether the stand-in for the API server is waiting for its connection.
        var hasListener = false
    }

    enum Kind: Sendable { case survey, inspect, claim, release, table, mark, other }

    private let hosts = Mutex<[IPv4Address: Host]>([:])
    private let calls = Mutex<[(kind: Kind, endpoint: HostEndpoint)]>([])

    func change(_ number: Int, _ change: (inout Host) -> Void) {
        var host = self.host(number)
        change(&host)
        let changed = host
        hosts.withLock { $0[Sample.address(number)] = changed }
    }

    static func wireGuardKey(_ number: Int) -> String { Data(repeating: UInt8(number), count: 32).base64EncodedString() }

    func host(_ number: Int) -> Host { hosts.withLock { $0[Sample.address(number)] ?? Host() } }

    /// Returns the sorted addresses of the hosts that responded to a script of this kind, with one entry per call.
    func addressesThatRan(_ kind: Kind) -> [IPv4Address] {
        calls.withLock { $0 }.filter { $0.kind == kind }.map { $0.endpoint.address }.sorted()
    }

    var lastEndpoint: HostEndpoint? { calls.withLock { $0.last?.endpoint } }

    func run(_ sent: HostScript, on endpoint: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
        let script = sent.text
        let address = endpoint.address
        let number = Int(address.rawValue & 255)
        let host = self.host(number)
        guard !host.isSilent else { throw SlipwayError(.unreachable, doing: "connecting", cause: "\(address) is silent") }
        if host.refusesLogin {
            var error = SlipwayError(.failed, doing: "logging in", cause: "\(address) rejects the login")
            error.isLoginRefused = true
            throw error
        }
        let lastLine = String(decoding: script.utf8.reversed().prefix { $0 != 10 }.reversed(), as: UTF8.self)
        var kind = Kind.other
        var output = ""
        if script.hasSuffix(HostTemplates.surveyScript) {
            kind = .survey
            if let claimFile = host.claimFile { output += "receipt \(claimFile)\n" }
            if let digest = host.digest { output += "peers \(digest)\n" }
            output += "machine-id \(host.machineID ?? address.description)\nprocessor x86_64\n" + host.survey
        } else if script == "cat \(HostClaimFile.path)" {
            return Sample.result(host.claimFile ?? "", status: host.claimFile == nil ? 1 : 0)
        } else if script.hasSuffix(HostTemplates.claimScript) {
            kind = .claim
            if let duration = host.claimDuration { try await Task.sleep(for: duration) }
            let line = script.drop { $0 != "{" }.prefix { $0 != "'" }
            change(number) { $0.claimFile = $0.claimFile ?? String(line) }
            if script.contains("ENCRYPTION=\("yes".shellQuoted)") {
                output = "wireguard-key \(Self.wireGuardKey(number))\n"
                change(number) { [output] in $0.survey += output }
            }
        } else if script.contains("lock_ours\nput_mark") {
            kind = .mark
        } else if script.contains(HostsCloud.listener.shellQuoted) {
            change(number) { $0.hasListener = true }
        } else if script.contains(HostsCloud.listenerRelease.shellQuoted) {
            change(number) { $0.hasListener = false }
        } else if script.contains("SSH_CONNECTION") {
            output = host.client + "\n"
        } else if script.hasSuffix(HostFirewall.closedPortsScript) {
            output = host.ports
        } else if script.contains("echo distant") {
            output = host.floatingAddress
        } else if script.hasSuffix(HostTemplates.releaseScript) {
            kind = .release
            change(number) { $0 = Host() }
        } else if lastLine.hasSuffix("sed 's/^/missing /'") {
            kind = .inspect
            output = Sample.inspection(of: address, time: Date().timeIntervalSince1970) + host.facts
        } else if lastLine.hasPrefix("put \"$kept/digest\"") {
            kind = .table
            change(number) { ($0.digest, $0.tableScript) = (String(lastLine.suffix(64)), script) }
        }
        if kind == .other, script.contains("cannot open a VRRP socket") { output = host.vrrp }
        if script.contains(" expect:") { change(number) { $0.probeScript = script } }
        let call = (kind: kind, endpoint: endpoint)
        calls.withLock { $0.append(call) }
        return Sample.result(output)
    }

    func checkRoute(to port: UInt16, on endpoint: HostEndpoint, isListening: Bool) async throws {
        let number = Int(endpoint.address.rawValue & 255)
        guard !host(number).blocksAPI else { throw SlipwayError(.unreachable, doing: "connecting", cause: "port \(port) is closed") }
        change(number) { $0.hasListener = false }
    }

    func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {}
    func close() async {}
}
