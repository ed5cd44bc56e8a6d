/// The complete CIS Kubernetes Benchmark 1.12: each check's requirement and how Slipway meets it.
public enum Benchmark {
    public static let checks: [BenchmarkCheck] =
        files + apiserver + controllers + etcd + authentication + nodeFiles + kubelet + policies

    /// The checks that need the Kubernetes API instead of a node. The end-to-end tests verify them.
    public static let apiChecks: Set<String> = ["5.1.1", "5.1.2", "5.1.3", "5.1.4", "5.1.10", "5.1.11"]

    /// The manual's table of checks that Slipway deviates from or leaves to users.
    public static var markdown: String {
        var text = "| Check | Requirement | Slipway |\n|---|---|---|\n"
        for check in checks {
            let verdict: String
            switch check.verdict {
            case .passes, .passesFrom: continue
            case .deviates: verdict = "**no**: \(check.explanation)"
            case .users: verdict = "up to you: \(check.explanation)"
            }
            text += "| \(check.id) | \(check.requirement) | \(verdict) |\n"
        }
        return text
    }

    static func unit(_ name: String) -> String { "/etc/systemd/system/\(name).service" }
    static func kubernetes(_ name: String) -> String { "/etc/kubernetes/\(name)" }
}
