import Bootstrap
import ClusterModel

extension Validation.View {
    /// Returns a problem for each kind of damage on a machine.
    func damage(_ facts: HostFacts, at address: Address) -> [Problem] {
        DamagedItem.Kind.allCases.compactMap { kind in
            let names = facts.damaged(kind).joined(separator: ", ")
            guard !names.isEmpty else { return nil }
            // A machine that shares the host's kernel can't load modules.
            let isOnHost = kind == .module && desired.spec.cloud.provider.traits.sharesHost
            return Problem(address, kind.cause(names), isOnHost ? "load it on this computer: sudo modprobe br_netfilter" : update)
        }
    }
}

extension DamagedItem.Kind {
    fileprivate func cause(_ names: String) -> String {
        switch self {
        case .file: "files are missing or were changed: \(names)"
        case .binary: "binaries are missing or were changed: \(names)"
        case .image: "the pause image \(names) is missing, so no pod can start"
        case .addonImage: "images that Slipway imported are missing: \(names)"
        case .module: "the kernel module \(names) isn't loaded, so pods can't reach Services on their own node"
        case .sysctl: "kernel settings were changed: \(names)"
        case .certificate: "kubelet's client certificate is missing, damaged, or of another node or cluster: \(names)"
        case .strayNetwork: "another network's configuration takes precedence over Slipway's: \(names)"
        case .disabledUnit: "units are disabled, and won't start at the next boot: \(names)"
        case .stoppedUnit: "units are stopped: \(names)"
        case .bridge: "the pod bridge \(names) was deleted or changed, so pods are cut off"
        case .generatedFile: "\(names) is missing or has no name server, so new pods don't start or can't look up names"
        case .egressRule: "the \(names) rule for its pods is missing, so they can't reach anything outside the cluster"
        case .outdated: "its \(names) is outdated"
        }
    }
}
