public import ClusterModel

/// The predicted effects of losing a zone or a machine, for one such loss or for each in turn.
public struct LossForecast: Codable, Sendable, Equatable {
    /// The target that stands for every zone and every machine.
    public static let anyTarget = "any"

    public enum Verdict: String, Codable, Sendable {
        case survives, outage
        /// Chance, or a rule that the forecast ignores, decides whether there is an outage.
        case unknown

        init(_ findings: [Finding]) {
            if findings.contains(where: \.isOutage) {
                self = .outage
            } else if findings.contains(where: \.isUncertain) {
                self = .unknown
            } else {
                self = .survives
            }
        }
    }

    public struct Scenario: Codable, Sendable, Equatable {
        public enum Kind: String, Codable, Sendable { case zone, machine }

        public var kind: Kind
        public var name: String
        public var machines: [String]
        /// False if the zone or machine is a single point of failure, or may be one.
        public var survives: Bool
        public var verdict: Verdict
        public var etcd: Etcd
        public var keepsAPIAddress: Bool
        /// The findings, worst first.
        public var findings: [Finding]
        /// The pods of the lost machines. Nil for the target `any`.
        public var pods: [Pod]?
        /// The keeper's response while the machines don't respond.
        public var keeper: Advice
        /// The keeper's response once the cloud reports that the machines no longer exist. Nil without a keeper, and for existing hosts.
        public var keeperIfGone: Advice?
        /// Nil if the cluster has no autoscaled pool.
        public var autoscaler: String?
    }

    public struct Etcd: Codable, Sendable, Equatable {
        public var voters: Int
        public var remaining: Int
        public var hasQuorum: Bool
    }

    public struct Finding: Codable, Sendable, Equatable {
        /// The cases are in order of severity.
        public enum Kind: String, Codable, Sendable, CaseIterable {
            case etcd, api, dns, webhook, application, volume, pods, egress, bastion, budget
        }

        public var kind: Kind
        /// Whether the finding makes the zone or machine a single point of failure.
        public var isOutage: Bool
        public var subject: String
        /// A clause that follows the subject.
        public var effect: String
        public var remedy: Advice
        /// For an application that returns by itself, the seconds until its first replacement is scheduled, at the latest.
        public var recoverySeconds: Int?
        /// For an outage that may or may not happen, what decides that.
        public var dependsOn: [String]?
        /// The applications whose annotations could change the finding.
        @Transient var applications: [Application]?

        public var isUncertain: Bool { dependsOn != nil }

        public var sentence: String {
            guard let dependsOn else { return "\(subject) \(effect)" }
            return "\(subject) \(effect), depending on \(dependsOn.joined(separator: "; "))"
        }
    }

    public struct Pod: Codable, Sendable, Equatable {
        public enum Outcome: String, Codable, Sendable, CaseIterable {
            /// A replacement runs on another node.
            case moves
            /// A replacement is created, but can't run.
            case pending
            /// No replacement is created while the lost node exists.
            case waits
            /// Nothing replaces the pod, because it has no controller or its Job fails.
            case lost
            /// The pod belongs to its node, like those of a DaemonSet.
            case endsWithNode = "ends-with-node"
        }

        public var namespace: String
        public var name: String
        public var node: String
        public var outcome: Outcome
        public var reason: String?
    }

    public var cluster: String
    public var target: String
    /// False if any scenario is a single point of failure, or may be one.
    public var survives: Bool
    public var verdict: Verdict
    /// The machines that are out of service already, and stay so in every scenario.
    public var alreadyDown: [String]
    /// The scenarios, worst first.
    public var scenarios: [Scenario]
    /// The rules that may change the outcome, and that the forecast doesn't evaluate.
    public var ignored: [String]
}

extension LossForecast.Scenario {
    /// The outages, or else the possible ones.
    public var decisiveFindings: [LossForecast.Finding] {
        verdict == .unknown ? findings.filter(\.isUncertain) : findings.filter(\.isOutage)
    }

    /// The worst outage and the number of others, or nil if the cluster survives.
    public var summary: String? {
        let outages = decisiveFindings
        guard let worst = outages.first else { return nil }

        let doubt = verdict == .unknown ? "possibly: " : ""
        let others = outages.count > 1 ? " (and \(outages.count - 1) more)" : ""
        return doubt + worst.sentence + others
    }

    /// Counts that order scenarios, most significant first.
    var severity: [Int] {
        let outages = findings.filter(\.isOutage)
        let core: [Int] = [LossForecast.Finding.Kind.etcd, .api, .dns].map { kind in outages.count { $0.kind == kind } }
        let lasting: Int = outages.count { $0.recoverySeconds == nil }
        return core + [lasting, outages.count, findings.count(where: \.isUncertain), findings.count, machines.count]
    }
}
