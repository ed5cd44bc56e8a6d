public import ClusterModel

public import struct Foundation.Date

/// The certificate that an administrator's commands and kubeconfig use.
public enum AdminCertificate {
    /// The default lifetime: 18 hours, a long working day.
    public static let defaultLifetime: Duration = .seconds(18 * 3600)
    /// The common name: the user that audit logs show.
    public static let defaultUser = "slipway-admin"
    /// The group with full access to a cluster. RBAC can't revoke it.
    public static let group = "system:masters"
}

extension ClusterSecrets {
    /// The PEM bundle that the API's certificate is verified against.
    public var apiAuthority: String { trusted(.kubernetes) }

    /// Issues a short-lived administrator certificate, and returns everything that an API client needs.
    ///
    /// - Parameters:
    ///   - url: `https://ADDRESS:PORT` of the API.
    ///   - ttl: How long the certificate is to be valid, in whole seconds.
    ///   - user: The common name.
    ///   - groups: The user's groups. If empty, only the cluster's role bindings for the user apply.
    /// - Throws: `SlipwayError` if `ttl` is not positive or `user` is not valid in a certificate.
    public func adminEndpoint(
        url: String, ttl: Duration = AdminCertificate.defaultLifetime, now: Date, user: String = AdminCertificate.defaultUser,
        groups: [String] = [AdminCertificate.group]
    ) throws -> APIEndpoint {
        let request = CertificateRequest(
            name: "admin", authority: .kubernetes, commonName: user, organizations: groups, usages: [.client])
        let issued = try issue(request, now: now, lifetime: ttl)
        return APIEndpoint(url: url, authority: apiAuthority, certificate: issued.certificatePEM, key: issued.key)
    }
}
