import ClusterModel

/// Rules for the control plane and for pools.
extension SpecRules {
    /// etcd gets slower with each member, and its documentation advises against more than seven.
    static let maximumControlPlaneNodes = 7
    /// The largest cluster that Kubernetes is tested with.
    static let maximumMachines = 5000
    static let soakTimes = Seconds(0)...Seconds(86_400)
    static let drainTimeouts = Seconds(1)...Seconds(86_400)

    mutating func checkControlPlane() {
        let controlPlane = spec.controlPlane
        let count = controlPlane.count
        let countPath = controlPlaneCountPath
        checkTaints(controlPlane.taints ?? [], at: .controlPlane.field("taints"), isForControlPlane: true)
        // The zones and sizes of existing hosts have their own rules.
        let createsMachines = !cloud.listsHosts
        if createsMachines { checkZones(controlPlane.zones, at: .controlPlaneZones) }
        checkMachineNames(pool: MachineRole.controlPlanePool, zones: controlPlane.zones, at: .name)
        if count < 1 {
            let example: Advice = cloud.listsHosts && controlPlane.hosts?.isEmpty == true ? "list its hosts, for example [10.0.0.11]" : "1"
            error(countPath, "a cluster has at least one control plane node, not \(count)", example, related: [.controlPlaneZones])
        } else if count > Self.maximumControlPlaneNodes {
            error(
                countPath, "\(count) control plane nodes are too many: every write waits for a quorum of them",
                "at most \(Self.maximumControlPlaneNodes)", related: [.controlPlaneZones])
        } else if count.isMultiple(of: 2), cloud.listsHosts {
            // The owner of a dead host may have no other. The planner refuses the count unless the cluster is shrinking to it.
            warning(
                countPath, "an even number of control plane nodes (\(count)) survives no more failures than \(count - 1)",
                "use it only until a lost host is replaced; a new cluster needs 1, 3 or 5", related: [.controlPlaneHosts])
        } else if count.isMultiple(of: 2) {
            error(
                countPath, "an even number of control plane nodes (\(count)) survives no more failures than \(count - 1)", "1, 3 or 5",
                related: [.controlPlaneZones])
        } else if createsMachines, count >= 3 {
            // The fullest zone holds count / zones machines, rounded up.
            let zones = max(1, min(controlPlane.zones.count, count))
            if !EtcdQuorum(voters: count).isMet(by: count - (count + zones - 1) / zones) {
                warning(
                    .controlPlaneZones, "the control plane does not survive the loss of a zone", "spread it over three zones",
                    related: [.controlPlaneCount])
            }
        }
        if createsMachines, count >= 1, count < controlPlane.zones.count, isWritten(.controlPlaneCount) {
            warning(
                .controlPlaneZones,
                "\(controlPlane.zones.count) zones for \(TerminalText.counted(count, "control plane node")): some stay empty",
                related: [.controlPlaneCount])
        }
        if createsMachines { checkInstanceType(controlPlane.instanceType, at: .controlPlaneInstanceType) }
    }

    /// The field to report a bad count at. A default count derives from the zones or the hosts.
    private var controlPlaneCountPath: FieldPath {
        if cloud.listsHosts, !isWritten(.controlPlaneCount) { return .controlPlaneHosts }
        return isWritten(.controlPlaneCount) || !isWritten(.controlPlaneZones) ? .controlPlaneCount : .controlPlaneZones
    }

