import ClusterModel

extension Conversion {
    /// Converts the issuer's store. The new documents go in a folder named after the cluster's uid, so both clusters can share the bucket.
    mutating func convertTokenIssuer() {
        let field = old["serviceAccountIssuerDiscovery.discoveryStore"]
        guard let store = field.text else { return }
        if let validationError = Self.validationError(to: { $0.spec.cloud.aws?.issuerStore = store }) {
            ledger.record(field, .lost(validationError))
            return
        }
        aws.issuerStore = store
        ledger.record(
            field,
            .changed("aws.issuerStore: the bucket must be in this region and public by its policy, and roles must trust the new issuer")
        )
        let provider = old["serviceAccountIssuerDiscovery.enableAWSOIDCProvider"]
        guard let isEnabled = provider.flag else { return }
        let verdict: Verdict = isEnabled ? .carried("aws.issuerStore") : .changed("the identity provider in IAM is always created")
        ledger.record(provider, verdict)
    }
}
