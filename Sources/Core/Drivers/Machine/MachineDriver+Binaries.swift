import Bootstrap
import ClusterModel
import Foundation
import Planning

extension MachineDriver {
    /// Stages the next release while the current one is still running, so that a problem with it causes no downtime.
    func stageBinaries(_ version: KubernetesVersion, on machine: String, state: ClusterState, context: StepContext) async throws
        -> StepOutcome
    {
        let binaries = try NodeBinaries(for: state.machines[machine]?.role ?? .worker, version, of: state.desired.spec)
        _ = try await checkedVersionFile(before: binaries, on: machine, state: state)
        let staged = try await bring(binaries, staging: true, to: machine, state: state, context: context)
        try await check(version, staged: staged, on: machine, state: state)
        return .changed
    }

    func installBinaries(
        _ version: KubernetesVersion, on machine: String, state: ClusterState, context: StepContext
    ) async throws -> StepOutcome {
        let entry = state.machines[machine]
        let role = entry?.role ?? .worker
        let binaries = try NodeBinaries(for: role, version, of: state.desired.spec)
        let present = try await checkedVersionFile(before: binaries, on: machine, state: state)
        let beginsUpgrade = entry?.version.map { $0 != version } == true
        if !beginsUpgrade, present == binaries.versionFileText.split(separator: "\n") {
            // A local machine's binaries come preinstalled on its disk, so they have never been run.
            if entry?.isNew == true { try await check(version, staged: [], on: machine, state: state) }
            return .unchanged
        }
        let staging = beginsUpgrade || entry?.isUpgrading == true
        let staged = try await bring(binaries, staging: staging, to: machine, state: state, context: context)
        try await check(version, staged: staged, on: machine, state: state)
        if beginsUpgrade {
            try await login.run(
                NodeBinaries.retirementScript(for: role, kubeProxy: state.desired.spec.network.runsKubeProxy), on: machine, state: state,
                doing: "stopping the previous release", timeout: .seconds(120))
            try await context.record(.machineUpgrading(name: machine))
        }
        if !staged.isEmpty {
            try await login.run(NodeBinaries.activationScript(for: staged), on: machine, state: state, doing: "replacing the binaries")
        }
        // Write the version file last, because it marks the installation as complete.
        try await login.hosts.upload(
            .bytes(Array(binaries.versionFileText.utf8)), to: NodePaths.binariesVersion, mode: 0o644,
            on: login.endpoint(machine, state: state),
            timeout: .seconds(60))
        return .changed
    }

    /// Transfers the binaries again that were deleted or changed on the machine. Running services keep the old files until they restart.
    func restoreBinaries(_ paths: [String], of input: NodeContentInput, state: ClusterState, context: StepContext) async throws {
        guard !paths.isEmpty else { return }
        try await login.run(RepairScript.beforeTransfer(of: paths), on: input.machine, state: state, doing: "repairing its binaries")
        let binaries = try NodeBinaries(for: input.role, input.version, of: state.desired.spec)
        _ = try await bring(binaries, staging: false, to: input.machine, state: state, context: context)
    }

    /// Returns the lines of the machine's version file, and refuses a change that its data wouldn't survive. The planner runs the same
    /// checks, but the machine may have been stopped or unreachable then.
    private func checkedVersionFile(before binaries: NodeBinaries, on machine: String, state: ClusterState) async throws -> [Substring] {
        let lines = try await login.run(
            HostScript(.readBinariesVersion, "cat \(NodePaths.binariesVersion) 2>/dev/null || true"), on: machine, state: state,
            doing: "reading the versions of the binaries"
        ).text.split(separator: "\n")
        try RollbackGuard.checkUpgrade(of: machine, to: lines.first.flatMap { KubernetesVersion($0) }, state: state)
        if let running = NodeBinaries.etcdVersion(in: lines), let wanted = NodeBinaries.etcdVersion(in: binaries.companions) {
            try EtcdUpgradeRules.check(from: running, to: wanted, on: machine, of: state.name)
        }
        return lines
    }

    /// Transfers the binaries that the machine is missing.
    /// - Parameter staging: Whether to put them next to the running binaries instead of replacing those.
    /// - Returns: The staged binaries, which still have to be moved into place.
    private func bring(
        _ binaries: NodeBinaries, staging: Bool, to machine: String, state: ClusterState, context: StepContext
    ) async throws -> [NodeBinary] {
        if staging { try await login.run(NodeBinaries.diskCheckScript, on: machine, state: state, doing: "checking the free disk space") }
        let source = try await assets(for: machine, state: state)
        var missing = binaries.all.map { Placement(binary: $0, path: staging ? $0.stagedPath : $0.path) }
        let staged = missing.filter { $0.path != $0.binary.path }.map(\.binary)
        let there = try await digests(missing.map(\.path), on: machine, state: state)
        if hasInternetAccess { missing = try await fetch(missing, there: there, from: source, on: machine, state: state, context: context) }
        let endpoint = try await login.endpoint(machine, state: state)
        let count = missing.count
        // Two at a time, so that the next file is compressed while the connection sends the previous one.
        _ = try await Array(missing.enumerated()).concurrentMap(atOnce: 2) { index, placement in
            let file = try await RunContext.waiting { try await source.binary(placement.binary) }
            guard there[placement.path] != file.sha256 else { return }
            context.progress("\(placement.binary.name), \(file.size / 1_000_000) MB (\(index + 1) of \(count))")
            try await upload(file, to: placement.path, on: endpoint)
        }
        return staged
    }

