import Bootstrap
import ClusterModel
import Foundation
import Planning

/// Has other nodes pull the images of one node's single pods before those are evicted. The old disk may have an image's last copy.
struct PullFirst {
    private struct Pull {
        let start: Date
        var pods: [PullPod] = []
        /// The architecture of the old pod's node, and the IDs of the images that are known to run there.
        var architecture: String?
        var runningImages: Set<String> = []
        var failingSince: Date?
    }

    /// A node that could take the pod.
    private struct Candidate {
        /// How closely the node is related to the pod's old one.
        enum Kinship: Comparable {
            case otherPool
            case samePool
            case successor
        }

        let node: NodeObservation
        let kinship: Kinship
        let ordinal: Int

        func isLikelier(than other: Candidate) -> Bool {
            if kinship != other.kinship {
                return kinship > other.kinship
            }
            if ordinal != other.ordinal {
                return ordinal > other.ordinal
            }
            return node.name > other.node.name
        }
    }

    private static let architectureLabel = "kubernetes.io/arch"
    /// The scheduler chooses the pod's node, so the likeliest few get the images.
    private static let nodeLimit = 3
    /// The seconds for which a pull may fail. Kubelet tries three times meanwhile.
    private static let retryTime = 60.0

    private let wait: ApplicationWait
    private let nodes: NodeWatch
    private let machines: MachineLogin
    /// The pulls, by the UID of the old pod. A finished one has no pods.
    private var pulls: [String: Pull] = [:]

    init(_ wait: ApplicationWait, nodes: NodeWatch, machines: MachineLogin) {
        self.wait = wait
        self.nodes = nodes
        self.machines = machines
    }

    func isDone(_ pod: PodObservation) -> Bool { pulls[pod.uid]?.pods.isEmpty == true }

    /// Begins the pull, or checks on it.
    /// - Returns: what the pod waits for, or nil if it may be evicted.
    /// - Throws: `.refused` if a node can't get or run one of the images.
    mutating func pull(for pod: PodObservation, of status: ApplicationStatus) async throws -> String? {
        let pull =
            if let known = pulls[pod.uid] {
                known
            } else {
                try await begin(pod, of: status)
            }
        pulls[pod.uid] = pull

        var failure: String?
        for helper in pull.pods {
            let live = try await wait.cluster.get(helper.object)
            switch helper.progress(of: live) {
            case .pulling:
                continue
            case .failing(let reason):
                failure = "\(helper.node.name) can't pull \(reason)"
                continue
            case .inconclusive(let reason):
                warn(pod, on: helper.node, reason)
            case .pulled(let images):
                try await checkPlatforms(of: images, on: helper.node, for: pod, pull)
            }
            await delete(helper)
            pulls[pod.uid]?.pods.removeAll { $0.node.name == helper.node.name }
        }
        guard let slow = pulls[pod.uid]?.pods.first else { return nil }

        let now = wait.context.run.now()
        let waited = now.timeIntervalSince(pull.start)
        var left = ClusterDriver.pullTimeout / .seconds(1) - waited
        if failure == nil {
            pulls[pod.uid]?.failingSince = nil
        } else {
            let failingSince = pull.failingSince ?? now
            pulls[pod.uid]?.failingSince = failingSince
            let retryTimeout = min(Self.retryTime, Double(wait.drain.timeout.value))
            left = min(left, retryTimeout - now.timeIntervalSince(failingSince))
        }

        let problem = failure ?? "\(slow.node.name) is still pulling its images"
        guard left > 0 else { throw refusal(pod, problem) }
        await wait.explain(pod.title, waited: waited, left: left, wayOut: "the old pod keeps running") { "\(pod.title): \(problem)" }
        return problem
    }

    mutating func cleanUp() async {
        for helper in pulls.values.flatMap(\.pods) {
            await delete(helper)
        }
        pulls = [:]
    }

    private func begin(_ pod: PodObservation, of status: ApplicationStatus) async throws -> Pull {
        var pull = Pull(start: wait.context.run.now())
        guard let original = try await wait.cluster.get(pod.reference) else { return pull }
        guard let old = try await wait.cluster.node(wait.node) else { return pull }

        let statuses = ["initContainerStatuses", "containerStatuses"].flatMap { original["status"]?[$0]?.elements ?? [] }
        pull.architecture = old.labels[Self.architectureLabel]
        pull.runningImages = Set(statuses.compactMap { $0["imageID"]?.text })

        let destinations = await destinations(of: pod, from: old)
        if destinations.isEmpty {
            wait.context.warn("the images of \(pod.title) weren't pulled first: no other node can take it now")
        }

        let replacement = Self.replacement(of: original, pod, status)
        let cluster = RetryingAccess(access: wait.cluster, run: wait.context.run)
        for (number, node) in destinations.enumerated() {
            // A LimitRange may demand more than nothing.
            for copiesResources in [false, true] {
                let helper = PullPod(for: replacement, on: node, number: number, copiesResources: copiesResources)
                do {
                    try await cluster.delete(helper.object)
                    try await cluster.apply(helper.object)
                    pull.pods.append(helper)
                    break
                } catch let error as SlipwayError where error.code == .failed {
                    // A policy or a quota that refuses this pod may well accept the application's own.
                    if copiesResources {
                        warn(pod, on: node, error.cause)
                    }
                }
            }
        }
        return pull
    }

