import ClusterModel

extension SlipwayError {
    /// Adds the exit code of the first pod that crashed, and the command that prints its log. An application may log its passwords, so
    /// the log itself is left out.
    func explainingCrash(among pods: [PodObservation], state: ClusterState) -> SlipwayError {
        guard let pod = pods.first(where: { $0.crash != nil }), let crash = pod.crash else { return self }
        var error = self
        error.cause += "; container \(crash.container) of \(pod.title) exited with code \(crash.exitCode)"
        // A container that is never restarted has no previous run.
        let logs: ShellCommand = pod.isFinished ? "logs" : "logs --previous"
        let command: ShellCommand = "\(state.kubectl) \(logs) --namespace \(pod.namespace) \(pod.name) --container \(crash.container)"
        error.hint = "\(command: command)"
        return error
    }

    /// Like `explainingCrash`, but with the end of the log, for a pod of an add-on or the pod network.
    func quotingCrash(among pods: [PodObservation], state: ClusterState, cluster: any ClusterAccess) async -> SlipwayError {
        guard let pod = pods.first(where: { $0.crash != nil }), let crash = pod.crash else { return self }
        var error = explainingCrash(among: pods, state: state)
        // The exit code still helps if kubelet can't be reached.
        error.log = (try? await cluster.log(of: pod, container: crash.container, lines: 15)) ?? []
        return error
    }
}
