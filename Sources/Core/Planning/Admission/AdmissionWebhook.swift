public import ClusterModel

/// One webhook of a mutating or validating webhook configuration.
public struct AdmissionWebhook: Sendable, Equatable {
    public struct Service: Sendable, Hashable {
        public var namespace: String
        public var name: String
        public var port: Int

        public var path: String { "/api/v1/namespaces/\(namespace)/services/\(name)" }
        public var title: String { "\(namespace)/\(name)" }
        /// The API accepts any text as a webhook's Service, but a Service can't have such a name.
        public var hasValidName: Bool { [namespace, name].allSatisfy { $0.wholeMatch(of: /[a-z0-9-]+/) != nil } }
    }

    public struct Rule: Sendable, Equatable {
        public var operations: [String]
        public var groups: [String]
        public var resources: [String]
        var scope: String
    }

    /// The kinds of configuration, as kubectl names them.
    public static let kinds = ["mutatingwebhookconfiguration", "validatingwebhookconfiguration"]

    public var name: String
    /// The configuration's kubectl name, such as `validatingwebhookconfiguration/policy`.
    public var configuration: String
    /// The configuration's API path.
    public var path: String
    /// Whether the API refuses the requests that match while it can't call the webhook.
    public var failsClosed: Bool
    /// Nil if the API calls a URL.
    public var service: Service?
    public var rules: [Rule]
    public var objectSelector: LabelSelector
    var namespaceSelector: LabelSelector
    /// Whether the user's match conditions, which Slipway can't evaluate, may spare a request.
    var hasConditions: Bool
    public var isSetAside: Bool

    public static func listPath(of kind: String) -> String { "/apis/admissionregistration.k8s.io/v1/\(kind)s" }

    /// Returns the webhooks of one configuration.
    public static func all(in configuration: JSONValue, of kind: String) -> [AdmissionWebhook] {
        let name = configuration["metadata"]?["name"]?.text ?? ""
        return (configuration["webhooks"]?.elements ?? []).map { webhook in
            let conditions = (webhook["matchConditions"]?.elements ?? []).map { $0["name"]?.text }
            let service = webhook["clientConfig"]?["service"].map {
                Service(namespace: $0["namespace"]?.text ?? "", name: $0["name"]?.text ?? "", port: $0["port"]?.number ?? 443)
            }
            let rules = (webhook["rules"]?.elements ?? []).map { rule in
                Rule(
                    operations: rule.texts(of: "operations"), groups: rule.texts(of: "apiGroups"), resources: rule.texts(of: "resources"),
                    scope: rule["scope"]?.text ?? "*")
            }
            return AdmissionWebhook(
                name: webhook["name"]?.text ?? "", configuration: "\(kind)/\(name)", path: "\(listPath(of: kind))/\(name)",
                failsClosed: webhook["failurePolicy"] != "Ignore" && !rules.isEmpty, service: service, rules: rules,
                objectSelector: LabelSelector(webhook["objectSelector"]), namespaceSelector: LabelSelector(webhook["namespaceSelector"]),
                hasConditions: conditions.contains { $0 != WebhookExemption.name }, isSetAside: conditions.contains(WebhookExemption.name))
        }
    }

    /// Returns what to do about a webhook that the API can't call.
    public func remedy(in state: ClusterState) -> Advice {
        let removal: Advice = "if it was uninstalled: \(command: "\(state.kubectl) delete \(configuration)")"
        guard let service else { return "repair the webhook's server; \(removal)" }
        return "check its pods: \(command: "\(state.kubectl) get pods --namespace \(service.namespace)"); \(removal)"
    }

    /// Returns whether the rules and selectors send a request to the webhook.
    /// - Parameter namespaces: The labels of each namespace.
    public func intercepts(_ request: AdmissionRequest, namespaces: [String: [String: String]]) -> Bool {
        guard rules.contains(where: { $0.matches(request) }), objectSelector.matches(request.labels) else { return false }
        // A namespace is selected by its own labels, and other cluster-scoped objects are always selected.
        guard let namespace = request.namespace else {
            return request.resource != "namespaces" || namespaceSelector.matches(request.labels)
        }
        return namespaceSelector.matches(namespaces[namespace] ?? ["kubernetes.io/metadata.name": namespace])
    }
}

extension AdmissionWebhook.Rule {
    fileprivate func matches(_ request: AdmissionRequest) -> Bool {
        func split(_ resource: String) -> (name: Substring, subresource: Substring) {
            let parts = resource.split(separator: "/", maxSplits: 1)
            return (parts.first ?? "", parts.dropFirst().first ?? "")
        }
        let wanted = split(request.resource)
        return operations.contains { $0 == "*" || $0 == request.operation.rawValue } && groups.contains { $0 == "*" || $0 == request.group }
            && ["*", request.namespace == nil ? "Cluster" : "Namespaced"].contains(scope)
            && resources.map(split).contains {
                ["*", wanted.name].contains($0.name) && ["*", wanted.subresource].contains($0.subresource)
            }
    }
}

extension LabelSelector {
    fileprivate init(_ value: JSONValue?) {
        let requirements = (value?["matchExpressions"]?.elements ?? []).compactMap { item -> Requirement? in
            Requirement.Operator(rawValue: item["operator"]?.text ?? "").map {
                Requirement(key: item["key"]?.text ?? "", operator: $0, values: item.texts(of: "values"))
            }
        }
        self.init(matchLabels: value?["matchLabels"]?.members.compactMapValues(\.text), matchExpressions: requirements)
    }
}

extension JSONValue {
    fileprivate func texts(of key: String) -> [String] { (self[key]?.elements ?? []).compactMap(\.text) }
}
