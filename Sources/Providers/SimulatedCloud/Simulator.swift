public import ClusterModel
import Foundation
import Synchronization

/// Simulates a cloud, its machines and their clusters' APIs, to the extent that Slipway uses them. There is no real kubelet, etcd or
/// network: a started unit is active, and an active kubelet is registered. The simulator recognizes the drivers' scripts and fails on
/// unknown ones.
///
/// It keeps its state in memory or in a file, runs on any clock, and takes its latencies and faults from `conditions`. As in a real cloud,
/// machines are identified by their request tokens and clusters by their UIDs.
public final class Simulator: Sendable {
    /// Every mutating call, in order.
    public let changes = CallHistory()
    /// Every read-only call, in order.
    public let reads = CallHistory()
    /// Every script that was run and the path of every uploaded file.
    public let scripts = CallHistory()
    public var assets: SimulatedAssets {
        var assets = source
        assets.mirrorVersions = contents.withLock { $0.mirrorVersions }
        return assets
    }
    private let source: SimulatedAssets
    public let provider: CloudProvider
    /// Whether machines share the API's address. Otherwise there is an endpoint, and machines and the API have separate public addresses.
    public let sharesAPIAddress: Bool
    public let hostKeysAreSeeds: Bool
    /// Whether the cloud has no outside access, so that clusters get no egress and no add-on images.
    public let isIsolated: Bool
    /// The account name, which lets two simulators of one provider represent different accounts.
    private let owner: String?
    public let conditions: Conditions
    /// The monitor that checks every change, or nil in rehearsals and benchmarks.
    public let monitor: SafetyMonitor?
    let run: RunContext
    let failpoints: Failpoints?
    private let random: SeededRandom
    private let file: SimulatorFile?
    private let contents: Mutex<Contents>
    private let counts = Mutex<[SimulatedWork: Int]>([:])
    /// The time at which each machine's last upload ends.
    private let uploadEnds = Mutex<[String: Date]>([:])
    /// The reasons why add-ons can't work here, by add-on name.
    private let blockers = Mutex<[String: String]>([:])
    /// The instance types without spot capacity, by zone.
    private let soldOut = Mutex<[String: Set<String>]>([:])
    private let failure = Mutex<(@Sendable (String, Bool) -> (any Error)?)?>(nil)

    /// Creates an empty simulator, or one that is backed by `file`.
    /// - Parameters:
    ///   - provider: The cloud to simulate.
    ///   - sharesAPIAddress, hostKeysAreSeeds: Overrides for the provider's traits.
    ///   - account: The account name that the cloud reports.
    ///   - versions: The available Kubernetes versions.
    ///   - run: The clock for simulated latencies.
    ///   - contents: The initial state. Ignored if `file` is set.
    public init(
        provider: CloudProvider = .local, sharesAPIAddress: Bool? = nil, hostKeysAreSeeds: Bool? = nil, isIsolated: Bool = false,
        account: String? = "the simulated account", versions: [KubernetesVersion] = SupportedVersions.tested.prefix(1).map(\.version),
        run: RunContext = .live,
        conditions: Conditions = .instant, failpoints: Failpoints? = nil, file: SimulatorFile? = nil, contents: Contents = Contents(),
        monitor: SafetyMonitor? = nil
    ) {
        self.provider = provider
        self.sharesAPIAddress = sharesAPIAddress ?? provider.traits.sharesAPIAddress
        self.hostKeysAreSeeds = hostKeysAreSeeds ?? provider.traits.hostKeysAreSeeds
        self.isIsolated = isIsolated
        source = SimulatedAssets(versions: versions, hasImages: !isIsolated)
        owner = account
        self.run = run
        self.conditions = conditions
        self.failpoints = failpoints
        random = SeededRandom(seed: conditions.seed)
        self.file = file
        self.monitor = monitor
        self.contents = Mutex(contents)
    }

    /// Creates an independent copy of another simulator's current state.
    public convenience init(
        copying other: Simulator, run: RunContext? = nil, conditions: Conditions? = nil, failpoints: Failpoints? = nil,
        monitor: SafetyMonitor? = nil
    ) {
        self.init(
            provider: other.provider, sharesAPIAddress: other.sharesAPIAddress, hostKeysAreSeeds: other.hostKeysAreSeeds,
            isIsolated: other.isIsolated, account: other.owner,
            versions: other.source.versions, run: run ?? other.run, conditions: conditions ?? other.conditions, failpoints: failpoints,
            contents: other.with { $0 }, monitor: monitor ?? other.monitor)
        let known = other.blockers.withLock { $0 }
        blockers.withLock { $0 = known }
        self.monitor?.beginCommand()
    }

    /// Inspects an in-memory simulator's state, or changes it directly to simulate an accident.
    @discardableResult
    public func with<Result>(_ body: (inout sending Contents) throws -> sending Result) rethrows -> sending Result {
        try contents.withLock { contents in
            contents.index = ContentsIndex()
            return try body(&contents)
        }
    }

    /// Damages or fixes one machine.
    public func machine(_ name: String, _ change: (inout Machine) -> Void) {
        with { contents in
            guard var machine = contents.machines[name] else { preconditionFailure("the world has no machine \(name)") }
            change(&machine)
            contents.machines[name] = machine
        }
    }

