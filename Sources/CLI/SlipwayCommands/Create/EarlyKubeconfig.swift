import ClusterModel
import Operations
import Synchronization

/// Adds a cluster that is being made to the user's kubeconfig as soon as its API serves: an application may wait for what only kubectl brings.
final class EarlyKubeconfig: Sendable {
    private let export = Mutex<Task<Void, Never>?>(nil)

    /// The same context, whose events are listened to.
    func listening(to context: OperationContext, cluster: String, ttl: Duration) -> OperationContext {
        var listening = context
        var reading = context
        // It was done by then, and needs the lock that the run has.
        reading.recovery = nil
        listening.emit = { [self, reading, file = KubeconfigFile.current] event in
            context.emit(event)
            guard event.kind == .stepDone, event.action == .waitForAPI else { return }
            export.withLock { export in
                guard export == nil else { return }
                // Whatever goes wrong is told at the end, when it is written again.
                export = Task {
                    guard let entry = try? await AdminAccess(reading).kubeconfig(cluster, ttl: ttl) else { return }
                    _ = try? await file.add(entry)
                }
            }
        }
        return listening
    }

    /// Whether the API has served in this run. Waits until the file is written.
    func hasServed() async -> Bool {
        guard let export = export.withLock({ $0 }) else { return false }
        await export.value
        return true
    }
}
