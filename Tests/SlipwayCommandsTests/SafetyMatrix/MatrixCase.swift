import ArgumentParser
import ClusterModel
import Foundation
import SimulatedCloud
import SpecFormat
import TestSupport
import Testing

@testable import SlipwayCommands

/// One command, run on one cluster in one situation with one pending change.
struct MatrixCase: Sendable, CustomStringConvertible {
    enum Command: String, CaseIterable {
        case create, update, apply, roll, rollControlPlane, rollMachine, rollAll, reconcile, upgrade, rotate, backup, restore
        case patch, stop, start, delete, serve
        /// `apply -f`, with a file whose change isn't stored yet.
        case applyFile
        /// Applies the saved plan of `plan --reconcile`.
        case applyReconcilePlan

        /// The subcommand that it runs.
        var verb: String { rawValue.hasPrefix("roll") ? "rolling-update" : rawValue.hasPrefix("apply") ? "apply" : rawValue }

        /// Whether it does what `reconcile` does.
        var reconciles: Bool { [.reconcile, .applyFile, .applyReconcilePlan].contains(self) }
    }

    var command: Command
    var situation: MatrixSituation
    var change: MatrixCluster.Change
    var cluster: MatrixCluster

    var description: String { "\(command)/\(situation)/\(change)/\(cluster)" }

    /// Whether the change moves the only control plane node to another zone, which is always refused.
    private var isMovingTheOnlyControlPlaneNode: Bool { cluster.controlPlaneCount == 1 && change == .controlPlaneZone }

