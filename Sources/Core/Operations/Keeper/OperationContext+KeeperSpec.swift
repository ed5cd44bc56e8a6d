import ClusterModel
import StateStore

extension OperationContext {
    /// Rejects a spec whose keepers would use a different store than this command, or couldn't decrypt its secrets.
    /// - Throws: `.invalidSpec`
    func checkKeeper(of cluster: Cluster) throws {
        guard let keeper = cluster.spec.keeper else { return }
        func refusal(_ cause: String, _ hint: Advice) -> SlipwayError {
            SlipwayError(.invalidSpec, at: Address(.cluster, cluster.name), doing: "checking the spec", cause: cause, hint: hint)
        }
        guard keeper.folder?.url == store.location else {
            throw refusal(
                "keeper.store is \(keeper.store), and the cluster's store is \(store.location)",
                "name the same bucket and prefix in both, or leave keeper out; \(slipway: "state move") brings a cluster into a bucket")
        }
        guard let key = keeper.kmsKey, let bucket = store as? S3StateStore, bucket.key.kms == nil else { return }
        throw refusal(
            "keeper.kmsKey is \(key), and this command has no KMS key",
            "add --kms-key; if another key encrypts the secrets, first: "
                + "\(slipway: "state rotate-key \(cluster.name) --new-kms-key \(key)")")
    }
}
