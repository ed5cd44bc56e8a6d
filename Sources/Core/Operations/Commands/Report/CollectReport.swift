import ClusterModel
import Foundation
import PKI
import Planning
import Redaction
import SpecFormat
import StateStore

/// Collects the data for a bug report. Takes no lock and changes nothing.
///
/// Reports matter most when things are broken, so a part that fails is recorded as an omission and the rest is still collected.
public struct CollectReport: Sendable {
    public struct Limits: Sendable {
        public var runs = 10
        public var journals = 20
        public var validationTime = Duration.seconds(120)
        public var journalTime = Duration.seconds(30)

        public init() {}
    }

    private let context: OperationContext
    private let limits: Limits

    public init(_ context: OperationContext, limits: Limits = Limits()) {
        self.context = context
        self.limits = limits
    }

    /// - Throws: The store's error, if it has neither a readable state nor a run log for the cluster.
    public func callAsFunction(_ name: String) async throws -> ClusterReport {
        var report = ClusterReport(cluster: name, time: context.run.now())
        var redactor = try Redactor(filter: context.run.secretFilter)

        var state: ClusterState?
        do {
            state = try await context.recoveredState(of: name)
        } catch {
            guard (try? await context.store.runs(name))?.isEmpty == false else { throw error }
            report.omissions.append(.init("spec, state, validation and journals", error: error))
        }
        let secrets = await readSecrets(for: &report)
        if let secrets { context.run.secretFilter.add(parts: secrets.encoded()) }

        if let state {
            // This comes first, because the redactor learns the values of the user's manifests and settings here.
            try addSpec(of: state, to: &report, redactor: &redactor)
            let observation = try await addHealth(of: state, hasSecrets: secrets != nil, to: &report, redactor: &redactor)
            if let secrets { await addJournals(of: state, observation: observation, secrets: secrets, to: &report, redactor: redactor) }
        }
        await addRuns(to: &report, redactor: redactor)
        report.omissions = try redactor.redact(value: report.omissions)
        return report
    }

    private func readSecrets(for report: inout ClusterReport) async -> ClusterSecrets? {
        let item = "validation and journals"
        do {
            if let parts = try await context.store.readSecrets(report.cluster) { return try ClusterSecrets(decoding: parts) }
            report.omissions.append(.init(item: item, reason: "the store has no secrets for this cluster"))
        } catch {
            report.omissions.append(.init(item, error: error))
        }
        return nil
    }

    private func addSpec(of state: ClusterState, to report: inout ClusterReport, redactor: inout Redactor) throws {
        var state = state
        redactor.addPublicNames([state.name, "kube-system"] + state.machines.keys)
        state.desired.spec = try redactor.keepSafeValues(of: state.desired.spec)
        report.state = try redactor.redact(json: Self.json(state))
        do {
            report.spec = SpecEncoder.yaml(try redactor.redact(value: state.desired))
        } catch is DecodingError {
            // A Secret can hold a value that is also a typed field of the spec, such as an address range.
            report.spec = redactor.redact(SpecEncoder.yaml(state.desired))
        }
    }

    /// Returns the observation, or nil if the cloud didn't answer.
    private func addHealth(
        of state: ClusterState, hasSecrets: Bool, to report: inout ClusterReport, redactor: inout Redactor
    ) async throws -> Observation? {
        var observation: Observation?
        var validation: ValidationReport?
        do {
            if hasSecrets {
                let inspection = try await withTimeLimit(limits.validationTime, doing: "validating the cluster") {
                    try await ValidateCluster(context).inspect(state.name)
                }
                observation = inspection.observation
                validation = inspection.report
            } else {
                // The cloud can still tell which machines are running.
                observation = try await withTimeLimit(limits.validationTime, doing: "listing the machines") {
                    Observation(cloud: try await context.infrastructure(state.place).cloud.observe(stored: state))
                }
            }
        } catch {
            report.omissions.append(.init(hasSecrets ? "validation" : "status of the machines", error: error))
        }
        if let seen = observation, seen.cluster.api.status == .ready {
            await addSinglePoints(of: state, seen: seen, to: &report, redactor: redactor)
        }
        observation = observation.map { redactor.keepSafeValues(of: $0) }
        report.observation = try observation.map { try redactor.redact(json: Self.json($0)) }
        report.validation = try validation.map { try redactor.redact(value: $0, fixed: ["name", "condition", "address"]) }
        report.machines = ReportedMachine.all(in: state, observation: observation, validation: report.validation)
        return observation
    }