    /// Returns the pod with the containers that its controller will give the next one. Without a pending change, the running pod shows
    /// those best, because it has passed through admission.
    private static func replacement(of original: JSONValue, _ pod: PodObservation, _ status: ApplicationStatus) -> JSONValue {
        guard status.policy.statefulSetRevision?.changes(pod) == true, let template = status.templateSpec else { return original }
        return original.merging(["spec": JSONValue.object(["initContainers": []]).merging(template)])
    }

    /// Returns the nodes that the scheduler prefers, beginning with the emptiest: the node's successor, and the newest of its pool.
    private func destinations(of pod: PodObservation, from old: NodeObservation) async -> [NodeObservation] {
        var found = await nodes.openNodes.filter { $0.name != old.name && pod.placement.allows(labels: $0.labels, taints: $0.taints) }
        func prefer(_ isBetter: (NodeObservation) -> Bool) {
            if found.contains(where: isBetter) {
                found = found.filter(isBetter)
            }
        }
        prefer { $0.name == wait.destination }
        // A cloud's disks stay in their zone.
        if pod.claims != nil {
            prefer { $0.labels[DesiredNodes.zoneLabel] == old.labels[DesiredNodes.zoneLabel] }
        }
        prefer { !$0.taints.contains(DesiredNode.leavingTaint) }

        let pool = wait.state.machines[old.name]?.pool
        let candidates = found.map { node in
            let machine = wait.state.machines[node.name]
            let kinship: Candidate.Kinship =
                if machine?.replaces == old.name {
                    .successor
                } else if machine?.pool == pool {
                    .samePool
                } else {
                    .otherPool
                }
            return Candidate(node: node, kinship: kinship, ordinal: machine?.ordinal ?? 0)
        }
        let ranked = candidates.sorted { $0.isLikelier(than: $1) }
        return ranked.prefix(Self.nodeLimit).map(\.node)
    }

    /// An image for a single architecture can be pulled on any other, and fails only when it runs.
    private func checkPlatforms(of images: [String: String], on node: NodeObservation, for pod: PodObservation, _ pull: Pull) async throws {
        let architecture = node.labels[Self.architectureLabel]
        let runnable = [architecture ?? "", architecture == "amd64" ? "386" : "arm"]
        for (image, id) in images.sorted(by: { $0.key < $1.key }) {
            // An image that runs on this architecture already is fine, whatever it says about itself.
            if architecture == pull.architecture, pull.runningImages.contains(id) {
                continue
            }

            let command: ShellCommand = "ctr --namespace k8s.io images ls \("name==\"\(id)\"")"
            let output = try? await machines.run(
                HostScript(.readImagePlatforms, "\(command)"), on: node.name, state: wait.state, doing: "reading an image's platforms")
            let listing = output?.text ?? ""
            let built = listing.matches(of: #/[ ,]linux/(?<architecture>\w+)/#).map { String($0.architecture) }
            if built.isEmpty {
                warn(pod, on: node, "the architecture of \(image) couldn't be read")
            } else if !built.contains(where: runnable.contains) {
                await discard(listedIn: listing, on: node)
                throw refusal(pod, "\(image) is built for \(built.joined(separator: ", ")), but \(node.name) is \(architecture ?? "not")")
            }
        }
    }

    /// Removes an image that can't run, or kubelet would keep using it after its tag is corrected. One that the user has loaded stays.
    private func discard(listedIn listing: String, on node: NodeObservation) async {
        guard !listing.contains("pinned=pinned") else { return }
        guard let digest = listing.firstMatch(of: #/ (?<digest>sha256:[0-9a-f]+) /#)?.digest else { return }
        let script = "ctr --namespace k8s.io images ls -q 'target.digest==\(digest)' | xargs -r ctr --namespace k8s.io images rm"
        // The command is refused either way.
        _ = try? await machines.run(HostScript(.releaseImages, script), on: node.name, state: wait.state, doing: "removing an image")
    }

    private func delete(_ helper: PullPod) async {
        // Otherwise Kubernetes deletes it along with the old pod.
        try? await wait.cluster.delete(helper.object)
    }

    private func warn(_ pod: PodObservation, on node: NodeObservation, _ reason: String) {
        wait.context.warn("the images of \(pod.title) weren't checked on \(node.name): \(reason)")
    }

    private func refusal(_ pod: PodObservation, _ cause: String) -> SlipwayError {
        SlipwayError(.refused, doing: "pulling the images of \(pod.title) before its eviction", cause: cause)
    }
}
