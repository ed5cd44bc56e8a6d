package import ClusterModel
import Foundation
import Planning
import Synchronization

/// Checks during a run whether machines still run kubelet. The API can't tell, because it shows a node as ready for most of a minute after
/// its kubelet has stopped.
package final class KubeletCheck: Sendable {
    /// Without containerd, kubelet ends no pod either.
    private static let script = HostScript(
        .readKubeletState, "systemctl is-active \(NodeService.kubelet.unit) \(NodeService.containerd.unit) || true")
    /// The time that systemd gets to restart a kubelet that has just exited.
    private static let restartTimeout: Duration = .seconds(5)

    private let login: MachineLogin
    /// The nodes whose kubelet was down when the plan was created, so that the plan doesn't rely on it.
    private let knownDown: Set<String>
    /// Machines that have failed to respond. They aren't checked again, because each attempt may take a timeout.
    private let unreachable: Mutex<Set<String>>

    /// - Parameter seen: the observation that the plan was based on.
    package init(login: MachineLogin, seen: Observation) {
        self.login = login
        knownDown = seen.machines(where: \.isKubeletKnownDown)
        unreachable = Mutex(seen.machines { $0.login == .failed })
    }

    /// Returns whether the kubelet of a node that is being drained is known to have stopped.
    /// - Throws: a stale plan's error if the plan relies on that kubelet. Such a plan deletes the node without stopping the machine first,
    ///   and Kubernetes would then start a StatefulSet's pod while its old containers still run.
    func isStopped(onDrainedNode wait: ApplicationWait) async throws -> Bool {
        if knownDown.contains(wait.node) { return try await isStopped(on: wait.node, state: wait.state) }
        guard try await staysStopped(on: wait.node, wait) else { return false }
        throw Self.stalePlan(stoppedOn: wait.node)
    }

    /// Returns whether the machine's kubelet has stopped, and isn't just restarting.
    func staysStopped(on machine: String, _ wait: ApplicationWait) async throws -> Bool {
        let runs = try await wait.context.run.poll(every: .seconds(1), for: Self.restartTimeout) { () async throws -> Bool? in
            try await isStopped(on: machine, state: wait.state) ? nil : true
        }
        return runs == nil
    }

    /// Returns the error after which a command plans again.
    static func stalePlan(stoppedOn machine: String) -> SlipwayError {
        var error = SlipwayError(
            .refused, doing: "checking kubelets before pods are terminated",
            cause: "kubelet or containerd has stopped on \(machine) since the plan was created",
            hint: "run the same command again to get a new plan")
        error.isStalePlan = true
        return error
    }

    /// Returns false if the machine can't be reached.
    private func isStopped(on machine: String, state: ClusterState) async throws -> Bool {
        guard !unreachable.withLock({ $0.contains(machine) }) else { return false }
        return try await RunContext.waiting {
            do {
                let result = try await login.run(Self.script, on: machine, state: state, doing: "checking kubelet", timeout: .seconds(10))
                let states = result.text.split(whereSeparator: \.isWhitespace).map { ServiceState(rawValue: String($0)) }
                return states != [.active, .active]
            } catch is SlipwayError {
                try Task.checkCancellation()
                unreachable.withLock { _ = $0.insert(machine) }
                return false
            }
        }
    }
}
