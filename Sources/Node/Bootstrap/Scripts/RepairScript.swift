public import ClusterModel

/// Scripts for the damage that delivering a machine's files doesn't repair.
public enum RepairScript {
    /// The first lines of each script.
    private static let prefix = "# Puts back what Slipway installed.\nset -eu\n"
    /// The ending that makes containerd ignore a network's configuration. The file isn't Slipway's, so it is never deleted.
    public static let disabledSuffix = ".disabled"

    /// A line of shell that deletes the leases of pod addresses whose sandbox containerd doesn't know. A lease holds its sandbox's ID.
    public static let staleLeases =
        #"ids=$(ctr -n k8s.io containers ls -q) && grep -LF "${ids:-none}" /var/lib/cni/networks/slipway/[0-9]* | xargs -r rm"#

    /// Returns a script for the items that a single command repairs, or nil if there are none.
    public static func commands(for items: [DamagedItem]) -> HostScript? {
        let lines = items.compactMap { item -> String? in
            let name = item.name.shellWord
            return switch item.kind {
            case .sysctl: KernelSetting.all.first { $0.name == item.name }.map { "echo \($0.value) >\($0.path)" }
            case .module: "modprobe -- \(name)"
            case .strayNetwork: "[ ! -e \(name) ] || mv -fT \(name) \((item.name + disabledSuffix).shellWord)"
            case .disabledUnit: "systemctl enable --no-reload --quiet \(name)"
            case .bridge: bridgeRepair
            case .file, .binary, .image, .addonImage, .certificate, .stoppedUnit, .generatedFile, .egressRule, .outdated: nil
            }
        }
        return lines.isEmpty ? nil : HostScript(.repair, prefix + lines.joined(separator: "\n"))
    }

    /// Sets the bridge up again, and reconnects the running pods as the CNI plugin did, so that they needn't restart. The kernel adds a
    /// missing route only when the link comes up.
    private static let bridgeRepair = """
        bridge=\(PodBridge.name)
        ip -4 route show dev $bridge proto kernel 2>/dev/null | grep -q . || ip link set $bridge down 2>/dev/null || :
        systemctl restart \(NodeService.podBridge.unit)
        echo 1 >/proc/sys/net/ipv4/conf/$bridge/forwarding
        for link in $(grep -ohs '"veth[0-9a-f]*"' /var/lib/cni/results/slipway-* | tr -d '"'); do
            # The pod may be gone.
            ip link set "$link" master $bridge 2>/dev/null && ip link set "$link" type bridge_slave hairpin on || :
        done
        """

    /// Returns a script to run before binaries are transferred again. A transfer skips a file with the right digest whatever its mode, and
    /// a download skips a folder that is marked as unpacked.
    public static func beforeTransfer(of binaries: [String]) -> HostScript {
        HostScript(
            .repair,
            prefix + """
                for path in \(binaries.shellWords); do
                    rm -f "${path%/*}/.archive"
                    [ ! -f "$path" ] || chmod 755 "$path"
                done
                """)
    }

    /// Returns a script that marks binaries as intact, by making the version file newer than they are.
    public static func afterTransfer(of binaries: [String]) -> HostScript {
        HostScript(.repair, prefix + "touch -c \(binaries.shellWords)\ntouch -c \(NodePaths.binariesVersion)")
    }
}

extension NodeContent {
    /// Returns the actions needed after these files changed and the machine's damaged items were put back.
    public func effects(ofChanged paths: [String], repairing facts: HostFacts) -> ContentEffects {
        var result = effects(ofChanged: paths)
        let binaries = facts.damaged(.binary)
        if facts.damagedItems.contains(where: { [.generatedFile, .egressRule].contains($0.kind) }) { result.restart.append(.kubelet) }
        let restarted = services.filter { result.restart.contains($0) || unit(of: $0, runsAnyOf: binaries) }
        result.restart = restarted
        let stopped = facts.damaged(.stoppedUnit).filter { file(at: NodePaths.unit($0)) != nil && !result.starts.contains($0) }
        result.starts += stopped
        return result
    }

    private func unit(of service: NodeService, runsAnyOf binaries: [String]) -> Bool {
        guard !binaries.isEmpty, case .text(let text)? = file(at: NodePaths.unit(service.unit))?.content else { return false }
        return text.split { $0.isWhitespace || $0 == "=" }.contains { binaries.contains(String($0)) }
    }
}
