import Bootstrap
import ClusterModel
import Crypto
import Drivers
import HostFiles
import PKI
import StateStore

/// Runs commands directly on the control plane machines, without the Kubernetes API, which may be down.
struct ControlPlaneMachines: Sendable {
    let state: ClusterState
    /// Control plane machines that are stopped. Excludes machines whose creation was never recorded, because they have no data yet.
    let stopped: [String]
    private let clients: ClusterClients
    /// Snapshots are larger than the output that `clients` accepts.
    private let hosts: any HostAccess
    private let seen: CloudObservation

    /// - Parameter secrets: the cluster's secrets, which are needed to log in.
    init(_ state: ClusterState, secrets: [String: Secret]?, context: OperationContext) async throws {
        let infrastructure = try context.infrastructure(state.place)
        clients = ClusterClients(infrastructure, secrets: secrets, run: context.run)
        hosts = infrastructure.hosts
        let seen = try await infrastructure.cloud.observe(stored: state)
        self.seen = seen
        self.state = state.refreshed(by: seen)
        stopped = seen.machines.filter {
            $0.role == .controlPlane && $0.status == .stopped && state.machines[$0.name]?.providerID != nil
        }.map(\.name)
    }

    /// Connects to the control plane for a backup or a restore, and refuses an outdated copy of the state store.
    init(admitting state: ClusterState, secrets: [String: Secret]?, context: OperationContext) async throws {
        try await self.init(state, secrets: secrets, context: context)
        // A backup holds no lock, so another command may have moved on since the caller read the store.
        let current = try await context.store.readState(state.name) ?? state
        let mark = try await context.store.readSecrets(state.name).map { try ClusterSecrets(decoding: $0).mark }
        try await Admission(context).check(current, secrets: mark, seen: Observation(cloud: seen), in: clients.infrastructure.cloud)
    }

    /// Runs `script` on all machines concurrently, and returns the output of those that respond, by name.
    /// - Throws: only after an interrupt.
    func answers(to script: HostScript) async throws -> [String: String] {
        let names = state.machines.values.filter { $0.role == .controlPlane && $0.address != nil }.map(\.name)
        let texts: [String?] = try await RunContext.waiting {
            try await names.concurrentMap { try? await run(script, on: $0, timeout: .seconds(20)).text }
        }
        return Dictionary(uniqueKeysWithValues: zip(names, texts)).compactMapValues(\.self)
    }

    /// - Throws: `Failure` for a nonzero exit status, as well as connection errors.
    func run(_ script: HostScript, on machine: String, timeout: Duration = .seconds(60)) async throws -> HostResult {
        let result = try await hosts.run(script, on: clients.login.endpoint(machine, state: state), timeout: timeout)
        guard result.exitStatus == 0 else { throw Failure(result: result) }
        return result
    }

    struct Failure: Error {
        var result: HostResult
    }

    // MARK: Etcd

    /// Returns the facts of each machine that responds.
    func facts() async throws -> [String: HostFacts] {
        try await answers(to: ObservationScript.script).compactMapValues { try? ObservationScript.facts(from: $0) }
    }

    /// Returns the etcd leader, or else one of its followers. A lagging follower's snapshot may lack the latest changes.
    static func leader(_ facts: [String: HostFacts]) -> String? {
        let members = facts.compactMapValues(\.etcd).filter(\.value.knowsMembers)
        return members.first { $0.value.id == $0.value.leader }?.key ?? members.keys.min()
    }

    // MARK: Snapshots

    /// Returns the machines that have each snapshot, with its size, keyed by snapshot name.
    func backups() async throws -> [String: [(machine: String, size: Int)]] {
        var found: [String: [(machine: String, size: Int)]] = [:]
        for (machine, output) in try await answers(to: EtcdBackup.listScript).sorted(by: { $0.key < $1.key }) {
            for snapshot in EtcdBackup.list(from: output) { found[snapshot.name, default: []].append((machine, snapshot.size)) }
        }
        return found
    }

    /// Takes an etcd snapshot on a machine and returns its name.
    /// - Parameter atRest: whether to copy the member's data even if the member doesn't respond.
    func snapshot(on machine: String, atRest: Bool) async throws -> String {
        let keep = (state.desired.spec.backups ?? BackupSpec()).keep
        do {
            let created = try await run(EtcdBackup.snapshotScript(keep: keep, atRest: atRest), on: machine, timeout: .seconds(600)).text
            guard let id = created.split(separator: "\n").last.map(String.init) else {
                throw Failure(result: HostResult(exitStatus: 1, output: [], errorOutput: []))
            }
            return id
        } catch let failure as Failure {
            throw SlipwayError(
                .failed, at: Address(.host, machine), doing: "copying etcd's data",
                cause: "the command ended with status \(failure.result.exitStatus)",
                log: failure.result.errorText.split(separator: "\n").suffix(5).map(String.init))
        }
    }

    struct Snapshot: Sendable {
        var id: String
        var machine: String
    }

    /// Takes a snapshot on every machine that still has etcd data, for a cluster without a leader. The newest comes last.
    func snapshots(onAllWithData facts: [String: HostFacts]) async throws -> (snapshots: [Snapshot], failures: [SlipwayError]) {
        let results = try await facts.filter(\.value.hasEtcdData).keys.sorted().concurrentMap { machine -> Result<Snapshot, SlipwayError> in
            do {
                return .success(Snapshot(id: try await snapshot(on: machine, atRest: true), machine: machine))
            } catch {
                return .failure(SlipwayError(wrapping: error, doing: "copying etcd's data").at(Address(.host, machine)))
            }
        }
        var snapshots: [Snapshot] = []
        var failures: [SlipwayError] = []
        for result in results {
            switch result {
            case .success(let snapshot): snapshots.append(snapshot)
            case .failure(let failure): failures.append(failure)
            }
        }
        return (snapshots.sorted { BackupID.isOlder($0.id, than: $1.id) }, failures)
    }

    func digest(of snapshot: String, on machine: String) async throws -> String {
        String(try await run(EtcdBackup.digestScript(snapshot), on: machine, timeout: .seconds(600)).text.prefix { $0.isHexDigit })
    }

    /// Reads one part of a snapshot. Parts are numbered from 0.
    func read(_ snapshot: String, part: Int, size: Int, on machine: String) async throws -> [UInt8] {
        try await run(EtcdBackup.readScript(snapshot, part: part, size: size), on: machine, timeout: .seconds(600)).output
    }

    /// Downloads a snapshot into a temporary file.
    func fetch(_ snapshot: String, from machine: String) async throws -> (temporary: TemporaryFile, file: AssetFile) {
        let temporary = try TemporaryFile()
        var hash = SHA256()
        var size = 0
        var part = 0
        while true {
            let bytes = try await read(snapshot, part: part, size: BackupStore.partSize, on: machine)
            hash.update(data: bytes)
            try temporary.append(bytes)
            size += bytes.count
            part += 1
            if bytes.count < BackupStore.partSize { break }
        }
        return (temporary, AssetFile(path: temporary.path, sha256: hash.finalize().hexadecimal, size: size))
    }
}
