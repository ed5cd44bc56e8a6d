import Addons
import ClusterModel

extension AddonRecord.Reference {
    /// Returns whether the pod belongs to this workload. Compares only names, so it works after the workload is deleted.
    fileprivate func owns(_ pod: PodObservation) -> Bool {
        switch kind {
        case "Pod": pod.name == name
        case "Deployment":
            pod.controller?.kind == "ReplicaSet" && pod.controller?.name == "\(name)-\(pod.labels["pod-template-hash"] ?? "")"
        default: pod.controller?.kind == kind && pod.controller?.name == name
        }
    }
}

extension ClusterAccess {
    func pods(of workload: AddonRecord.Reference) async throws -> [PodObservation] {
        try await pods(namespace: workload.namespace.isEmpty ? "default" : workload.namespace).filter(workload.owns)
    }
}
