import Bootstrap
import ClusterModel
import Foundation
import Planning

/// Carries out the plan's moves from one drained node. The node's cordon keeps a stopped pod from starting on the old copy.
struct VolumeMover: Sendable {
    /// The seconds after which a claim without any pod isn't waited for, because its application was scaled down or has finished.
    private static let podGrace = 30.0
    /// The longest that a stopped pod waits for its destination, before it returns to the old copy.
    private static let waitWhileDown = Duration.seconds(10)
    private static let watchInterval = Duration.seconds(3)

    let driver: ClusterDriver
    let wait: ApplicationWait
    let options: DrainOptions

    private var cluster: any ClusterAccess { wait.cluster }
    private var context: StepContext { wait.context }
    private var adviceToFixNode: Advice { "fix it: \(slipway: "validate cluster \(wait.state.name)")" }

    /// Moves the volumes, and waits for their applications. That includes those that an earlier run has moved.
    func run() async throws {
        let moves = driver.volumeMoves[wait.node] ?? []
        try await awaitApplications()
        guard !moves.isEmpty else { return }
        // The other pods may depend on these, and couldn't start elsewhere while they are down.
        let claims = Set(moves.flatMap(\.claims))
        try await driver.evict(from: wait, options) { !$0.uses(anyOf: claims) }
        for move in moves {
            // A last pass must not wait for the connection that another volume's first pass has.
            try await driver.copies.run { try await perform(move) }
            try await awaitApplications()
        }
    }

    private func perform(_ move: VolumeMove) async throws {
        // An earlier attempt of this step may have moved them.
        let left = try await objects(of: move).map(\.name)
        let copies = move.volumes.filter { left.contains($0.name) }.map {
            VolumeCopy(volume: $0, move: move, state: wait.state, login: driver.machines, context: context)
        }
        guard !copies.isEmpty else { return }
        for machine in [move.from, move.to] where wait.state.machines[machine]?.host != nil {
            try await driver.machines.run(
                VolumeCopyScripts.installRsync.prefixed(with: wait.state.proxy?.exports ?? ""), on: machine, state: wait.state,
                doing: "installing rsync", timeout: .seconds(900))
        }
        for copy in copies {
            try await whileNodesAreReady(for: move, copy.begin)
        }

        var record = try await MoveRecord(of: wait.node, in: cluster)
        let serving = try await pods(of: move).filter(\.isServing)
        record.contents.running.formUnion(serving.flatMap { $0.claimTitles.intersection(move.claims) })
        try await record.save()
        try await checkDestination(of: move, waiting: ClusterDriver.readyTimeout)
        var pulling = wait
        pulling.destination = move.to
        try await driver.evict(from: pulling, options) { $0.uses(anyOf: move.claims) }
        try await checkStopped(move)
        for copy in copies {
            try await whileNodesAreReady(for: move, copy.finish)
        }
        try await checkDestination(of: move, waiting: Self.waitWhileDown)
        try await handOver(move, noting: &record)
    }

    /// Ends a copy when one of its nodes fails. Behind a jump host, SSH takes many minutes to notice that a machine is gone.
    private func whileNodesAreReady(for move: VolumeMove, _ copy: @escaping @Sendable () async throws -> Void) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask(operation: copy)
            group.addTask {
                while true {
                    // A simulated clock would advance with each of these sleeps.
                    try await Task.sleep(for: Self.watchInterval)
                    for node in [move.to, move.from] where (try? await cluster.node(node))?.isReady == false {
                        throw refusal(of: move, "\(node) is no longer ready", hint: adviceToFixNode)
                    }
                }
            }
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    private func handOver(_ move: VolumeMove, noting record: inout MoveRecord) async throws {
        let volumes = try await objects(of: move)
        context.progress("handing over \(TerminalText.listed(move.volumes.map(\.claim), atMost: 3)) to \(move.to)")
        record.contents.volumes = volumes.map(\.original)
        record.contents.destination = move.to
        try await record.save()
        for volume in volumes {
            try await cluster.remove(volume)
        }
        // No pod can start without the objects, so this check is final.
        try await checkStopped(move)
        await driver.machines.mark(volumes, asOutdated: true, on: move.from, context: context)
        record.contents.isCommitted = true
        try await record.save()
        try await record.finishHandover(login: driver.machines, context: context)
    }

