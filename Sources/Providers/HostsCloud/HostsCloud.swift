public import ClusterModel
import Templates

/// Hosts that people already have, as a cloud. To create a machine is to claim a host, and to delete it is to give the host back.
///
/// There is no service to ask: spec and state say which hosts there are, and each host says whose it is.
public actor HostsCloud: CloudWithDefaults {
    /// How long a host may take to answer before it counts as silent.
    static let patience: Duration = .seconds(15)
    /// A jump host opens the ways to them one after the other, and the last one still has to answer in time.
    static let atOnce = 64

    nonisolated let inventory: HostInventory
    nonisolated let logins: HostLogins
    nonisolated let say: @Sendable (String) -> Void

    public nonisolated var loadBalancerService: (any LoadBalancerService)? { nil }
    public nonisolated var volumeService: (any VolumeService)? { nil }
    public nonisolated var issuerService: (any IssuerService)? { nil }

    /// Those of the state, with what was claimed and given back since.
    var members: [String: HostInventory.Member]
    /// The host keys that they were claimed with.
    var claimedKeys: [IPv4Address: String] = [:]
    /// The last word of each host, by the address of its login.
    var surveys: [IPv4Address: Result<HostSurvey, SlipwayError>] = [:]
    var isSurveyed = false
    /// Those that the preflight has asked. The observation that follows it at once takes their answers.
    var preflighted: (hosts: Set<IPv4Address>, until: ContinuousClock.Instant)?
    /// Those that have answered at some time.
    var heard: Set<IPv4Address> = []
    /// Members that are on their way out, and in no table any more.
    var unrouted: Set<String> = []
    /// Whether the hosts have been sent the table as it is now.
    var isPublished = false
    var networkTags = NetworkTags()
    /// Looks and changes that concern all hosts take turns, so that the second one finds its work done.
    nonisolated let surveying = SerialQueue()
    nonisolated let publishing = SerialQueue()
    nonisolated let tagging = SerialQueue()

    public init(_ inventory: HostInventory, logins: HostLogins, say: @escaping @Sendable (String) -> Void) {
        self.inventory = inventory
        self.logins = logins
        self.say = say
        members = inventory.members
        for member in inventory.members.values where member.address != nil {
            if let key = member.hostKey { claimedKeys[member.host.address] = key }
        }
    }

    public nonisolated var provider: CloudProvider { .hosts }
    /// The way to its machines.
    public nonisolated var access: any HostAccess { BorrowedHosts(cloud: self) }

    /// They are the same from everywhere: their keys prove it.
    public func account() -> String? { "the hosts of its spec" }
    public func remarks(on spec: Cluster) -> [String] { [] }
    public func instanceTypes() -> [InstanceOffer] { [InstanceOffer(.host)] }
    public func consoleTail(_ cluster: ClusterIdentity, name: String, lines: Int) -> [String] { [] }

    /// All hosts of a cluster have the same: a host with another is not claimed.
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
        try await logins.root(on: host, claimedKey: claimedKey(of: host), timeout: min(timeout, Self.patience))
    }

    /// Runs one of the scripts that begin with `host-common.sh`.
    /// - Parameter token: of the machine that the host is taken for.
    func attempt(
        _ script: String, on host: HostSpec, token: String = "", _ environment: [(String, String)] = [], timeout: Duration
    ) async throws -> HostResult {
        let values = [("TOKEN", token)] + environment
        let text = values.map { "\($0)=\($1.shellQuoted)\n" }.joined() + HostTemplates.common + script
        return try await logins.ssh.run(text, on: root(on: host, timeout: timeout), timeout: timeout)
    }

    /// The same where any status but zero is a failure.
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
            exitStatus == 77 ? .refused : .failed, at: Address(.host, "\(host.address)"), doing: doing, cause: lastWords,
            hint: "fix that on the host, then run the same command again",
            log: errorText.split(separator: "\n").dropLast().suffix(15).map(String.init))
    }
}
