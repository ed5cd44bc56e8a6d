import ClusterModel

/// The details of an access-denied error, as far as the service reports them.
public struct AWSDenial: Sendable, Equatable {
    /// The IAM action, such as `ec2:RunInstances`.
    public var permission: String
    /// The caller's ARN.
    public var principal: String?
    public var resource: String?
    /// The service's explanation, such as `no identity-based policy allows the ec2:RunInstances action`.
    public var reason: String?

    private static let codes: Set<String> = [
        "UnauthorizedOperation", "AccessDenied", "AccessDeniedException", "NotAuthorized", "UnauthorizedAccess", "AuthorizationError",
    ]

    /// Parses an error. Returns nil unless it is an access denial.
    /// - Parameter operation: the requested action, such as `ec2:RunInstances`. Used if the message names no permission.
    init?(code: String, message: String, operation: String?) {
        guard Self.codes.contains(code) else { return nil }
        // Drop the encoded part, which only AWS can decode.
        let text = message.split(separator: " Encoded authorization failure message", maxSplits: 1).first.map(String.init) ?? message
        let said = text.firstMatch(of: /(\S+) is not authorized to perform: ([A-Za-z0-9-]+:[A-Za-z0-9*]+)/)
        guard let permission = said.map({ String($0.2) }) ?? operation else { return nil }
        self.permission = permission
        principal = said.map { String($0.1) }
        resource = text.firstMatch(of: /on resource: (.+?)(?: because| with an explicit|\.?$)/).map { String($0.1) }
        reason = text.firstMatch(of: /(?:because |with )((?:no|an explicit) .+?)\.?$/).map { String($0.1) }
    }

    /// A hint on how to fix the denial.
    var hint: Advice {
        let who = principal ?? "the credentials' owner"
        if let reason, reason.hasPrefix("an explicit") { return "\(who) has \(reason) against \(permission): remove it" }
        return "\(who) needs the permission \(permission)\(resource.map { " on \($0)" } ?? "")\(reason.map { ": \($0)" } ?? "")"
    }
}
