public import ClusterModel
import Templates

/// Tests from one machine which TCP ports accept a connection. It sends no data.
public struct ConnectionProbe: Sendable {
    public struct Target: Sendable, Hashable, CustomStringConvertible {
        public let host: String
        public let port: Int

        /// Returns nil unless the host is a name or an IPv4 address. It may come from the cluster, and becomes an argument of socat.
        public init?(host: String, port: Int) {
            guard host.wholeMatch(of: /[a-zA-Z0-9][a-zA-Z0-9.-]*/) != nil, (1...65535).contains(port) else { return nil }
            self.host = host
            self.port = port
        }

        public var description: String { "\(host):\(port)" }
    }

    private let targets: [Target]
    private let tries: Int

    public init(_ targets: [Target], tries: Int) {
        self.targets = targets.uniqued()
        self.tries = tries
    }

    public var script: HostScript {
        let names = targets.map(\.description)
        let variables = "TARGETS=\(names.joined(separator: " ").shellQuoted)\nTRIES=\(tries)\n"
        return HostScript(.openConnections(names), "# connection probe\n" + variables + NodeTemplates.connectionProbeScript)
    }

    public func closedTargets(in output: String) -> [Target] {
        let lines = Set(output.split(separator: "\n"))
        return targets.filter { lines.contains("closed \($0)") }
    }
}
