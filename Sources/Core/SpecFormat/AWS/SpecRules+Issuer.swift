import ClusterModel

/// Rules for the issuer of the tokens with which pods assume IAM roles.
extension SpecRules {
    /// IAM limits the URL to 255 characters, including the uid and the bucket's domain.
    private static let maxIssuerLength = 200

    mutating func checkTokenIssuer(_ aws: AWSCloudSpec) {
        let backups: S3Folder? = (spec.backups?.store).flatMap { try? S3Folder($0) }
        if let store = aws.issuerStore { error(FieldPath.aws.field("issuerStore"), Self.issuerStoreProblem(store, backups: backups)) }
        if let url = aws.issuerURL { error(FieldPath.aws.field("issuerURL"), Self.issuerURLProblem(url)) }
        if aws.issuerStore == nil, aws.issuerURL == nil,
            let index = spec.addons?.firstIndex(where: { $0.name == AddonSpec.podIdentityWebhook })
        {
            error(
                FieldPath.addons.index(index).field("name"), "\(AddonSpec.podIdentityWebhook) needs an issuer whose tokens AWS accepts",
                "set cloud.aws.issuerStore or cloud.aws.issuerURL", related: [FieldPath.aws.field("issuerStore")])
        }
    }

    private static func issuerStoreProblem(_ store: String, backups: S3Folder?) -> SpecTextProblem? {
        guard store.count <= maxIssuerLength else {
            return SpecTextProblem("the issuer's URL would be too long for IAM", "at most \(maxIssuerLength) characters")
        }
        guard let folder = try? S3Folder(store) else {
            return SpecTextProblem("\(TerminalText.quoted(store)) is not a folder of a bucket", "s3://BUCKET or s3://BUCKET/PREFIX")
        }
        guard folder.bucket == backups?.bucket else { return nil }
        return SpecTextProblem("the issuer's documents are public, and this bucket holds the backups", "use a separate bucket")
    }

    private static func issuerURLProblem(_ url: String) -> SpecTextProblem? {
        let scheme = "https://"
        let parts = url.dropFirst(scheme.count).split(separator: "/", omittingEmptySubsequences: false)
        func isPlain(_ part: Substring) -> Bool {
            guard let first = part.first, first != "." else { return false }
            return part.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
        }
        let isHost: Bool = parts.first.map { $0.contains(".") && !$0.contains(where: \.isUppercase) } ?? false
        if url.hasPrefix(scheme), url.count <= maxIssuerLength, isHost, parts.allSatisfy(isPlain) { return nil }
        // Don't quote the URL: it may contain a password.
        return SpecTextProblem(
            "IAM does not accept this as an issuer URL",
            "https://HOST or https://HOST/PATH, at most \(maxIssuerLength) characters, without a port, a query or a slash at the end")
    }
}
