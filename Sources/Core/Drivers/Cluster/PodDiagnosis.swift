import ClusterModel

extension SlipwayError {
    /// Adds the exit code and the log of the first pod that crashed, and points the hint to that log.
    func explainingCrash(among pods: [PodObservation], state: ClusterState, cluster: any ClusterAccess) async -> SlipwayError {
        guard let pod = pods.first(where: { $0.crash != nil }), let crash = pod.crash else { return self }
        var error = self
        error.cause += "; container \(crash.container) of \(pod.title) exited with code \(crash.exitCode)"
        // The exit code still helps if kubelet can't be reached.
        error.log = (try? await cluster.log(of: pod, container: crash.container, lines: 15)) ?? []
        // A container that is never restarted has no previous run.
        let logs: ShellCommand = pod.isFinished ? "logs" : "logs --previous"
        let command: ShellCommand = "\(state.kubectl) \(logs) --namespace \(pod.namespace) \(pod.name) --container \(crash.container)"
        error.hint = "\(command: command)"
        return error
    }
}
