import ClusterModel
import Operations
import Synchronization

/// Adds a new cluster to the user's kubeconfig as soon as its API is up, because an application may be waiting for an object that the user
/// has to create with kubectl.
final class EarlyKubeconfig: Sendable {
    private let export = Mutex<Task<Void, Never>?>(nil)

    /// Returns a copy of the context that starts the export when the API comes up.
    func listening(to context: OperationContext, cluster: String, ttl: Duration, file: KubeconfigFile) -> OperationContext {
        var listening = context
        var reading = context
        // Recovery has already run by then, and it needs the lock that this run holds.
        reading.recovery = nil
        listening.emit = { [self, reading] event in
            context.emit(event)
            guard event.kind == .stepDone, event.action == .waitForAPI else { return }
            export.withLock { export in
                guard export == nil else { return }
                // Errors are ignored here. The final export writes the file again and reports them.
                export = Task {
                    guard let entry = try? await AdminAccess(reading).kubeconfig(cluster, ttl: ttl) else { return }
                    _ = try? await file.add(entry)
                }
            }
        }
        return listening
    }

    /// Returns whether the API came up during this run, after waiting for the export to finish.
    func apiCameUp() async -> Bool {
        guard let export = export.withLock({ $0 }) else { return false }
        await export.value
        return true
    }
}