    /// Uploads an executable or a library. An interrupt cancels the transfer.
    func upload(_ file: AssetFile, to path: String, on endpoint: HostEndpoint) async throws {
        try await RunContext.waiting {
            try await login.hosts.upload(
                .verifiedFile(path: file.path, sha256: file.sha256), to: path, mode: 0o755, on: endpoint,
                timeout: Self.uploadTimeout(file.size))
        }
    }

    /// A binary and its destination on the machine.
    private struct Placement {
        var binary: NodeBinary
        var path: String
    }

    /// Runs each binary with its rendered flags. Returns the first one that refuses them, and its reason.
    func rejection(
        of input: NodeContentInput, staged: [NodeBinary], on machine: String, state: ClusterState
    ) async throws -> (name: String, reason: String)? {
        // The programs exit at once, and collecting garbage would take a fifth of their time.
        let script = try BinaryCheck.script(for: input, staged: staged).prefixed(with: "export GOGC=off\n")
        let result = try await login.attempt(script, on: machine, state: state, timeout: .seconds(120))
        guard result.exitStatus != 0 else { return nil }
        let lines = result.text.split(separator: "\n").map { TerminalText.clean(String($0)) }
        // The name becomes part of a suggested command.
        let names = try NodeBinaries(for: input.role, input.version, of: state.desired.spec).all.map(\.name)
        guard result.exitStatus == BinaryCheck.rejected, let name = lines.first, names.contains(name), let reason = lines.last else {
            throw SlipwayError(
                .failed, doing: "checking the new binaries", cause: "the check ended with status \(result.exitStatus)",
                hint: "run the same command again", retry: .transient)
        }
        return (name, reason)
    }

    /// Checks new binaries with Slipway's flags and then with the user's, so that the error says which of them to change.
    private func check(_ version: KubernetesVersion, staged: [NodeBinary], on machine: String, state: ClusterState) async throws {
        var upgraded = state
        upgraded.machines[machine]?.version = version
        let input = try NodeContents.input(machine, state: upgraded, secretsVersion: "")
        var plain = input
        plain.settings = NodeSettings()
        guard let (name, reason) = try await rejection(of: plain, staged: staged, on: machine, state: state) else {
            return try await checkFlags(of: input, staged: staged, on: machine, state: state)
        }
        let isOfKubernetes = KubernetesBinary(rawValue: name) != nil
        let previous = state.machines.values.compactMap(\.version).max()
        let remedy: Advice =
            if !isOfKubernetes {
                "pin a version that runs on this machine: \(slipway: "set cluster \(state.name) components.\(name).version=VERSION")"
            } else if let previous {
                "use a Slipway that supports Kubernetes \(version), or stay on \(previous): "
                    + "\(slipway: "set cluster \(state.name) kubernetesVersion=\(previous)")"
            } else {
                "use a Slipway that supports Kubernetes \(version); \(slipway: "get versions") lists what this one supports"
            }
        var error = SlipwayError(
            .refused, doing: "checking the new binaries",
            cause: "\(name)\(isOfKubernetes ? " \(version)" : "") doesn't run with the flags that Slipway gives it: \(reason)", hint: remedy
        )
        error.isIncompatibleRelease = true
        throw error
    }

    /// Downloads binaries directly on the machine where possible. Returns those that have to be uploaded.
    private func fetch(
        _ placements: [Placement], there: [String: String], from source: any AssetSource, on machine: String, state: ClusterState,
        context: StepContext
    ) async throws -> [Placement] {
        var files: [[(placement: Placement, origin: BinaryOrigin)]] = []
        var others: [Placement] = []
        for placement in placements {
            guard let origin = try await source.origin(of: placement.binary) else {
                others.append(placement)
                continue
            }
            if origin.member == nil, there[placement.path] == origin.sha256 { continue }
            if files.last?.first?.origin.url == origin.url {
                files[files.count - 1].append((placement, origin))
            } else {
                files.append([(placement, origin)])
            }
        }
        let endpoint = try await login.endpoint(machine, state: state)
        for (index, file) in files.enumerated() {
            guard let (placement, origin) = file.first else { continue }
            let name = file.count == 1 ? placement.binary.name : placement.binary.upstream.rawValue
            context.progress("the machine fetches \(name) (\(index + 1) of \(files.count))")
            let script = BinaryFetch.script(file.map { ($0.origin, $0.placement.path) })
            let result = try await RunContext.waiting {
                try await login.hosts.run(script, behind: state.proxy, on: endpoint, timeout: Self.fetchTimeout)
            }
            if result.exitStatus == BinaryFetch.unreachableStatus {
                // If one upstream is unreachable, the others probably are too. Don't wait for each to time out.
                context.warn("\(machine) could not download \(origin.url), so this computer uploads its binaries: \(result.errorSummary)")
                return files[index...].joined().map(\.placement) + others
            }
            guard result.exitStatus == 0 else {
                throw SlipwayError(
                    .failed, at: Address(.host, machine), doing: "fetching \(origin.url)",
                    cause: result.errorSummary,
                    hint: "run the same command again, or set SLIPWAY_ASSETS to another source", retry: .transient)
            }
        }
        return others
    }

    /// The timeout for a machine to download one file.
    private static let fetchTimeout: Duration = .seconds(900)

    /// Returns the spec's asset source for the machine's architecture.
    func assets(for machine: String, state: ClusterState) async throws -> any AssetSource {
        var architecture = Architecture.host
        if let cloud, let type = state.machines[machine]?.instanceType { architecture = try await cloud.architecture(of: type) }
        return try assets(state.desired.spec.assets.source, architecture)
    }

    func digests(_ paths: [String], on machine: String, state: ClusterState) async throws -> [String: String] {
        let result = try await login.run(
            FileDigests.script(paths), on: machine, state: state, doing: "reading the digests of the installed binaries",
            timeout: .seconds(120))
        return FileDigests.parse(result.text)
    }
}
