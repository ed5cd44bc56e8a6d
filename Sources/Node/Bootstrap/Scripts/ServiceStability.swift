public import ClusterModel

/// Watches restarted services for crash loops. A program with a bad setting can pass a health check and exit a moment later.
public struct ServiceStability: Sendable {
    public enum Verdict: Sendable, Equatable {
        case stable
        case waiting(for: NodeService)
        case crashing(NodeService)
    }

    /// How many consecutive samples, a second apart, must show the same process.
    public static let stableSamples = 15
    /// How many crashes count as a loop. A few are normal while the API comes back.
    private static let allowedCrashes = 4

    private let services: [NodeService]
    private var last: [NodeService: (restarts: Int, samples: Int)] = [:]
    /// The restart count of each service when it became the first unstable one.
    private var baseline: [NodeService: Int] = [:]

    /// - Parameter services: The services in start order. Crashes of one don't count while an earlier one is unstable.
    public init(_ services: [NodeService]) { self.services = services }

    public var script: HostScript {
        let units = services.map(\.unit).joined(separator: " ")
        return HostScript(.watchServices(services), "systemctl show --property=Id,ActiveState,NRestarts -- \(units)")
    }

    /// The first service that hasn't stayed up yet.
    public var unstable: NodeService? { services.first { last[$0].map { $0.samples < Self.stableSamples } == true } }

    /// Returns the services that have crashed since they were last started, given one output of `script`.
    public static func crashed(among services: [NodeService], in output: String) -> [NodeService] {
        let failing = units(in: output).filter { $0["ActiveState"] == "failed" || $0["NRestarts"].flatMap { Int($0) } ?? 0 > 0 }
        return services.filter { service in failing.contains { $0["Id"] == service.unit[...] } }
    }

    private static func units(in output: String) -> [[Substring: Substring]] {
        output.split(separator: "\n\n").map { block in
            Dictionary(block.split(separator: "\n").map { $0.split(separator: "=") }.filter { $0.count == 2 }.map { ($0[0], $0[1]) }) { $1 }
        }
    }

    /// Records one output of `script`. Stopped services are ignored.
    public mutating func record(_ output: String) -> Verdict {
        let units = Self.units(in: output)
        var verdict = Verdict.stable
        for service in services {
            guard let unit = units.first(where: { $0["Id"] == service.unit[...] }) else { continue }
            let state = unit["ActiveState"].map { ServiceState(rawValue: String($0)) }
            guard state != .inactive else { continue }
            let restarts = unit["NRestarts"].flatMap { Int($0) } ?? 0
            let isSteady = state == .active && last[service]?.restarts == restarts
            let samples = isSteady ? (last[service]?.samples ?? 0) + 1 : 0
            last[service] = (restarts, samples)
            guard verdict == .stable, samples < Self.stableSamples else { continue }
            let first = baseline[service] ?? restarts
            baseline[service] = first
            verdict =
                unit["ActiveState"] == "failed" || restarts - first >= Self.allowedCrashes ? .crashing(service) : .waiting(for: service)
        }
        return verdict
    }
}
