extension ClusterSpec {
    /// The advice for a host whose removal needs no other edit.
    public static let plainHostRemoval = "remove its line from the spec"

    /// Returns the edits that take one host out of a pool or the control plane, and leave a valid spec.
    public func hostRemovalAdvice(in poolName: String) -> String {
        guard let listed = hosts(of: poolName)?.count, listed > 0 else { return Self.plainHostRemoval }
        let left = listed - 1
        let pool = pools.first { $0.name == poolName }
        // The control plane and an autoscaled pool can't be empty.
        if left == 0, pool == nil || pool?.scales == true { return "list another host in its place" }

        let path = pool == nil ? "controlPlane" : "pools.\(poolName)"
        var sizes: [(field: String, value: Int)] = [("count", pool?.count ?? controlPlane.count)]
        if let pool, let maximum = pool.maximum { sizes = [("min", pool.minimum ?? 0), ("max", maximum)] }
        let fields: [String] = sizes.filter { $0.value > left }.map { "\(path).\($0.field)" }
        var edits = [Self.plainHostRemoval]
        if !fields.isEmpty { edits.append("set \(fields.joined(separator: " and ")) to \(left)") }
        if let pool, pool.update.strategy == .replace, left <= pool.count { edits.append("set \(path).update.strategy to inPlace") }
        return edits.joined(separator: " and ")
    }
}
