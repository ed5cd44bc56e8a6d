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

    /// Returns how to give volumes whose node is gone to another host.
    /// - Parameter address: that host's address, if it is known.
    public func adviceToCopy(_ folders: [HostVolume.Folder], to address: IPv4Address?) -> Advice {
        let host = address.map { "\($0)" }
        let paths = folders.map { TerminalText.clean($0.path) }.joined(separator: ", ")
        let label: ShellCommand =
            "\(kubectl) label pv \(words: folders.map(\.volume)) --overwrite \(HostVolume.destinationLabel)=\(host ?? "ADDRESS")"
        return
            "copy \(paths) to the same place on \(host ?? "another host"), replacing any older copy there; then say so: \(command: label); "
            + "then: \(slipway: "update cluster \(name) --yes")"
    }

    /// Returns what is wrong with a volume's label, if it names no host of the cluster.
    func mistake(inLabelOf folder: HostVolume.Folder) -> String? {
        guard let destination = destination(of: folder) else { return nil }
        let addresses = machines.values.compactMap { $0.host?.address }.sorted().map(\.description)
        guard !addresses.contains(destination) else { return nil }
        return
            "its label \(HostVolume.destinationLabel) names \(destination), but the hosts are \(TerminalText.listed(addresses, atMost: 6))"
    }

    /// Returns how to clean a removed host that Slipway can't log in to.
    public func adviceToCleanByHand(_ address: String) -> Advice {
        "run slipway-clean-host --yes on it or erase its disk, then: \(slipway: "clean host \(name) \(address) --forget --yes")"
    }
}

extension WaitingVolume {
    func cause(on machine: DesiredMachine) -> String {
        let content = isOutdated == true ? "only an old or partial copy, marked by \(HostVolume.outdatedMark)," : "no data"
        let host = machine.host.map { "\($0.address)" } ?? machine.name
        return "\(folder.title) has \(content) in \(TerminalText.clean(folder.path)) on \(host), so its pod waits"
    }
}

extension HostVolume.Folder {
    var title: String { claim.map { "the volume of claim \($0)" } ?? "the volume \(volume)" }
}
