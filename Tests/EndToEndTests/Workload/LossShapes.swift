import Foundation

/// Idle applications that each respond to a lost node in a different way.
struct LossShapes {
    struct Pod: Equatable {
        var name: String
        var uid: String
        var app: String
        var node: String
        var isEnding: Bool
        var isReady: Bool
        var isUnschedulable: Bool
        /// Whether Kubernetes evicts the pod within seconds of giving up on its node.
        var isImpatient: Bool
    }

    private var objects: [String] = []
    private(set) var podCount = 0

    var manifest: String { objects.joined(separator: "\n---\n") + "\n" }

    /// - Parameter targets: The workers that get single pods of each kind, with a suffix for their names and a label to pin one to.
    init(workers: Int, targets: [(suffix: String, node: String, label: String)]) {
        add("web", replicas: 2)
        // More than half of a small node's memory.
        add("big", replicas: workers, container: "resources: {requests: {memory: 900Mi}}")
        add("port", replicas: workers, spec: ["hostNetwork: true"], container: "ports: [{containerPort: 18080, hostPort: 18080}]")
        let apart = "{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: apart}}}"
        add("apart", replicas: workers, spec: ["affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [\(apart)]}}"])
        let spread = "maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule"
        add("spread", replicas: 3, spec: ["topologySpreadConstraints: [{\(spread), labelSelector: {matchLabels: {app: spread}}}]"])
        add("daemon", kind: "DaemonSet", replicas: workers, isImpatient: false)
        for (suffix, node, label) in targets {
            let term = "{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [\(node)]}]}"
            let near = "affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, preference: \(term)}]}}"
            add("single-\(suffix)", spec: [near])
            add("stateful-\(suffix)", kind: "StatefulSet", spec: [near])
            add("patient-\(suffix)", spec: [near], isImpatient: false)
            add("bare-\(suffix)", kind: "Pod", spec: [near])
            add("pinned-\(suffix)", spec: [near, "nodeSelector: {\(label)}"])
            addVolume("disk-\(suffix)", on: term)
            add(
                "volume-\(suffix)", spec: ["volumes: [{name: data, persistentVolumeClaim: {claimName: disk-\(suffix)}}]"],
                container: "volumeMounts: [{name: data, mountPath: /data}]")
        }
    }

    static func pods(in cluster: HACluster) async throws -> [Pod] {
        let fields = [
            ".metadata.name", ".metadata.uid", ".metadata.labels.app", ".spec.nodeName", ".metadata.deletionTimestamp",
            #".status.conditions[?(@.type=="Ready")].status"#, #".status.conditions[?(@.type=="PodScheduled")].reason"#,
            ".metadata.labels.pace",
        ]
        let format = "jsonpath={range .items[*]}" + fields.map { "{\($0)}" }.joined(separator: ",") + #"{"\n"}{end}"#
        let lines = try await cluster.kubectl("get", "pods", "--request-timeout=10s", "-o", format)
        return try lines.split(separator: "\n").map { line -> Pod in
            let words = line.components(separatedBy: ",")
            try check(words.count == fields.count, "cannot parse the pod: \(line)")
            return Pod(
                name: words[0], uid: words[1], app: words[2], node: words[3], isEnding: !words[4].isEmpty, isReady: words[5] == "True",
                isUnschedulable: words[6] == "Unschedulable", isImpatient: words[7] == "impatient")
        }
    }

    private mutating func add(
        _ name: String, kind: String = "Deployment", replicas: Int = 1, spec: [String] = [], container: String? = nil,
        isImpatient: Bool = true
    ) {
        // Five seconds stand in for Kubernetes' own five minutes.
        let limit = isImpatient ? ", tolerationSeconds: 5" : ""
        let tolerations = "tolerations: [{key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute\(limit)}]"
        let idle = #"name: wait, image: "slipway.invalid/pause:1", imagePullPolicy: Never"# + (container.map { ", \($0)" } ?? "")
        let fields: [String] = spec + ["terminationGracePeriodSeconds: 1", tolerations, "containers: [{\(idle)}]"]
        let podSpec = "{\(fields.joined(separator: ", "))}"
        let labels = "labels: {app: \(name), pace: \(isImpatient ? "impatient" : "patient")}"
        podCount += replicas
        guard kind != "Pod" else {
            return objects.append("apiVersion: v1\nkind: Pod\nmetadata: {name: \(name), \(labels)}\nspec: \(podSpec)")
        }
        var own = kind == "DaemonSet" ? "" : "replicas: \(replicas), "
        if kind == "StatefulSet" { own += "serviceName: \(name), " }
        objects.append(
            """
            apiVersion: apps/v1
            kind: \(kind)
            metadata: {name: \(name)}
            spec: {\(own)selector: {matchLabels: {app: \(name)}}, template: {metadata: {\(labels)}, spec: \(podSpec)}}
            """)
    }

    private mutating func addVolume(_ name: String, on term: String) {
        objects.append(
            """
            apiVersion: v1
            kind: PersistentVolume
            metadata: {name: \(name)}
            spec:
              capacity: {storage: 1Mi}
              accessModes: [ReadWriteOnce]
              claimRef: {namespace: default, name: \(name)}
              hostPath: {path: /var/lib/\(name), type: DirectoryOrCreate}
              nodeAffinity: {required: {nodeSelectorTerms: [\(term)]}}
            ---
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: \(name)}
            spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
            """)
    }
}
