import ClusterModel

/// Converts each node instance group to a pool.
extension Conversion {
    mutating func convertPool(_ group: KopsObject) throws {
        let name = poolName(for: group)
        let type = currentType(of: group) ?? provider.traits.defaultInstanceType
        let zones = try convertZones(of: group, to: "pools[].zones")
        let (count, maximum) = convertSize(of: group)
        var pool = PoolSpec(name: name, zones: zones, count: count, instanceType: type)
        if maximum != nil {
            pool.minimum = count
            pool.maximum = maximum
        }
        ledger.record(group.root["metadata.name"], name == group.name ? .carried("pools[].name") : .changed("the pool is called \(name)"))
        ledger.record(group.spec["role"], .carried("pools"))
        if provider.traits.hasSpotInstances {
            pool.spot = convertSpot(of: group)
            pool.otherInstanceTypes = convertOtherTypes(of: group, besides: type)
        }
        convertType(of: group, to: type, others: pool.otherInstanceTypes ?? [], at: "pools[].instanceType")
        pool.labels = convertLabels(of: group)
        pool.taints = convertTaints(of: group)
        pool.update = convertUpdate(of: group, count: count)
        cluster.spec.pools.append(pool)
    }

    private mutating func convertSize(of group: KopsObject) -> (count: Int, maximum: Int?) {
        let least = group.spec["minSize"]
        let most = group.spec["maxSize"]
        let given: Int? = least.number.flatMap { number in Self.validationError(to: { Self.fit(number, into: &$0) }) == nil ? number : nil }
        // kops' default when `minSize` is missing.
        let count: Int = given ?? 2
        if given == nil { ledger.choose("the pool starts with \(count) machines", for: least, of: group) }
        guard let maximum = most.number, maximum > count, isAutoscaled(group), hasRoom(for: maximum) else {
            if given != nil { ledger.record(least, .carried("pools[].count")) }
            if most.number == count {
                ledger.record(most, .carried("pools[].count"))
            } else if most.number != nil {
                ledger.record(most, .lost("count is \(count): set it to the machines that run today, or scale with min and max"))
            }
            return (count: count, maximum: nil)
        }
        ledger.record(most, .carried("pools[].max"))
        if keepsAddons(group) {
            ledger.record(least, .changed("min is 1: some pool must keep a machine for the add-ons"))
            return (count: 1, maximum: maximum)
        }
        if given != nil { ledger.record(least, .carried("pools[].min")) }
        return (count: count, maximum: maximum)
    }

    /// Returns whether the group must keep a machine for add-ons. If all groups can scale to zero, the first untainted one does, or else
    /// the first one.
    private func keepsAddons(_ group: KopsObject) -> Bool {
        let all: [KopsObject] = groups(.node)
        guard all.allSatisfy({ $0.spec["minSize"].number == 0 }), cluster.spec.pools.allSatisfy({ $0.count == 0 }) else { return false }
        func isOpen(_ other: KopsObject) -> Bool {
            let most: Int = other.spec["maxSize"].number ?? 0
            return most > 0 && isAutoscaled(other) && other.spec["taints"].children.isEmpty
        }
        return isOpen(group) || !all.contains { isOpen($0) }
    }

    /// Returns whether kops' cluster-autoscaler manages the group. If not, the group keeps its size regardless of `maxSize`.
    func isAutoscaled(_ group: KopsObject) -> Bool {
        let isManaged: Bool = group.spec["manager"].text == "Karpenter"
        return old["clusterAutoscaler.enabled"].flag == true && group.spec["autoscale"].flag != false && !isManaged
    }

    /// Returns whether this many machines fit alongside the pools converted so far, at their maximum sizes.
    private func hasRoom(for machines: Int) -> Bool {
        let others: Int = cluster.spec.pools.reduce(cluster.spec.controlPlane.count) { $0 + $1.largestSize }
        let (all, overflows) = others.addingReportingOverflow(machines)
        return !overflows && Self.validationError(to: { Self.fit(all, into: &$0) }) == nil
    }

    /// Sets the trial pool's count, with a pod range large enough for any count.
    private static func fit(_ count: Int, into trial: inout Cluster) {
        trial.spec.pools[0].count = count
        trial.spec.network.podCIDR = widePodRanges[0]
    }

