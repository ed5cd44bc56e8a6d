import Bootstrap
import ClusterModel
import Drivers
import Foundation
import PKI
import Planning
import StateStore

/// A keeper's access to a cluster, apart from running plans.
extension OperationContext {
    /// Observes machines and nodes. Logs in only if there is a problem, and then only to the control plane and the unhealthy machines.
    func observation(at state: ClusterState, scaleRequests: [KeeperRepair] = []) async throws -> KeeperObservation {
        let clients = try await keeperClients(state)
        return try await clients.closing { () async throws -> KeeperObservation in
            let secrets = try await clients.secretsCache.existing()
            let digest = RecoveryBundle.digest(cluster: state.identity, desired: state.desired, secretsVersion: secrets?.versionID ?? "")
            let isRotating = secrets?.rotation != nil
            var seen = try await RunContext.waiting { try await clients.machinesAndNodes(state) }
            var observation = KeeperObservation(
                state, seen: seen, isRotating: isRotating, recoveryDigest: digest, scaleRequests: scaleRequests)
            if !observation.isSettled, observation.observationProblem == nil, observation.begun == nil {
                let concerned = observation.machines.filter { $0.role == .controlPlane || $0.condition != .healthy }.map(\.name)
                seen.hosts = try await clients.observe(state, only: Set(concerned)).hosts
                observation = KeeperObservation(
                    state, seen: seen, isRotating: isRotating, recoveryDigest: digest, scaleRequests: scaleRequests)
            }
            // A stop that was interrupted looks like machines that have crashed.
            if observation.machines.contains(where: { $0.condition == .stopped }) {
                observation.wasStopped = try await store.runs(state.name).last?.hasSuffix("-stop") == true
            }
            return observation
        }
    }

    /// Creates an Event on each node, for `kubectl describe node`. A failure here never fails a repair.
    func createEvents(_ nodes: [String], of state: ClusterState, reason: String, message: String, isWarning: Bool) async {
        do {
            let clients = try await keeperClients(state)
            let events = nodes.map { event(on: $0, reason: reason, message: message, isWarning: isWarning) }
            try await clients.closing {
                try await RunContext.waiting {
                    let access = try await clients.api.access(state)
                    for event in events { try await access.apply(event) }
                }
            }
        } catch {
            say("no event was created on \(nodes.joined(separator: ", ")): \(SlipwayError(wrapping: error, doing: "creating it").cause)")
        }
    }

    private func event(on node: String, reason: String, message: String, isWarning: Bool) -> JSONValue {
        let time = JSONValue.string(run.now().formatted(.iso8601))
        let metadata: JSONValue = ["name": .string("\(node).\(run.randomHex(16))"), "namespace": "default"]
        // The kubelet also uses a node's name as its uid, and kubectl filters on that.
        let object: JSONValue = ["kind": "Node", "name": .string(node), "uid": .string(node)]
        let source: JSONValue = ["component": "slipway-keeper"]
        return [
            "apiVersion": "v1", "kind": "Event", "metadata": metadata, "involvedObject": object, "source": source,
            "type": .string(isWarning ? "Warning" : "Normal"), "reason": .string(reason), "message": .string(message),
            "firstTimestamp": time, "lastTimestamp": time, "count": 1,
        ]
    }

    private func keeperClients(_ state: ClusterState) async throws -> ClusterClients {
        let secrets = try await store.readSecrets(state.name)
        return ClusterClients(try infrastructure(state.place), secrets: secrets, run: run)
    }
}

extension ClusterClients {
    fileprivate func machinesAndNodes(_ state: ClusterState) async throws -> Observation {
        var seen = Observation(cloud: try await infrastructure.cloud.observe(state.identity))
        let runs = seen.cloud.machines.contains { $0.role == .controlPlane && $0.status == .running }
        guard runs, state.etcd.isInitialised else { return seen }
        let access = try await api.access(state.refreshed(by: seen.cloud))
        seen.cluster = ClusterObservation(api: await access.health())
        if seen.cluster.api.status == .ready { seen.cluster.nodes = try await access.nodes() }
        return seen
    }
}
