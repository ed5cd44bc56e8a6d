public import ClusterModel

extension AddonOrder {
    /// Orders the workloads that serve a pod-mutating webhook first, then the webhook, then all other workloads. A webhook can inject
    /// something, such as a proxy, only into pods that are created after it.
    public static func injectorsFirst(_ objects: [JSONValue]) -> [JSONValue] {
        let injectors = objects.filter(changesPods)
        guard !injectors.isEmpty else { return objects }
        let services = Set(injectors.flatMap { $0["webhooks"]?.elements ?? [] }.compactMap { $0["clientConfig"]?["service"] }.map(place))
        let selectors = objects.filter { $0["kind"] == "Service" && $0["metadata"].map(place).map(services.contains) == true }
            .compactMap { $0["spec"]?["selector"]?.members }
        func waits(_ object: JSONValue) -> Bool {
            // Jobs don't wait, because one of them may create the webhook's certificate.
            guard ["Deployment", "DaemonSet", "StatefulSet"].contains(object["kind"]?.text) else { return false }
            let labels = object["spec"]?["template"]?["metadata"]?["labels"]
            return !selectors.contains { selector in selector.allSatisfy { labels?[$0.key] == $0.value } }
        }
        let others = objects.filter { !changesPods($0) }
        let last = others.filter { $0["kind"] == "ValidatingWebhookConfiguration" }
        let rest = others.filter { $0["kind"] != "ValidatingWebhookConfiguration" }
        return rest.filter { !waits($0) } + injectors + rest.filter(waits) + last
    }

    private static func changesPods(_ object: JSONValue) -> Bool {
        guard object["kind"] == "MutatingWebhookConfiguration" else { return false }
        let rules = (object["webhooks"]?.elements ?? []).flatMap { $0["rules"]?.elements ?? [] }
        return rules.contains { $0["resources"]?.elements.contains { ["pods", "*", "*/*"].contains($0) } == true }
    }

    /// Returns `namespace/name` from a Service reference or from a Service's metadata.
    private static func place(_ object: JSONValue) -> String {
        "\(object["namespace"]?.text ?? "default")/\(object["name"]?.text ?? "")"
    }
}
