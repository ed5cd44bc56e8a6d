/// Classifies AWS calls by name: `EC2.RunInstances`, `ec2:RunInstances`, or the method and path for REST services.
public enum AWSCalls {
    /// Returns whether the call is read-only.
    public static func isReadOnly(_ call: String) -> Bool {
        let operation = call.split(whereSeparator: { ".:".contains($0) }).dropFirst().first ?? call[...]
        return ["Describe", "Get", "List", "Simulate", "GET"].contains { operation.hasPrefix($0) }
    }

    /// Returns only the mutating calls.
    public static func changing(_ calls: [String: Int]) -> [String: Int] { calls.filter { !isReadOnly($0.key) } }
}
