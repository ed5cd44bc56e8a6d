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
    /// A host has to leave before it can join again, or before it can be the spare of the next replacement.
    case hostInUse = "host-in-use"
    /// A machine has to be created or started before it can be changed in place.
    case machineNotRunning = "machine-not-running"
    /// Lost control plane machines have to be replaced before others leave.
    case controlPlaneRepair = "control-plane-repair"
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
        case .hostInUse: "a host has to be released before it can be used again"
        case .machineNotRunning: "a machine has to run before it can be changed in place"
        case .controlPlaneRepair: "the lost control plane machines have to be replaced first"
        case .networkZones: "the network changes after the machines have moved"
        }
    }
}
