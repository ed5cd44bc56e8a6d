import ClusterModel

/// Rules for spot pools.
extension SpecRules {
    mutating func checkSpot(of pool: PoolSpec, at path: FieldPath) {
        checkOtherTypes(of: pool, at: path)
        if pool.onDemandFallback == true, !pool.spot {
            error(
                path.field("onDemandFallback"), "only a spot pool can fall back to on-demand instances", "spot: true, or leave it out",
                related: [path.field("spot")])
        }
        guard pool.spot else { return }
        guard cloud.hasSpotInstances else {
            error(
                path.field("spot"), "the cloud is \(spec.cloud.provider.rawValue): there are no spot instances",
                "spot: false, or provider: aws",
                related: [.provider])
            return
        }
        if pool.update.strategy == .inPlace {
            let strategy = path.field("update").field("strategy")
            error(
                isWritten(strategy) ? strategy : path.field("spot"),
                "spot instances cannot be stopped, so they cannot be changed in place", "strategy: replace",
                related: [path.field("spot"), strategy])
        }
    }

    private mutating func checkOtherTypes(of pool: PoolSpec, at path: FieldPath) {
        guard let others = pool.otherInstanceTypes, !others.isEmpty else { return }
        let list = path.field("otherInstanceTypes")
        guard pool.spot || cloud.sellsOutOnDemand else {
            error(list, "the cloud is \(spec.cloud.provider.rawValue): no instance type sells out", "leave them out", related: [.provider])
            return
        }
        var seen: Set<String> = [pool.instanceType]
        for (index, type) in others.enumerated() {
            checkInstanceType(type, at: list.index(index))
            guard !seen.insert(type).inserted else { continue }
            error(
                list.index(index), "the pool has \(TerminalText.quoted(type)) twice", "name each type once",
                related: [path.field("instanceType")])
        }
    }
}
