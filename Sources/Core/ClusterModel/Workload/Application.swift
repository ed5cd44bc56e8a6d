/// A controller whose pods are servers, such as a Deployment, a StatefulSet, a DaemonSet or an operator's custom resource.
public struct Application: Codable, Sendable, Hashable, Comparable, CustomStringConvertible {
    /// With the value `true` on a controller or its pods, Slipway neither protects the application nor waits for it.
    public static let exemptionAnnotation = "slipway.dev/allow-downtime"

    public var namespace: String
    public var kind: String
    public var name: String
    public var apiVersion: String

    public init(namespace: String, kind: String, name: String, apiVersion: String = "apps/v1") {
        self.namespace = namespace
        self.kind = kind
        self.name = name
        self.apiVersion = apiVersion
    }

    /// For example `Deployment shop/web`.
    public var description: String { "\(kind) \(namespace)/\(name)" }

    /// Whether its pods belong to their nodes, so that they don't move.
    public var isDaemonSet: Bool { kind == "DaemonSet" }

    /// The controller's API path, or nil if it isn't one of Kubernetes' own kinds.
    public var path: String? {
        guard apiVersion == "apps/v1", ["Deployment", "ReplicaSet", "StatefulSet", "DaemonSet"].contains(kind) else { return nil }
        return "/apis/apps/v1/namespaces/\(namespace)/\(kind.lowercased())s/\(name)"
    }

    public static func < (left: Self, right: Self) -> Bool {
        (left.namespace, left.name, left.kind) < (right.namespace, right.name, right.kind)
    }
}

extension PodObservation {
    /// The application that the pod belongs to, or nil for a task or a pod without a controller. All ReplicaSets of a Deployment are one
    /// application.
    public var application: Application? {
        guard let controller, !isMirror, controller.kind != "Job", traits?.runsOnce != true else { return nil }
        if controller.kind == "ReplicaSet", let hash = labels["pod-template-hash"], controller.name.hasSuffix("-\(hash)") {
            return Application(namespace: namespace, kind: "Deployment", name: String(controller.name.dropLast(hash.count + 1)))
        }
        return Application(namespace: namespace, kind: controller.kind, name: controller.name, apiVersion: controller.apiVersion)
    }
}

extension Sequence<PodObservation> {
    /// The pods that belong to an application, grouped by it.
    public var byApplication: [Application: [PodObservation]] {
        reduce(into: [:]) { groups, pod in
            if let application = pod.application { groups[application, default: []].append(pod) }
        }
    }
}
