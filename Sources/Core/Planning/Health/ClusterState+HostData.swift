public import ClusterModel

/// Advice on the data that hosts have lost, or have kept after their removal.
extension ClusterState {
    /// Returns the warning for a volume whose data isn't on its host.
    public func warning(about volume: WaitingVolume, on machine: DesiredMachine) -> Advice {
        "\(volume.cause(on: machine)): \(remedy(for: volume.folder))"
    }

    func remedy(for folder: HostVolume.Folder) -> Advice {
        let consent: ShellCommand = "\(kubectl) annotate pv \(folder.volume) \(HostVolume.consentAnnotation)=true"
        return "copy the data back to that folder, or accept an empty volume: \(command: consent); "
            + "then: \(slipway: "update cluster \(name) --yes")"
    }

    /// Returns how to give a volume whose node is gone to another host.
    /// - Parameter address: that host's address, if it is known.
    public func adviceToCopy(_ folder: HostVolume.Folder, to address: IPv4Address?) -> Advice {
        let host = address.map { "\($0)" }
        let label: ShellCommand = "\(kubectl) label pv \(folder.volume) --overwrite \(HostVolume.destinationLabel)=\(host ?? "ADDRESS")"
        return "copy \(TerminalText.clean(folder.path)) to the same path on \(host ?? "another host"), and say so: \(command: label); "
            + "then: \(slipway: "update cluster \(name) --yes")"
    }

    /// Returns how to clean a removed host that Slipway can't log in to.
    public func adviceToCleanByHand(_ address: String) -> Advice {
        "run slipway-clean-host --yes on it or erase its disk, then: \(slipway: "clean host \(name) \(address) --forget --yes")"
    }
}

extension WaitingVolume {
    func cause(on machine: DesiredMachine) -> String {
        "\(folder.title) has no data in \(TerminalText.clean(folder.path)) on \(machine.host.map { "\($0.address)" } ?? machine.name), "
            + "so its pod waits"
    }
}

extension HostVolume.Folder {
    var title: String { claim.map { "the volume of claim \($0)" } ?? "the volume \(volume)" }
}
