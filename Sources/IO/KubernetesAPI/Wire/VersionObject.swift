/// The fields of the `/version` response that Slipway reads.
struct VersionObject: Decodable, Sendable {
    /// The version, including the leading `v`.
    var gitVersion: String
}
