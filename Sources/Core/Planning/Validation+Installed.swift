import Bootstrap
import ClusterModel

extension HostFacts {
    /// A cause for each kind of damage on the machine. An update repairs all of them.
    var damageCauses: [String] {
        DamagedItem.Kind.allCases.compactMap { kind in
            let names = damaged(kind).joined(separator: ", ")
            guard !names.isEmpty else { return nil }
            return switch kind {
            case .file: "changed since they were delivered: \(names)"
            case .binary: "binaries are missing or were changed: \(names)"
            case .image: "the pause image \(names) is missing, so no pod can start"
            case .sysctl: "kernel settings were changed: \(names)"
            case .certificate: "kubelet's client certificate is missing or damaged: \(names)"
            case .strayNetwork: "another network's configuration takes precedence over Slipway's: \(names)"
            case .disabledUnit: "units are disabled, and won't start at the next boot: \(names)"
            case .stoppedUnit: "units are stopped: \(names)"
            }
        }
    }
}