    /// Damages or fixes one network with its cluster's API objects.
    public func network(_ uid: String, _ change: (inout Network) -> Void) {
        with { contents in
            guard var network = contents.networks[uid] else { preconditionFailure("the world has no network of \(uid)") }
            change(&network)
            contents.networks[uid] = network
        }
    }

    /// Simulates a reboot of the host that runs local machines.
    public func reboot() {
        with { contents in
            for uid in contents.networks.keys { contents.networks[uid]?.isUp = false }
            for name in contents.machines.keys { contents.machines[name]?.halt() }
        }
    }

    public func account() async throws -> String {
        guard let owner else { throw SlipwayError(.unreachable, doing: "asking for the account", cause: "the simulator has none") }
        return owner
    }

    /// Makes the simulator report a blocker for an add-on from now on.
    public func blockAddon(_ addon: String, cause: String) { blockers.withLock { $0[addon] = cause } }
    public func blocker(to addon: String) async -> String? { blockers.withLock { $0[addon] } }

    /// Sets the instance types that have no spot capacity in a zone, replacing the previous set.
    public func sellOut(_ types: Set<String>, in zone: String) { soldOut.withLock { $0[zone] = types } }
    func isSoldOut(_ type: String, in zone: String) -> Bool { soldOut.withLock { $0[zone]?.contains(type) == true } }

    public var isEmpty: Bool { with { $0.machines.isEmpty && $0.networks.isEmpty } }
    /// How often each kind of call was made.
    public var calls: [SimulatedWork: Int] { counts.withLock { $0 } }

    public func close() async {
        guard let file, !changes.all.isEmpty else { return }
        // The next command reports the machines as lost if this fails.
        try? contents.withLock { try file.close(with: $0) }
    }

    // MARK: Calls

    var moment: Moment { Moment(now: run.now(), conditions: conditions, random: random) }

    /// Performs a read-only call.
    func read<Result: Sendable>(_ work: SimulatedWork, _ subject: String, _ query: (inout Contents) throws -> Result) async throws -> Result
    {
        try failpoints?.checkAlive()
        if let fault = try await simulateLatency(work, subject) { throw fault.error(subject) }
        reads.add(String(subject.prefix(80)))
        return try transaction { contents in
            defer { monitor?.recordReadyPods(in: contents) }
            return try query(&contents)
        }
    }

    /// Performs and records a mutating call, unless a test hook, a fault or a failpoint interrupts it.
    func change<Result: Sendable>(
        _ work: SimulatedWork, _ what: String, _ act: (inout Contents) throws -> Result
    ) async throws -> Result {
        try failpoints?.checkAlive()
        let fault = try await simulateLatency(work, what)
        if let fault, fault != .lostAnswer { throw fault.error(what) }
        let decide = failure.withLock { $0 }
        if let error = decide?(what, false) { throw error }
        try failpoints?.pass("\(what): asked for, not done")
        changes.add(what)
        let result = try transaction { contents in
            contents.remember(at: run.now(), lag: conditions.lag)
            let boots = contents.runKubelets(moment)
            let before = monitor == nil ? nil : contents
            defer {
                contents.runKubelets(moment, since: boots)
                if let before { monitor?.check(what, before: before, after: contents, moment) }
            }
            return try act(&contents)
        }
        try failpoints?.pass("\(what): done, not answered")
        if let error = decide?(what, true) { throw error }
        if let fault { throw fault.error(what) }
        return result
    }

    /// Sets a hook that runs before (`false`) and after (`true`) every mutating call. The call throws any error that the hook returns. Pass
    /// nil to remove the hook.
    public func fail(_ decide: (@Sendable (String, Bool) -> (any Error)?)?) { failure.withLock { $0 = decide } }

    /// Counts the call, waits for its latency and returns its fault, if any.
    private func simulateLatency(_ work: SimulatedWork, _ what: String) async throws -> Fault? {
        // Omit the script, which may contain digests of random values.
        let subject = what.text(beforeAnyOf: ":")
        counts.withLock { $0[work, default: 0] += 1 }
        let moment = moment
        if var end = moment.end(of: work, subject) {
            if work == .upload {
                // Uploads to one machine share its connection, so two at once take as long as one after the other.
                let duration = end.timeIntervalSince(moment.now)
                end = uploadEnds.withLock { ends in
                    let queued = max(moment.now, ends[subject] ?? moment.now).addingTimeInterval(duration)
                    ends[subject] = queued
                    return queued
                }
            }
            try await run.sleep(.seconds(end.timeIntervalSince(moment.now)))
        }
        guard conditions.faults != FaultRates() else { return nil }
        return conditions.faults.fault(at: random.number(for: "fault \(work.rawValue) \(subject)"))
    }

    /// Runs `act` with exclusive access to the state, whether it is in memory or in a file.
    func transaction<Result: Sendable>(_ act: (inout Contents) throws -> Result) throws -> Result {
        try contents.withLock { contents in
            func indexed(_ contents: inout Contents) throws -> Result {
                contents.buildIndex()
                return try act(&contents)
            }
            guard let file else { return try indexed(&contents) }
            return try file.transaction(&contents, indexed)
        }
    }
}

extension Fault {
    func error(_ what: String) -> SlipwayError {
        let cause =
            switch self {
            case .throttled: "too many requests (429)"
            case .serverError: "the other side broke (503)"
            case .lostRequest, .lostAnswer: "no answer in time"
            }
        return SlipwayError(.unreachable, doing: what, cause: cause, retry: .transient)
    }
}
