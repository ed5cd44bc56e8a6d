public import ClusterModel

extension AddonOrder {
    /// Pods get what a webhook adds to them, a proxy for example, only if it is there when they are made. So of the objects of a list those
    /// that serve such a webhook come first, then the webhook, then all others that have pods.
    public static func injectorsFirst(_ objects: [JSONValue]) -> [JSONValue] {
        let injectors = objects.filter(changesPods)
        guard !injectors.isEmpty else { return objects }
        let services = Set(injectors.flatMap { $0["webhooks"]?.elements ?? [] }.compactMap { $0["clientConfig"]?["service"] }.map(place))
        let selectors = objects.filter { $0["kind"] == "Service" && $0["metadata"].map(place).map(services.contains) == true }
            .compactMap { $0["spec"]?["selector"]?.members }
        func waits(_ object: JSONValue) -> Bool {
            // Jobs do not: one of them may make the webhook's certificate.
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

    /// Of a reference to a Service, or of its own metadata.
    private static func place(_ object: JSONValue) -> String {
        "\(object["namespace"]?.text ?? "default")/\(object["name"]?.text ?? "")"
    }
}
