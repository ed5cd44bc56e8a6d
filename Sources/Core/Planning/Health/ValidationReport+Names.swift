/// The names of conditions and warnings. Scripts rely on their raw values.
extension ValidationReport.Condition {
    public enum Name: String, Codable, Sendable, CustomStringConvertible {
        case store, network, machines, logins, services, etcd, content, certificates, api, nodes, routes, addons
        case systemPods = "system-pods"
        case controllers, extensions, traffic, published, capacity, clocks, checks, deep, applications, keeper, autoscaler, warnings

        public var description: String { rawValue }
    }
}

extension ValidationReport.Warning {
    public enum Name: String, Codable, Sendable, CustomStringConvertible {
        case running, unfinished, reboot, budget, pending, edited, admission, backup, release, clock
        case pendingRoll = "pending-roll"
        case strandedVolume = "stranded-volume"
        case podRole = "pod-role"
        case dnsSpread = "dns-spread"
        case evenControlPlane = "even-control-plane"
        case singleZone = "single-zone"
        case removedHost = "removed-host"
        case openPorts = "open-ports"
        case lostImage = "lost-image"
        case exposedService = "exposed-service"
        case localBackups = "local-backups"
        case noKeeper = "no-keeper"
        case machineStatus = "machine-status"
        case unreachableService = "unreachable-service"
        case stuckDeletion = "stuck-deletion"
        case taintedNode = "tainted-node"
        case imagePull = "image-pull"
        case unenforcedPolicy = "unenforced-policy"

        public var description: String { rawValue }
    }
}