    private func objects(of move: VolumeMove) async throws -> [HostVolume] {
        var found: [HostVolume] = []
        for volume in move.volumes {
            let reference: JSONValue = ["apiVersion": "v1", "kind": "PersistentVolume", "metadata": ["name": .string(volume.name)]]
            guard let stored = try await cluster.get(reference) else {
                // Another step may be about to finish an earlier handover to this node. Going on would delete the volume with it.
                var error = refusal(of: move, "its PersistentVolume doesn't exist", hint: "check that the claim is bound")
                error.retry = .transient
                throw error
            }
            guard let object = HostVolume(stored), object.node == move.from else { continue }
            if object.folder.path == volume.path {
                found.append(object)
            }
        }
        return found
    }

    private func pods(of move: VolumeMove) async throws -> [PodObservation] {
        try await cluster.pods(onNode: move.from).filter { $0.uses(anyOf: move.claims) }
    }

    private func checkStopped(_ move: VolumeMove) async throws {
        guard let pod = try await pods(of: move).first else { return }
        throw refusal(of: move, "the pod \(pod.title) may still write to it", hint: "make sure that the pod can stop")
    }

    private func checkDestination(of move: VolumeMove, waiting timeout: Duration) async throws {
        let isOpen = try await context.pollUntilDone(every: .seconds(1), for: timeout) {
            try await cluster.node(move.to)?.takesPods == true ? nil : "waiting for \(move.to) to take pods"
        }
        guard !isOpen else { return }
        throw refusal(of: move, "\(move.to) is cordoned or not ready", hint: adviceToFixNode)
    }

    private func refusal(of move: VolumeMove, _ cause: String, hint: Advice) -> SlipwayError {
        SlipwayError(
            .refused, doing: "moving the volume of claim \(TerminalText.listed(move.volumes.map(\.claim), atMost: 3))", cause: cause,
            hint: "the volume stays on \(move.from); \(hint); then run the same command again")
    }

    /// Waits until each moved claim has a ready pod again. Unlike the guard's wait, this one also covers applications that allow downtime,
    /// because deleting the machine may delete the old copy.
    private func awaitApplications() async throws {
        var record = try await MoveRecord(of: wait.node, in: cluster)
        for claim in record.contents.awaited.sorted() where driver.consents.skipsPodWait != true {
            try await awaitPod(using: claim)
        }
        record.contents.awaited = []
        try await record.save()
    }

    private func awaitPod(using claim: String) async throws {
        let start = context.run.now()
        let namespace = String(claim.prefix { $0 != "/" })
        @Sendable func pods() async throws -> [PodObservation] {
            try await cluster.pods(namespace: namespace).filter { $0.uses(anyOf: [claim]) && !$0.isEnding }
        }
        let isReady = try await context.pollUntilDone(every: .milliseconds(500), for: ClusterDriver.readyTimeout) {
            let pods = try await pods()
            let isUnused = pods.isEmpty && context.run.now().timeIntervalSince(start) > Self.podGrace
            guard !isUnused, !pods.contains(where: \.isReady) else { return nil }
            return "waiting for a ready pod on the volume of claim \(claim)"
        }
        guard !isReady, let pod = try await pods().first else { return }
        let describe: ShellCommand = "\(wait.state.kubectl) describe pod --namespace \(pod.namespace) \(pod.name)"
        throw SlipwayError(
            .refused, doing: "waiting for the application on the moved volume of claim \(claim)",
            cause: "the pod \(pod.title) isn't ready after \(ClusterDriver.readyTimeout), so \(wait.node) stays with the old copy",
            hint: "see why: \(command: describe); fix that, then run the same command again; \(consent: .skipPodWait) doesn't wait for it")
    }
}

extension ClusterDriver {
    /// Finishes a handover that a failure or a kill has cut short. Every step that ends a node's cordon or its life calls this first.
    /// - Parameter isRemoved: whether the node is deleted next, so that nothing will wait for its moves any more.
    func settleMoves(from node: String, isRemoved: Bool = false, cluster: any ClusterAccess, context: StepContext) async throws {
        let state = await context.state()
        guard state.desired.spec.cloud.provider.traits.movesVolumes else { return }
        var record = try await MoveRecord(of: node, in: cluster)
        try await record.finishHandover(login: machines, context: context)
        if isRemoved {
            record.contents = MoveRecord.Contents()
        }
        try await record.save()
    }
}