    mutating func checkPools() {
        var names: Set<String> = []
        for (index, pool) in spec.pools.enumerated() {
            let path = FieldPath.pools.index(index)
            let namePath = path.field("name")
            if [MachineRole.controlPlanePool, MachineRole.bastionPool].contains(pool.name) {
                let whose = pool.name == MachineRole.bastionPool ? "bastions" : "the control plane's machines"
                error(namePath, "no pool may be called '\(pool.name)': the name is reserved for \(whose)", "for example 'nodes'")
            } else {
                error(namePath, SpecName.problem(pool.name, what: "a pool's name"))
                checkMachineNames(pool: pool.name, zones: pool.zones, at: namePath)
            }
            if !names.insert(pool.name).inserted {
                error(namePath, "there are two pools called \(TerminalText.quoted(pool.name))", "give each pool a name of its own")
            }
            checkMachines(of: pool, at: path)
            checkLabels(pool.labels, at: path.field("labels"))
            checkTaints(pool.taints, at: path.field("taints"))
            checkSpot(of: pool, at: path)
            checkScaling(of: pool, at: path)
            checkUpdate(of: pool, at: path.field("update"))
        }
        if spec.pools.allSatisfy({ $0.count == 0 }), !spec.controlPlane.runsWorkloads {
            warning(
                .pools, "the cluster has no machines besides its control plane: nothing can run on it",
                "a pool with a count, or controlPlane.taints: []",
                related: spec.pools.indices.map { FieldPath.pools.index($0).field("count") })
        }
        let machines = spec.pools.reduce(min(spec.controlPlane.count, Self.maximumMachines)) { $0 + Self.bounded($1.largestSize) }
        if machines > Self.maximumMachines {
            error(.pools, "the cluster has more machines than Kubernetes is designed for", "at most \(Self.maximumMachines) in all")
        }
    }

    private mutating func checkMachines(of pool: PoolSpec, at path: FieldPath) {
        let zonesPath = path.field("zones")
        let countPath = path.field("count")
        let createsMachines = !cloud.listsHosts
        // Inherited zones were already checked on the control plane.
        if createsMachines, isWritten(zonesPath) || pool.zones != spec.controlPlane.zones { checkZones(pool.zones, at: zonesPath) }
        if pool.count < 0 {
            error(countPath, "a pool cannot have \(pool.count) machines", "0 or more")
        } else if pool.count > Self.maximumMachines {
            error(countPath, "\(pool.count) machines are more than Kubernetes is designed for", "at most \(Self.maximumMachines)")
        } else if createsMachines, pool.count > 0, pool.count < pool.zones.count {
            let place = isWritten(zonesPath) ? zonesPath : countPath
            warning(
                place, "\(pool.zones.count) zones for \(TerminalText.counted(pool.count, "machine")): some stay empty",
                related: [zonesPath, countPath])
        }
        if createsMachines { checkInstanceType(pool.instanceType, at: path.field("instanceType")) }
    }

    private mutating func checkUpdate(of pool: PoolSpec, at path: FieldPath) {
        let update = pool.update
        let surgePath = path.field("maxSurge")
        let unavailablePath = path.field("maxUnavailable")
        let count = Self.bounded(pool.count)
        for (value, place) in [(update.maxSurge, surgePath), (update.maxUnavailable, unavailablePath)] {
            switch value {
            case .count(let number) where number < 0 || number > Self.maximumMachines:
                error(place, "\(number) is out of range", "0 to \(Self.maximumMachines)")
            case .percent(let share) where !(0...100).contains(share): error(place, "\(share)% is out of range", "0% to 100%")
            default: break
            }
        }
        if count > 0, update.strategy == .replace, update.maxSurge.count(of: count, roundingUp: true) == 0,
            update.maxUnavailable.count(of: count, roundingUp: false) == 0
        {
            let place = isWritten(unavailablePath) && !isWritten(surgePath) ? unavailablePath : surgePath
            error(
                place,
                "with a surge of \(update.maxSurge) and \(update.maxUnavailable) unavailable of \(TerminalText.counted(count, "machine")) no update can begin",
                "one of maxSurge and maxUnavailable must allow one machine",
                related: [surgePath, unavailablePath, path.parent?.field("count") ?? path])
        }
        if let soak = update.soak, !Self.soakTimes.contains(soak) {
            error(
                path.field("soak"), "a soak time of \(soak) is out of range", "\(Self.soakTimes.lowerBound) to \(Self.soakTimes.upperBound)"
            )
        }
        if !Self.drainTimeouts.contains(update.drainTimeout) {
            error(
                path.field("drainTimeout"), "a drain timeout of \(update.drainTimeout) is out of range",
                "\(Self.drainTimeouts.lowerBound) to \(Self.drainTimeouts.upperBound)")
        }
    }

    /// Clamps a count, so that sums of invalid counts can't overflow.
    static func bounded(_ count: Int) -> Int { min(max(count, 0), maximumMachines + 1) }
}
