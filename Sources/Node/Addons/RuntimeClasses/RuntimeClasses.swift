import ClusterModel

extension Addon {
    /// The name isn't reserved, because a spec without runtimes may have a manifest with it.
    public static let runtimeClassesName = "runtime-classes"

    /// Returns a RuntimeClass for each of the spec's runtimes, which selects the nodes that have it.
    static func runtimeClasses(_ spec: ClusterSpec) -> Addon? {
        let runtimes = (spec.controlPlane.runtimes ?? []) + spec.pools.flatMap { $0.runtimes ?? [] }
        let objects = Set(runtimes.map(runtimeClass)).sorted()
        return objects.isEmpty ? nil : Addon(name: runtimeClassesName, images: { _ in [] }) { _ in objects.joined(separator: "---\n") }
    }

    private static func runtimeClass(for runtime: RuntimeSpec) -> String {
        """
        apiVersion: node.k8s.io/v1
        kind: RuntimeClass
        metadata: {name: \(YAMLLiteral.string(runtime.name))}
        handler: \(YAMLLiteral.string(runtime.name))
        scheduling: {nodeSelector: {\(YAMLLiteral.string(runtime.label)): "true"}}

        """
    }
}
