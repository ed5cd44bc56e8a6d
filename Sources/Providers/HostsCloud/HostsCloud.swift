public import ClusterModel
import Templates

/// The provider for the user's existing hosts. Creating a machine claims a host, and deleting the machine releases it.
///
/// There is no cloud API: the spec and the state list the hosts, and each host records its own owner.
public actor HostsCloud: CloudWithDefaults {
    /// How long a host may take to respond before it counts as unreachable.
    static let responseTimeout: Duration = .seconds(15)
    /// The concurrency limit. A jump host opens connections one at a time, and the last host must still respond in time.
    static let atOnce = 64

    nonisolated let inventory: HostInventory
    nonisolated let logins: HostLogins
    nonisolated let say: @Sendable (Advice) -> Void

    /// The state's machines, updated with later claims and releases.
    var members: [String: HostInventory.Member]
    /// The hosts that were removed and not cleaned yet, updated in the same way.
    var removed: [String: HostInventory.Member]
    /// The host keys that the members were claimed with.
    var claimedKeys: [IPv4Address: String] = [:]
    /// The keys of the current and the removed hosts, as the state had them when the command began.
    private let recordedKeys: Set<String>
    /// Each host's latest survey, by login address, as far as `HostTrust` admits it.
    var surveys: [IPv4Address: Result<HostSurvey, SlipwayError>] = [:]
    var isSurveyed = false
    var hasReportedRefusals = false
    /// The hosts that the preflight surveyed. An observation that immediately follows reuses their results.
    var preflighted: (hosts: Set<IPv4Address>, until: ContinuousClock.Instant)?
    /// The hosts that have responded at least once.
    var responsiveHosts: Set<IPv4Address> = []
    /// The machines that were claimed in this run.
    var newMembers: Set<String> = []
    /// The number of claims in progress.
    var runningClaims = 0 {
        didSet { while runningClaims == 0, let wait = routeWaits.popLast() { wait.cancel() } }
    }
    /// The timers of the routes that wait for those claims. The last claim cancels them.
    var routeWaits: [Task<Void, any Error>] = []
    /// The workers whose latest survey reported the control plane's role, before `HostTrust` corrected it.
    var impostors: Set<IPv4Address> = []
    /// The warnings that were already printed.
    private var warnings: Set<String> = []
    /// Members that are being removed and are no longer in the peer table.
    var unrouted: Set<String> = []
    /// True if the current peer table has been sent to the hosts.
    var isPublished = false
    var networkTags = NetworkTags()
    /// Operations on all hosts are serialized, so that a second caller finds the work already done.
    nonisolated let surveying = WorkQueue()
    nonisolated let publishing = WorkQueue()
    nonisolated let tagging = WorkQueue()

    public init(_ inventory: HostInventory, logins: HostLogins, say: @escaping @Sendable (Advice) -> Void) {
        self.inventory = inventory
        self.logins = logins
        self.say = say
        members = inventory.members
        recordedKeys = Set([inventory.members, inventory.removed].flatMap(\.values).compactMap(\.hostKey))
        // Whoever has the address now, only the removed host itself gets a login.
        removed = inventory.removed.mapValues { member in
            var member = member
            member.host.hostKey = member.hostKey
            return member
        }
        for member in inventory.members.values where member.address != nil {
            if let key = member.hostKey { claimedKeys[member.host.address] = key }
        }
    }

    var trust: HostTrust { HostTrust(inventory: inventory, members: members) }

    func warnOnce(_ text: String) {
        if warnings.insert(text).inserted { say("warning: \(text)") }
    }

    public nonisolated var provider: CloudProvider { .hosts }
    /// Access to this provider's machines.
    public nonisolated var access: any HostAccess { ClaimedHostAccess(cloud: self) }

    /// Returns the architecture shared by all of the cluster's hosts. A host with a different one is never claimed.
    public func architecture(of instanceType: String) async throws -> Architecture {
        if memberArchitecture == nil { try await surveyOnce() }
        return memberArchitecture ?? surveys.sorted { $0.key < $1.key }.lazy.compactMap { try? $0.value.get().architecture }.first ?? .host
    }

    var memberArchitecture: Architecture? {
        members.values.lazy.compactMap { [surveys] in try? surveys[$0.host.address]?.get().architecture }.first
    }

    // MARK: Scripts

    func claimedKey(of host: HostSpec) -> String? { claimedKeys[host.address] }

    func root(on host: HostSpec, timeout: Duration) async throws -> HostEndpoint {
        try await logins.root(
            on: host, claimedKey: claimedKey(of: host), recordedKeys: recordedKeys, timeout: min(timeout, Self.responseTimeout))
    }

    /// Runs a script with `templates/host/common.sh` prepended.
    /// - Parameter token: the token of the machine that the host is expected to be.
    func attempt(
        _ script: String, on host: HostSpec, token: String = "", _ environment: [(String, String)] = [], timeout: Duration
    ) async throws -> HostResult {
        let values = [("TOKEN", token)] + environment
        let text = values.map { "\($0)=\($1.shellQuoted)\n" }.joined() + HostTemplates.common + script
        return try await logins.ssh.run(
            HostScript(.provider, text), behind: inventory.proxy, on: root(on: host, timeout: timeout), timeout: timeout)
    }

    /// Runs a script like `attempt`, but throws on a nonzero exit status.
    @discardableResult
    func run(
        _ script: String, on host: HostSpec, token: String = "", _ environment: [(String, String)] = [], doing: String,
        timeout: Duration = .seconds(60)
    ) async throws -> String {
        let result = try await attempt(script, on: host, token: token, environment, timeout: timeout)
        guard result.exitStatus == 0 else { throw result.failure(on: host, doing: doing) }
        return result.text
    }
}

extension HostResult {
    func failure(on host: HostSpec, doing: String) -> SlipwayError {
        SlipwayError(
            exitStatus == 77 ? .refused : .failed, at: Address(.host, "\(host.address)"), doing: doing, cause: errorSummary,
            hint: "fix that on the host, then run the same command again",
            log: errorText.split(separator: "\n").dropLast().suffix(15).map(String.init))
    }
}
