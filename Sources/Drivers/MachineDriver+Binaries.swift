import Bootstrap
import ClusterModel
import Foundation
import Planning

extension MachineDriver {
    func installBinaries(
        _ version: KubernetesVersion, on machine: String, state: ClusterState, context: StepContext
    ) async throws -> StepOutcome {
        let role = state.machines[machine]?.role ?? .worker
        let ecr = state.desired.spec.pullsFromECR
        let note = try NodeBinaries.note(for: role, version, ecr: ecr)
        let present = try await login.run(
            "cat \(NodePaths.binariesVersion) 2>/dev/null || true", on: machine, state: state, doing: "reading the versions of the binaries"
        )
        // It may have been stopped or silent when this was planned.
        let release = present.text.split(separator: "\n").first.flatMap { KubernetesVersion($0) }
        try StepsBack.checkUpgrade(of: machine, to: release, state: state)
        if state.machines[machine]?.version.map({ $0 != version }) == true {
            try await login.run(
                NodeBinaries.retirementScript(for: role), on: machine, state: state, doing: "stopping the earlier release",
                timeout: .seconds(120))
            try await context.record(.machineUpgrading(name: machine))
        }
        if present.text.trimmingCharacters(in: .whitespacesAndNewlines) == note.trimmingCharacters(in: .whitespacesAndNewlines) {
            return .unchanged
        }
        let source = try await assets(for: machine, state: state)
        var binaries = try NodeBinaries.all(for: role, version, ecr: ecr)
        let there = try await digests(binaries.map(\.path), on: machine, state: state)
        if reachesOutside { binaries = try await fetch(binaries, there: there, from: source, on: machine, state: state, context: context) }
        let endpoint = try await login.endpoint(machine, state: state)
        for (index, binary) in binaries.enumerated() {
            let file = try await RunContext.waiting { try await source.binary(binary) }
            guard there[binary.path] != file.sha256 else { continue }
            context.progress("\(binary.name), \(file.size / 1_000_000) MB (\(index + 1) of \(binaries.count))")
            try await RunContext.waiting {
                try await login.hosts.upload(
                    .file(path: file.path, sha256: file.sha256), to: binary.path, mode: 0o755, on: endpoint,
                    timeout: MachineDriver.uploadPatience(file.size))
            }
        }
        // Last: it says that all of them are there.
        try await login.hosts.upload(
            .bytes(Array(note.utf8)), to: NodePaths.binariesVersion, mode: 0o644, on: endpoint, timeout: .seconds(60))
        return .changed
    }

    /// Has the machine fetch what it can. Gives the binaries that have to be brought to it.
    private func fetch(
        _ binaries: [NodeBinary], there: [String: String], from source: any AssetSource, on machine: String, state: ClusterState,
        context: StepContext
    ) async throws -> [NodeBinary] {
        var files: [[(binary: NodeBinary, origin: BinaryOrigin)]] = []
        var others: [NodeBinary] = []
        for binary in binaries {
            guard let origin = try await source.origin(of: binary) else {
                others.append(binary)
                continue
            }
            if origin.member == nil, there[binary.path] == origin.sha256 { continue }
            if files.last?.first?.origin.url == origin.url {
                files[files.count - 1].append((binary, origin))
            } else {
                files.append([(binary, origin)])
            }
        }
        let endpoint = try await login.endpoint(machine, state: state)
        for (index, file) in files.enumerated() {
            guard let (binary, origin) = file.first else { continue }
            let name = file.count == 1 ? binary.name : binary.upstream.rawValue
            context.progress("the machine fetches \(name) (\(index + 1) of \(files.count))")
            let script = BinaryFetch.script(file.map { ($0.origin, $0.binary.path) })
            let result = try await RunContext.waiting { try await login.hosts.run(script, on: endpoint, timeout: Self.fetchPatience) }
            if result.exitStatus == BinaryFetch.isOutOfReach {
                // What one upstream's server does not give, the others' may not either: nobody waits for each of them.
                context.progress("the machine cannot reach \(origin.url): uploading its binaries from this host")
                return files[index...].joined().map(\.binary) + others
            }
            guard result.exitStatus == 0 else {
                throw SlipwayError(
                    .failed, at: Address(.host, machine), doing: "fetching \(origin.url)",
                    cause: result.errorText.split(separator: "\n").last.map(String.init)
                        ?? "the command ended with status \(result.exitStatus)",
                    hint: "run the same again, or use another source with --assets", retry: .transient)
            }
        }
        return others
    }

    /// How long a machine may take to fetch one file.
    private static let fetchPatience: Duration = .seconds(900)

    /// The spec's source, with binaries for the machine's own processors.
    func assets(for machine: String, state: ClusterState) async throws -> any AssetSource {
        var architecture = Architecture.host
        if let cloud, let type = state.machines[machine]?.instanceType { architecture = try await cloud.architecture(of: type) }
        return try assets(state.desired.spec.assets.source, architecture)
    }

    private func digests(_ paths: [String], on machine: String, state: ClusterState) async throws -> [String: String] {
        let result = try await login.run(
            FileDigests.script(paths), on: machine, state: state, doing: "reading what is there", timeout: .seconds(120))
        return FileDigests.parse(result.text)
    }
}
