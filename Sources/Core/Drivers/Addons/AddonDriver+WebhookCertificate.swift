import Addons
import ClusterModel
import Foundation
import PKI

extension AddonDriver {
    /// Returns an add-on's objects with the certificate of its webhooks filled in. An existing certificate is kept.
    func addingWebhookCertificate(to objects: [JSONValue], cluster: RetryingAccess, now: Date) async throws -> [JSONValue] {
        guard let wanted = WebhookCertificate(in: objects) else { return objects }
        let keys = WebhookCertificate.keys
        let stored: JSONValue = try await cluster.get(wanted.secret)?["data"] ?? [:]
        let isComplete = [keys.authority, keys.certificate, keys.key].allSatisfy { stored[$0]?.text?.isEmpty == false }
        let data = isComplete ? stored : try Self.newCertificate(for: wanted.host, now: now)
        return objects.map { wanted.filling($0, with: data) }
    }

    /// The authority signs only this certificate and its key is discarded, so `rotate` and the cluster's secrets aren't involved.
    private static func newCertificate(for host: String, now: Date) throws -> JSONValue {
        let authority = try CertificateAuthority(commonName: "\(host) authority", now: now)
        let request = CertificateRequest(name: "webhook", authority: .kubernetes, commonName: host, dnsNames: [host], usages: [.server])
        let issued = try authority.issue(request, now: now, lifetime: CertificateAuthority.lifetime)
        let keys = WebhookCertificate.keys
        let texts = [keys.authority: authority.certificatePEM, keys.certificate: issued.certificatePEM, keys.key: issued.key.revealText()]
        return .object(texts.mapValues { .string(Data($0.utf8).base64EncodedString()) })
    }
}