    private mutating func convertSpot(of group: KopsObject) -> Bool {
        let policy = group.spec["mixedInstancesPolicy"]
        let price = group.spec["maxPrice"]
        let shares = [policy["onDemandBase"], policy["onDemandAboveBase"]]
        // AWS's defaults: a base of zero, and 100% on-demand above it.
        let base = shares[0].number ?? 0
        let percent = shares[1].number ?? 100
        let isSpot = policy.exists ? base == 0 && percent == 0 : price.text != nil
        if isSpot || percent == 100 {
            for share in shares where share.number != nil { ledger.record(share, .carried("pools[].spot")) }
        }
        if price.text != nil {
            let note = isSpot ? "the pool is spot, without a price limit: watch the bill" : "the pool is on demand: add one with spot: true"
            ledger.record(price, .lost(note))
        }
        return isSpot
    }

    /// Returns the group's other valid instance types, or nil if there are none.
    private mutating func convertOtherTypes(of group: KopsObject, besides first: String) -> [String]? {
        var others: [String] = []
        for type in Self.instanceTypes(of: group) where type != first && !others.contains(type) {
            if Self.validationError(to: { $0.spec.pools[0].instanceType = type }) == nil { others.append(type) }
        }
        for item in group.spec["mixedInstancesPolicy.instances"].children where others.contains(item.text ?? "") {
            ledger.record(item, .carried("pools[].otherInstanceTypes"))
        }
        return others.isEmpty ? nil : others
    }

    private mutating func convertLabels(of group: KopsObject) -> [String: String] {
        var labels: [String: String] = [:]
        for label in group.spec["nodeLabels"].children where label.field != nil {
            let value = label.text ?? ""
            if let validationError = Self.validationError(to: { $0.spec.pools[0].labels = [label.key: value] }) {
                ledger.record(label, .lost(validationError))
            } else {
                labels[label.key] = value
                ledger.record(label, .carried("pools[].labels"))
            }
        }
        return labels
    }

    private mutating func convertTaints(of group: KopsObject) -> [Taint] {
        var taints: [Taint] = []
        for item in group.spec["taints"].children {
            guard let taint = Self.taint(item.text ?? "") else {
                ledger.lose(all: item, "this is not KEY=VALUE:EFFECT with a valid effect: add it to the pool's taints")
                continue
            }
            let all = taints + [taint]
            if let validationError = Self.validationError(to: { $0.spec.pools[0].taints = all }) {
                ledger.record(item, .lost(validationError))
            } else {
                taints = all
                ledger.record(item, .carried("pools[].taints"))
            }
        }
        return taints
    }

    private static func taint(_ text: String) -> Taint? {
        let parts = text.split(separator: ":").map { String($0) }
        guard parts.count == 2, let effect = Taint.Effect(rawValue: parts[1]) else { return nil }
        let key = String(parts[0].prefix { $0 != "=" })
        let value = String(parts[0].dropFirst(key.count + 1))
        return Taint(key: key, value: value.isEmpty ? nil : value, effect: effect)
    }

    private mutating func convertUpdate(of group: KopsObject, count: Int) -> UpdateSpec {
        // The cluster's values are the defaults for its groups.
        let sections = [group.spec["rollingUpdate"], old["rollingUpdate"]]
        let surges = sections.map { $0["maxSurge"] }.filter { Self.amount($0) != nil }
        let gaps = sections.map { $0["maxUnavailable"] }.filter { Self.amount($0) != nil }
        var update = UpdateSpec()
        if let surge = surges.first.flatMap(Self.amount) { update.maxSurge = surge }
        // As in kops, allow one unavailable machine if no surge is allowed.
        if update.maxSurge.count(of: 1, roundingUp: true) == 0 { update.maxUnavailable = .count(1) }
        if let gap = gaps.first.flatMap(Self.amount) { update.maxUnavailable = gap }
        // kops also rounds a percentage down, but never below one machine.
        if case .percent = update.maxUnavailable, update.maxUnavailable.count(of: count, roundingUp: false) == 0 {
            update.maxUnavailable = .count(1)
        }
        let validationError = Self.validationError { trial in
            Self.fit(count, into: &trial)
            trial.spec.pools[0].update = update
        }
        for field in surges + gaps { ledger.record(field, .ignored("each pool has a value of its own")) }
        let verdict: Verdict = validationError.map { Verdict.lost($0) } ?? Verdict.carried("pools[].update")
        for fields in [surges, gaps] {
            if let field = fields.first { ledger.record(field, verdict) }
        }
        if validationError == nil, gaps.isEmpty, update.maxUnavailable != UpdateSpec().maxUnavailable {
            ledger.choose("pools[].update.maxUnavailable is 1", for: group.spec["rollingUpdate.maxUnavailable"], of: group)
        }
        return validationError == nil ? update : UpdateSpec()
    }

    private static func amount(_ field: KopsValue) -> CountOrPercent? { field.text.flatMap { CountOrPercent($0) } }
}