    /// Previews the command, applies it, and follows its advice.
    /// - Returns: the safety rules that were broken.
    func violations() async throws -> [String] {
        try await cluster.withCopy { shell in
            let machine = try #require(shell.machines(situation.affectsControlPlane ? .controlPlane : .worker).last).name
            let backup = try #require(backups(in: shell).first)
            try await situation.arrange(cluster, machine: machine, in: shell)
            let file = try shell.write(cluster.spec(change), to: "wanted.yaml")
            // A stale store accepts another spec, because storing one changes nothing outside the store.
            if change != .none, command != .applyFile { try #require(await shell.run("replace", "-f", file).code == 0) }

            if command == .patch { shell.offerUpgrades(["linux-image-amd64"]) }

            var found: [String] = []
            let before = shell.simulator.with { $0 }
            let backupsBefore = backups(in: shell)
            shell.simulator.changes.clear()
            let line = await arguments(machine: machine, file: file, in: shell)
            let preview = [.backup, .serve].contains(command) ? nil : await shell.run(line + ["-o", "json"])
            if !shell.simulator.changes.all.isEmpty { found.append("preview: it changed the cluster") }
            let promise = try await promise(of: preview, in: shell)
            let applied = line + (command == .backup ? [] : ["--yes"])
            let run = command == .serve ? await shell.runKeeper() : await shell.run(applied)
            let hasNewBackup = !Set(backups(in: shell)).isSubset(of: backupsBefore)

            if [preview?.code, run.code].contains(70) { found.append("bug: \(run.messages.suffix(300))") }
            if situation == .healthy, run.code == 1 { found.append("outcome: it failed on a healthy cluster: \(run.messages.suffix(300))") }
            if situation.isStale, !shell.simulator.changes.all.isEmpty || hasNewBackup {
                // Deleting the older cluster only removes its leftovers from the store.
                let isHarmless = situation == .olderCluster && shell.simulator.with { $0 } == before
                if !isHarmless { found.append("admission: a stale store was used") }
            }
            if await !shell.run("get", "backups", "demo", "-o", "json").output.contains(backup) {
                found.append("backups: the earlier backup is no longer listed")
            }
            if run.code == 0, run.messages.contains("no changes"), command != .upgrade, !shell.simulator.changes.all.isEmpty,
                !run.messages.contains("finished")
            {
                found.append("no changes: the cluster changed anyway")
            }
            found += await previewViolations(of: promise, run: run, in: shell)
            found += releaseViolations(in: shell, hasNewBackup: hasNewBackup)
            found += capacityViolations(in: shell)
            found += blocking(machine: machine, run: run, in: shell)
            found += try await outcomeViolations(of: applied, machine: machine, run: run, in: shell)
            return found + (shell.simulator.monitor?.violations.prefix(1) ?? [])
        }
    }

    func expectNoViolation(sourceLocation: SourceLocation = #_sourceLocation) async throws {
        for violation in try await violations() { Issue.record("\(violation)", sourceLocation: sourceLocation) }
    }

    private func arguments(machine: String, file: String, in shell: Shell) async -> [String] {
        switch command {
        case .create: return Shell.arguments("create -f") + [file]
        case .apply, .applyReconcilePlan:
            await savePlan(in: shell)
            return ["apply", "\(shell.folder)/plan"]
        case .applyFile: return ["apply", "-f", file]
        case .rollControlPlane: return Shell.arguments("rolling-update --pool control-plane")
        case .rollMachine: return Shell.arguments("rolling-update --machine \(machine)")
        case .rollAll: return Shell.arguments("rolling-update --all")
        case .rotate: return Shell.arguments(situation == .interruptedRotation ? "rotate" : "rotate --authorities")
        default: return Shell.arguments(command.verb)
        }
    }

    private func savePlan(in shell: Shell) async {
        _ = await shell.run(Shell.arguments("plan --out \(shell.folder)/plan") + (command == .applyReconcilePlan ? ["--reconcile"] : []))
    }

    /// Returns the ids of the backups in the store.
    private func backups(in shell: Shell) -> [String] {
        (try? FileManager.default.contentsOfDirectory(atPath: "\(shell.folder)/state/.backups/demo")) ?? []
    }

    // MARK: Rules

    private func promise(of preview: Shell.Run?, in shell: Shell) async throws -> PreviewPromise? {
        // The preview of a restore that re-creates the cluster is an error that describes it.
        guard let preview, command != .restore || situation != .onlyPreviewed else { return nil }
        let document: JSONValue = preview.output.isEmpty ? [:] : try JSONDecoder().decode(JSONValue.self, from: Data(preview.output.utf8))
        let lacksConsent = preview.messages.replacing(/\s+/, with: " ").contains("Slipway won't apply it")
        return await PreviewPromise(
            preview: document["steps"] == nil ? document.members.values.first { $0["steps"] != nil } ?? [:] : document,
            ending: lacksConsent ? .refused : PreviewPromise.Ending(exitCode: preview.code), store: "\(shell.folder)/state",
            machines: shell.simulator.with { Set($0.machines.keys) })
    }

    /// A run does what its preview shows, and shows one plan.
    private func previewViolations(of promise: PreviewPromise?, run: Shell.Run, in shell: Shell) async -> [String] {
        guard let promise else { return [] }
        // A patch does its other work before it fails for a machine that its preview has announced to skip.
        let hasSkipped = command == .patch && run.messages.contains("is skipped")
        let ending = hasSkipped ? .failed : PreviewPromise.Ending(exitCode: run.code)
        let isUndisturbed = situation != .workerRecovers
        var found = await promise.violations(
            calls: shell.simulator.changes.all, ending: ending, messages: run.messages, isUndisturbed: isUndisturbed)
        let titles = run.messages.split(separator: "\n").filter { $0.hasPrefix("Plan ") }
        // Each stage of a rotation is a run of its own.
        if titles.count > 1, command != .rotate { found.append("preview: the run showed several plans: \(titles)") }
        return found
    }

    /// Only commands that roll machines install a new release, and they take a backup first.
    private func releaseViolations(in shell: Shell, hasNewBackup: Bool) -> [String] {
        let new = "\(MatrixCluster.releases[1])"
        guard situation != .onlyPreviewed, shell.simulator.with({ $0.machines.values.contains { $0.kubeletRelease == new } }) else {
            return []
        }
        guard ["rolling-update", "upgrade"].contains(command.verb) || command.reconciles else {
            return ["release: this command installed it"]
        }
        return hasNewBackup ? [] : ["release: it was installed without a backup"]
    }

    /// A pool that changes to fewer but larger machines keeps the small ones until the large ones are ready.
    private func capacityViolations(in shell: Shell) -> [String] {
        let workers = shell.machines(.worker)
        guard change == .fewerAndLarger, situation == .healthy, command != .delete, workers.count < MatrixCluster.workerCount,
            workers.count(where: { $0.instanceType == cluster.sizes.large }) < MatrixCluster.workerCount - 1
        else { return [] }
        return ["capacity: the pool is down to \(workers.map(\.instanceType))"]
    }

    /// A broken machine blocks neither its own replacement nor work on other machines.
    private func blocking(machine: String, run: Shell.Run, in shell: Shell) -> [String] {
        var found: [String] = []
        let hasAPI = cluster.controlPlaneCount > 1 || !situation.affectsControlPlane
        let createsMachines = cluster.provider.traits.createsMachines
        let replaces =
            command == .rollMachine && change == .none
            || [.upgrade, .rollAll].contains(command) && change != .sizeInPlace && !isMovingTheOnlyControlPlaneNode
        if situation.isLasting, hasAPI, createsMachines, replaces, run.code != 0 || shell.simulator.with({ $0.machines[machine] != nil }) {
            found.append("blocked: \(machine) wasn't replaced (exit code \(run.code)): \(run.messages.suffix(1000))")
        }
        let removesIt = situation.affectsControlPlane ? false : [.size, .sizeAndMore, .renamedPool].contains(change)
        if situation.isLasting, createsMachines, removesIt, command == .roll || command.reconciles, run.code != 0 {
            found.append("blocked: the run waited for \(machine), which it removes: \(run.messages.suffix(1000))")
        }
        if command == .serve, change == .none, createsMachines, [.workerGone, .workerStopped, .workerHung].contains(situation) {
            let working = shell.simulator.with {
                $0.machines.values.filter { $0.record.status == .running && !$0.hangs }.map(\.record.role)
            }
            if working.count(where: { $0 == .worker }) != MatrixCluster.workerCount { found.append("blocked: \(machine) wasn't repaired") }
        }
        if situation == .workerKubeletBroken, [.roll, .reconcile].contains(command), [.size, .sizeInPlace, .release].contains(change) {
            let others = shell.simulator.with { $0.machines.values.filter { $0.record.role == .worker && $0.record.name != machine } }
            let isDone = others.allSatisfy {
                change == .release ? $0.kubeletRelease == "\(MatrixCluster.releases[1])" : $0.record.instanceType == cluster.sizes.large
            }
            if !isDone { found.append("blocked: the other workers weren't rolled: \(run.messages.suffix(300))") }
        }
        if situation.isLasting, hasAPI, change == .more, [.update, .roll, .reconcile].contains(command) {
            let admitted = shell.simulator.with { $0.networks.values.flatMap(\.nodes) }.filter {
                !$0.taints.contains(DesiredNode.startupTaint)
            }
            if admitted.count <= cluster.controlPlaneCount + MatrixCluster.workerCount { found.append("blocked: no new worker joined") }
        }
        if situation.isLasting, !hasAPI, change == .controlPlaneSize, [.roll, .reconcile].contains(command),
            shell.machines(.controlPlane).first?.instanceType != cluster.sizes.large
        {
            found.append("blocked: the control plane node wasn't resized")
        }
        return found
    }

    /// A command that succeeds leaves a usable cluster. If it fails, its advice solves the problem within three commands.
    private func outcomeViolations(of line: [String], machine: String, run: Shell.Run, in shell: Shell) async throws -> [String] {
        guard run.code != 0 else {
            let hasBuilt = situation == .onlyPreviewed && !shell.machines(.controlPlane).isEmpty
            guard hasBuilt || [.create, .update, .reconcile, .applyFile].contains(command), !situation.isLasting,
                situation != .workerRecovers
            else {
                return []
            }
            let kubeconfig = (try? String(contentsOfFile: "\(shell.folder)/kube/config", encoding: .utf8)) ?? ""
            if !kubeconfig.contains("current-context: demo") { return ["outcome: the kubeconfig lacks the cluster"] }
            let report = await shell.run(Shell.arguments("validate"))
            // An update leaves the surplus of a smaller pool to the roll, and validate says so.
            let isNamed = report.output.replacing(/\s+/, with: " ").contains("slipway rolling-update") && !command.reconciles
            return report.code == 0 || isNamed ? [] : ["outcome: validate fails: \(report.output.suffix(300))"]
        }
        // Local machines are never patched.
        guard command != .patch || cluster.provider != .local else { return [] }
        // For what is missing (66) or exists already (73), the advice replaces the command instead of unblocking it.
        guard ![66, 73].contains(run.code) else { return [] }
        // Only their owner can repair a host or the only control plane node.
        let isReplaceable = cluster.provider.traits.createsMachines && (cluster.controlPlaneCount > 1 || !situation.affectsControlPlane)
        // A restore never starts beside an etcd that may still be running, and only the user can rule that out.
        let needsUser = !isReplaceable || isMovingTheOnlyControlPlaneNode || command == .restore && situation == .controlPlaneHung
        // A host recovers only when another machine is created, which an upgrade in place doesn't do.
        guard !needsUser || !situation.isLasting && situation != .workerRecovers else { return [] }
        var answer = run
        var followed: [[String]] = []
        while let advice = Self.advice(in: answer.messages) {
            guard followed.count + advice.count <= 3, !advice.contains(where: followed.contains) else {
                return ["advice: it leads nowhere: \(followed + advice) \(answer.messages.suffix(1000))"]
            }
            followed += advice
            if answer.messages.contains("systemctl poweroff") {
                try await shell.simulator.stopMachine(ClusterIdentity(name: "demo", uid: try shell.uid), name: machine)
            }
            try Self.editFile(asAdvisedIn: answer.messages)
            for command in advice { answer = await shell.run(command.map { $0 == "NAME" ? machine : $0 }) }
            let wasFollowed = answer.code == 0
            // A saved plan is out of date by now.
            if wasFollowed, [.apply, .applyReconcilePlan].contains(command) { await savePlan(in: shell) }
            if wasFollowed { answer = await shell.run(line) }
            // The advice may have done what the command was for.
            if [0, 66, 73].contains(answer.code), wasFollowed { return [] }
        }
        return situation.isLasting ? ["advice: none gets past the broken machine: \(followed) \(answer.messages.suffix(1000))"] : []
    }

    /// A user of `apply -f` is told to edit the file, where others are told to run `set`.
    private static func editFile(asAdvisedIn messages: String) throws {
        let text = messages.replacing(/\s+/, with: " ")
        guard let edit = text.matches(of: /in (\S+), set spec\.(\S+) to (\S+), then run/).last else { return }
        let path = String(edit.1)
        let cluster = try SpecDecoder.decode(try String(contentsOfFile: path, encoding: .utf8), file: path).get().cluster
        try SpecEdit.apply(["\(edit.2)=\(edit.3)"], to: cluster).write(toFile: path, atomically: true, encoding: .utf8)
    }

    /// Returns the first command in an error's hint that changes something and needs no further input. After a `set`, also returns the
    /// command that applies it.
    private static func advice(in messages: String) -> [[String]]? {
        var commands: [[String]] = []
        guard let hint = messages.components(separatedBy: "try: ").dropFirst().last?.replacing(/\s+/, with: " ") else { return nil }
        for text in hint.components(separatedBy: "slipway ").dropFirst() {
            var words = text.prefix { !";,()".contains($0) }.split(separator: " ").prefix(10).map(String.init)
            while !words.isEmpty, (try? CachingParser.shared.parse(words)) == nil { words.removeLast() }
            guard let verb = words.first, !["get", "validate", "ssh", "plan"].contains(verb), !words.contains("FILE") else { continue }
            commands.append(words + (words.contains("--yes") || ["set", "backup", "state"].contains(verb) ? [] : ["--yes"]))
            if verb != "set" { break }
        }
        return commands.isEmpty ? nil : commands
    }
}
