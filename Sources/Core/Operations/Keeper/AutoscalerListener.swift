import ClusterModel

/// Serves a scaler to cluster-autoscaler while it has pools. A standby keeper has none, and leaves the socket to the active one.
struct AutoscalerListener {
    let cluster: String
    let scaler: PoolScaler
    let keeper: Keeper
    private(set) var listener: Keeper.Listener?

    /// Opens or closes the socket as needed, and replaces one that was removed.
    /// - Returns: The reason that the autoscaler can't connect, or nil if it can or doesn't need to.
    @discardableResult
    mutating func update() async -> String? {
        let isNeeded = !scaler.pools.isEmpty
        if !isNeeded || listener?.isReachable() == false { await close() }
        guard isNeeded, listener == nil, let listen = keeper.listen else { return nil }
        do {
            listener = try await listen(cluster, scaler)
            keeper.say("answering cluster-autoscaler", of: cluster)
            return nil
        } catch {
            return SlipwayError(wrapping: error, doing: "listening for cluster-autoscaler").keeperText.text
        }
    }

    mutating func close() async {
        await listener?.close()
        listener = nil
    }
}
