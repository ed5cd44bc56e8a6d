import Bootstrap
import ClusterModel
import Planning

/// Where `validate --deep` creates its objects and how it labels them, so that admission policies accept them.
public struct TestPodOptions: Sendable {
    /// The default exists in every cluster, and rarely has quotas or policies. A dedicated namespace couldn't be owned by a Job.
    public var namespace = "kube-public"
    public var labels: [String: String] = [:]

    public init() {}
}

/// The Kubernetes objects of one `validate --deep`.
///
/// A Job without pods owns all the others. If Slipway is killed, the Job's deadline passes and Kubernetes deletes them all.
struct TestObjects: Sendable {
    static let label = "slipway.dev/validate"
    private static let lifetimeSeconds = 180

    let id: String
    var options: TestPodOptions
    /// The uid of `owner`, once it exists.
    var ownerUID: String?

    static var dryRunPod: JSONValue {
        [
            "apiVersion": "v1", "kind": "Pod", "metadata": ["generateName": "slipway-validate-", "namespace": "default"],
            "spec": .object(podSpec()),
        ]
    }

    private var name: String { "slipway-validate-\(id)" }

    var owner: JSONValue {
        object(
            "batch/v1", "Job", name: name,
            spec: [
                "parallelism": 0, "activeDeadlineSeconds": .int(Self.lifetimeSeconds), "ttlSecondsAfterFinished": 0,
                "template": ["metadata": ["labels": .object(options.labels.mapValues { .string($0) })], "spec": .object(Self.podSpec())],
            ])
    }

    /// Node names may be too long for a Service's name, so objects are named by the target's index.
    func name(at index: Int) -> String { "\(name)-\(index)" }

    func pod(for target: TestTarget, index: Int) -> JSONValue {
        var spec = Self.podSpec(in: target.pool)
        if let node = target.node {
            // Unlike `nodeName`, an affinity still takes the pod through the scheduler.
            let term: JSONValue = ["matchFields": [["key": "metadata.name", "operator": "In", "values": [.string(node)]]]]
            spec["affinity"] = ["nodeAffinity": ["requiredDuringSchedulingIgnoredDuringExecution": ["nodeSelectorTerms": [term]]]]
        }
        return object("v1", "Pod", name: name(at: index), spec: spec)
    }

    func service(at index: Int) -> JSONValue {
        let name = name(at: index)
        return object(
            "v1", "Service", name: name,
            spec: ["selector": .object([Self.label: .string(name)]), "ports": [["port": .int(PodProbe.port), "protocol": "TCP"]]])
    }

    var claim: JSONValue {
        object(
            "v1", "PersistentVolumeClaim", name: "\(name)-volume",
            spec: ["accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]]])
    }

    func podWithVolume(in pool: PoolSpec?) -> JSONValue {
        var spec = Self.podSpec(in: pool, mounts: [["name": "data", "mountPath": "/data"]])
        spec["volumes"] = [["name": "data", "persistentVolumeClaim": ["claimName": .string("\(name)-volume")]]]
        return object("v1", "Pod", name: "\(name)-volume", spec: spec)
    }

    private func object(_ apiVersion: JSONValue, _ kind: JSONValue, name: String, spec: [String: JSONValue]) -> JSONValue {
        let labels = options.labels.merging([Self.label: name]) { $1 }.mapValues { JSONValue.string($0) }
        var metadata: [String: JSONValue] = ["name": .string(name), "namespace": .string(options.namespace), "labels": .object(labels)]
        if let ownerUID, kind != "Job" {
            metadata["ownerReferences"] = [
                ["apiVersion": "batch/v1", "kind": "Job", "name": .string(self.name), "uid": .string(ownerUID)]
            ]
        }
        return ["apiVersion": apiVersion, "kind": kind, "metadata": .object(metadata), "spec": .object(spec)]
    }

    /// Returns a pod spec that meets the restricted Pod Security Standard and uses the image that every node has.
    private static func podSpec(in pool: PoolSpec? = nil, mounts: [JSONValue] = []) -> [String: JSONValue] {
        let container: JSONValue = [
            "name": "pause", "image": .string(NodeImages.pause), "imagePullPolicy": "Never", "volumeMounts": .array(mounts),
            "securityContext": ["allowPrivilegeEscalation": false, "capabilities": ["drop": ["ALL"]]],
            // Policies often require limits. Without requests, the pod also fits on a full node.
            "resources": ["requests": ["cpu": "0", "memory": "0"], "limits": ["cpu": "500m", "memory": "64Mi"]],
        ]
        return [
            "containers": [container], "restartPolicy": "Never", "terminationGracePeriodSeconds": 1, "automountServiceAccountToken": false,
            "securityContext": ["runAsNonRoot": true, "runAsUser": 65535, "seccompProfile": ["type": "RuntimeDefault"]],
            "nodeSelector": .object(pool.map { [DesiredNodes.poolLabel: .string($0.name)] } ?? [:]),
            "tolerations": .array((pool?.taints ?? []).map { ["key": .string($0.key), "operator": "Exists"] }),
        ]
    }
}