    private func addSinglePoints(of state: ClusterState, seen: Observation, to report: inout ClusterReport, redactor: Redactor) async {
        do {
            let forecast = try await withTimeLimit(limits.validationTime, doing: "rehearsing a loss") {
                try await RehearseLoss(context).forecast(state, losing: LossForecast.anyTarget, seen: seen)
            }
            var points: [String: String] = [:]
            for scenario in forecast.scenarios { points[scenario.name] = scenario.summary.map { redactor.redact($0) } }
            report.singlePoints = points
        } catch {
            report.omissions.append(.init("single points of failure", error: error))
        }
    }

    private func addJournals(
        of state: ClusterState, observation: Observation?, secrets: ClusterSecrets, to report: inout ClusterReport, redactor: Redactor
    ) async {
        func omit(_ machines: [ReportedMachine], _ reason: String) {
            guard let first = machines.first else { return }
            let item = machines.count == 1 ? "journal of \(first.name)" : "journals of \(machines.count) machines"
            report.omissions.append(.init(item: item, reason: reason))
        }
        // If the cloud didn't answer, the addresses in the state are still worth trying.
        let running = Set(
            observation?.cloud.machines.filter { [.running, .unknown].contains($0.status) }.map(\.name) ?? state.machines.keys)
        let unreachable = Set(observation?.hosts.filter { $0.value.facts == nil }.map(\.key) ?? [])
        let candidates = report.machines.filter { running.contains($0.name) }
        let selected = JournalCollector.select(from: candidates, unreachable: unreachable, limit: limits.journals).map(\.name)
        omit(report.machines.filter { !running.contains($0.name) }, "not running")
        omit(candidates.filter { !selected.contains($0.name) }, "over the limit of \(limits.journals) set by --max-journals")
        guard !selected.isEmpty else { return }
        do {
            let clients = ClusterClients(try context.infrastructure(state.place), secrets: secrets.encoded(), run: context.run)
            let collector = JournalCollector(login: clients.login, redactor: redactor, timeLimit: limits.journalTime)
            let results = try await collector.collect(from: selected, state: observation.map { state.refreshed(by: $0.cloud) } ?? state)
            for (machine, result) in zip(selected, results) {
                switch result {
                case .success(let text): report.journals.append(.init(machine: machine, text: text))
                case .failure(let error): report.omissions.append(.init("journal of \(machine)", error: error))
                }
            }
        } catch {
            report.omissions.append(.init("journals", error: error))
        }
    }

    private func addRuns(to report: inout ClusterReport, redactor: Redactor) async {
        var ids: [String] = []
        do {
            ids = try await context.store.runs(report.cluster)
        } catch {
            report.omissions.append(.init("run logs", error: error))
        }
        for id in ids.suffix(limits.runs).reversed() {
            do {
                var events = try await context.store.runEvents(report.cluster, run: id)
                let messages = Dictionary(uniqueKeysWithValues: Set(events.map(\.message)).map { ($0, redactor.redact(runMessage: $0)) })
                for index in events.indices { events[index].message = messages[events[index].message] ?? "" }
                report.runs.append(.init(id: id, events: events))
            } catch {
                report.omissions.append(.init("log of run \(id)", error: error))
            }
        }
    }

    private static func json(_ value: some Encodable) throws -> [UInt8] {
        let encoder = JSONEncoder.stable(.prettyPrinted)
        encoder.dateEncodingStrategy = .iso8601
        return Array(try encoder.encode(value)) + [UInt8(ascii: "\n")]
    }
}
