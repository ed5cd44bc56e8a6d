import Bootstrap
import Foundation

extension HostsCluster {
    /// Breaks the files and units that the hosts provider itself installed on a host, and follows the advice of `validate`.
    ///
    /// They are whatever the host has besides a node's files, and `spare` doesn't, so a new one can't be left out.
    func expectRepairOfOwnItems(on host: Host, spare: Host) async throws {
        func lines(_ script: String, on host: Host) async throws -> Set<String> {
            Set(try await mock.on(host, "\(script) 2>/dev/null || true").split(separator: "\n").map(String.init))
        }
        let listing = "find \(NodePaths.scripts) \(NodePaths.units) /etc/sysctl.d -maxdepth 1 -type f -name '*slipway*'"
        let delivered = try await lines("cut -c 67- \(ContentManifest.checksumsPath)", on: host)
        let foreign = try await lines(listing, on: spare)
        let files = try await lines(listing, on: host).subtracting(delivered).subtracting(foreign).sorted()
        let units = files.filter { $0.hasPrefix(NodePaths.units) }.map { URL(filePath: $0).lastPathComponent }
        let list = units.joined(separator: " ")
        let enabled = try await lines("for u in \(list); do [ $(systemctl is-enabled $u) != enabled ] || echo $u; done", on: host).sorted()
        // Timers and sockets start the services when they are needed.
        let lasting = units.filter { !$0.hasSuffix(".service") }
        let rounds: [(names: [String], script: (String) -> String)] = [
            (files, { "echo >>\($0)" }), (enabled, { "systemctl disable --quiet --no-reload \($0)" }),
            (lasting, { "systemctl stop \($0)" }),
        ]
        for (names, script) in rounds {
            try check(!names.isEmpty, "there is nothing to break among \(files)")
            _ = try await mock.on(host, "set -e\n" + names.map(script).joined(separator: "\n"))
            let report = try await slipway("validate", "cluster", name, "-o", "json").expect(2).json(Store.Report.self)
            for item in names {
                let command = report.problems.first { $0.cause.contains(item) }?.command
                try check(command == ["update", "cluster", name, "--yes"], "validate has no command for \(item):\(report.text)")
            }
            try await slipway("update", "cluster", name, "--yes").expect(0)
            try await slipway("validate", "cluster", name, "--wait", "3m").expect(0)
            harness.say("repaired \(names.count) items")
        }
    }
}
