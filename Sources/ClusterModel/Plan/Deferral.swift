/// Why a plan covers only the first part of a command. The rest is planned after this part has been applied.
public enum Deferral: String, Codable, Sendable, CaseIterable {
    case bastion
    case etcdStopped = "etcd-stopped"
    case certificatesExpired = "certificates-expired"
    case apiDown = "api-down"
    /// The only control plane node is resized while its API is down.
    case controlPlaneResize = "control-plane-resize"
    case restore
    case issuerSwitch = "issuer-switch"
    /// Machines have to join, leave or start before others can be changed.
    case machineOrder = "machine-order"
    /// The network keeps a zone until the last control plane machine has left it.
    case networkZones = "network-zones"

    /// Completes the sentence "The rest can't be planned yet, because ...".
    public var explanation: String {
        switch self {
        case .bastion: "the machines are unreachable without the bastion"
        case .etcdStopped: "etcd has to run before it can list its members"
        case .certificatesExpired: "etcd needs new certificates first"
        case .apiDown, .controlPlaneResize: "the API is down, and only it knows which pods run where"
        case .restore: "the restored nodes are unknown until the API is back"
        case .issuerSwitch: "all API servers have to accept the new issuer first"
        case .machineOrder: "the next machines depend on the outcome of this plan"
        case .networkZones: "the network changes after the machines have moved"
        }
    }
}
