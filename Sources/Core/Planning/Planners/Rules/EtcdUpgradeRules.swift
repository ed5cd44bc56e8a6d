import Bootstrap
public import ClusterModel

/// The etcd version changes that preserve its data. A pin, a different mirror or a Kubernetes upgrade can each change the version.
public enum EtcdUpgradeRules {
    /// Members that were promoted from learners become learners again under 3.6 if they come from an older release than this.
    private static let oldestBefore36 = ComponentVersion(major: 3, minor: 5, patch: 26)

    /// - Throws: `.refused` for an older minor release, or for a newer one that etcd can't upgrade to directly.
    public static func check(from running: ComponentVersion, to wanted: ComponentVersion, on machine: String, of cluster: String) throws {
        guard let obstacle = obstacle(from: running, to: wanted) else { return }

        let pin = obstacle.pin
        throw SlipwayError(
            .refused, at: Address(.etcd, machine), doing: "changing etcd from \(running) to \(wanted)", cause: obstacle.cause,
            hint: "\(slipway: "set cluster \(cluster) components.etcd.version=\(pin)"), then \(slipway: "update cluster \(cluster) --yes")")
    }

    /// Returns why etcd can't make this change, and the version to pin instead. Nil if it can.
    private static func obstacle(from running: ComponentVersion, to wanted: ComponentVersion) -> (cause: String, pin: String)? {
        let isDowngrade = (wanted.major, wanted.minor) < (running.major, running.minor)
        if isDowngrade {
            return ("etcd can't go back to an older minor release", "\(running)")
        }

        let skipsMinor = wanted.major != running.major || wanted.minor > running.minor + 1
        if skipsMinor {
            return ("etcd can't skip a minor release", "\(running.major).\(running.minor + 1).PATCH")
        }

        let isTooOldFor36 = running < oldestBefore36 && running.minor == oldestBefore36.minor
        if isTooOldFor36, wanted.minor > running.minor {
            return ("etcd must run \(oldestBefore36) or later before it goes to 3.6", "\(oldestBefore36)")
        }
        return nil
    }

    /// Returns the change of etcd's minor release that the state's spec asks of a member which keeps its Kubernetes release, if any.
    public static func minorUpgrade(of state: ClusterState, seen: Observation) throws -> (from: ComponentVersion, to: ComponentVersion)? {
        for entry in state.machines.controlPlane {
            guard let facts = seen.hosts[entry.name]?.facts else { continue }
            guard let release = state.version(of: entry), facts.binaries == release else { continue }
            guard let running = NodeBinaries.etcdVersion(in: facts.companions ?? []) else { continue }
            guard let wanted = try state.desired.spec.companions(for: release)?.etcd else { continue }

            if wanted.minor > running.minor {
                return (running, wanted)
            }
        }
        return nil
    }

    /// Refuses a newer minor release for stopped members, which would get it as they start, before a backup could be taken.
    /// - Parameters:
    ///   - state: the state with the spec that is about to be applied.
    ///   - applied: the spec that was applied last. It stands in for the versions that stopped machines can't report.
    public static func checkStopped(_ state: ClusterState, applied: ClusterSpec) throws {
        for entry in state.machines.controlPlane {
            guard let release = state.version(of: entry) else { continue }
            guard let running = try applied.companions(for: release)?.etcd else { continue }
            guard let wanted = try state.desired.spec.companions(for: release)?.etcd else { continue }
            guard wanted.minor > running.minor else { continue }

            throw SlipwayError(
                .refused, at: Address(.etcd, state.name), doing: "changing etcd from \(running) to \(wanted)",
                cause: "this can't be undone, and no backup can be taken while the control plane is stopped",
                hint: "start it with its current versions: \(slipway: "start cluster \(state.name) --yes"); then run the same command again"
            )
        }
    }

    static func warnings(_ input: PlanningInput) throws -> [Advice] {
        var state = input.state
        state.desired = input.desired
        guard let upgrade = try minorUpgrade(of: state, seen: input.observation) else { return [] }

        var warnings: [Advice] = ["etcd goes from \(upgrade.from) to \(upgrade.to), which can't be undone: a backup is taken first"]
        if state.machines.controlPlane.count == 1 {
            warnings.append("the API does not answer while the only etcd member restarts")
        }
        return warnings
    }

    /// Checks each member's path from its running version to the one for its own Kubernetes release, and from there to the one for the
    /// spec's.
    static func check(_ input: PlanningInput) throws {
        let spec = input.desired.spec
        for entry in input.state.machines.controlPlane {
            let installed = input.observation.hosts[entry.name]?.facts?.companions ?? []
            guard var current = NodeBinaries.etcdVersion(in: installed) else { continue }

            for release in [entry.version, spec.kubernetesVersion].compactMap(\.self) {
                guard let next = try spec.companions(for: release)?.etcd else { continue }
                try check(from: current, to: next, on: entry.name, of: input.state.name)
                current = next
            }
        }
    }
}
