import ClusterModel

/// A throwaway pod that makes a kubelet pull another pod's images, with that pod's credentials. It has no labels or volumes, and its
/// command doesn't exist, so it serves nothing and runs nothing.
struct PullPod: Sendable {
    enum Progress: Equatable {
        case pulling
        case failing(String)
        /// Kubelet has rejected the pod, or the pod is gone, which says nothing about its images.
        case inconclusive(String)
        /// The runtime's ID of each image, by the image's name.
        case pulled([String: String])
    }

    private static let pullErrors = [
        "ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName", "ImageInspectError", "RegistryUnavailable",
        "SignatureValidationFailed", "CreateContainerError",
    ]

    let node: NodeObservation
    let object: JSONValue

    /// - Parameter number: tells apart the pods for one original. A rerun gets the same names, and so finds what a killed run left.
    /// - Parameter copiesResources: whether it requests as much as the original. Otherwise it requests nothing, and fits on a full node.
    init(for original: JSONValue, on node: NodeObservation, number: Int, copiesResources: Bool) {
        self.node = node
        let metadata = original["metadata"]?.members ?? [:]
        let spec = original["spec"]?.members ?? [:]
        let originalContainers = ["initContainers", "containers"].flatMap { spec[$0]?.elements ?? [] }
        let containers = originalContainers.map { Self.container(like: $0, copiesResources: copiesResources) }

        let inherited = spec.filter { ["imagePullSecrets", "serviceAccountName", "tolerations"].contains($0.key) }
        let own: JSONValue = [
            "nodeName": .string(node.name),
            "containers": .array(containers),
            "restartPolicy": "Never",
            "activeDeadlineSeconds": 1200,
            "terminationGracePeriodSeconds": 0,
            "automountServiceAccountToken": false,
            "enableServiceLinks": false,
            "securityContext": ["runAsNonRoot": true, "runAsUser": 65535, "seccompProfile": ["type": "RuntimeDefault"]],
        ]

        // With this owner, Kubernetes deletes a leftover along with the original, and a drain doesn't take it for an unmanaged pod.
        let owner: JSONValue = [
            "apiVersion": "v1", "kind": "Pod", "name": metadata["name"] ?? "", "uid": metadata["uid"] ?? "", "controller": true,
        ]
        object = [
            "apiVersion": "v1", "kind": "Pod", "spec": own.merging(.object(inherited)),
            "metadata": [
                "name": .string("slipway-pull-\(metadata["uid"]?.text ?? "")-\(number)"),
                "namespace": metadata["namespace"] ?? "",
                "ownerReferences": [owner],
                "annotations": ["sidecar.istio.io/inject": "false", "linkerd.io/inject": "disabled"],
            ],
        ]
    }

    /// The container meets the restricted Pod Security Standard.
    private static func container(like original: JSONValue, copiesResources: Bool) -> JSONValue {
        let least: JSONValue = ["requests": ["cpu": "0", "memory": "0"], "limits": ["cpu": "100m", "memory": "64Mi"]]
        let inherited = original.members.filter { ["name", "image", "imagePullPolicy"].contains($0.key) }
        return JSONValue.object(inherited).merging([
            "command": ["/slipway-only-pulls-this-image"],
            "securityContext": ["allowPrivilegeEscalation": false, "capabilities": ["drop": ["ALL"]]],
            "resources": copiesResources ? original["resources"] ?? least : least,
        ])
    }

    /// - Parameter live: the pod as the API has it now.
    func progress(of live: JSONValue?) -> Progress {
        guard let live else { return .inconclusive("its test pod was deleted") }
        let statuses = live["status"]?["containerStatuses"]?.elements ?? []

        var ids: [String: String] = [:]
        var isComplete = true
        for container in object["spec"]?["containers"]?.elements ?? [] {
            let image = container["image"]?.text ?? ""
            let status = statuses.first { $0["name"] == container["name"] }
            if let id = status?["imageID"]?.text, !id.isEmpty {
                ids[image] = id
            } else if let waiting = status?["state"]?["waiting"], let reason = waiting["reason"]?.text, Self.pullErrors.contains(reason) {
                return .failing(TerminalText.clean("\(image): \(waiting["message"]?.text ?? reason)"))
            } else {
                isComplete = false
            }
        }

        if isComplete {
            return .pulled(ids)
        }
        guard live["status"]?["phase"] == "Failed" else { return .pulling }
        return .inconclusive(TerminalText.clean(live["status"]?["message"]?.text ?? "its test pod failed"))
    }
}
