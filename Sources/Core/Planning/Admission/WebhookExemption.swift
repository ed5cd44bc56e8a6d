public import ClusterModel

/// The match condition with which a webhook is set aside. It is the only record of that, so any later command can remove it.
///
/// The webhook still fails closed for everyone but administrators, Kubernetes' own components and the webhooks' own service accounts.
/// Even they can't create an ordinary pod without it, so that no application starts unchecked or without its sidecar.
public struct WebhookExemption: Sendable {
    public static let name = "slipway.dev/starting-cluster"

    private let namespaces: [String]

    /// - Parameter webhooks: All webhooks whose pods have to start.
    public init(for webhooks: [ServedWebhooks.Entry]) {
        namespaces = Set(webhooks.map(\.service).filter(\.hasValidName).map(\.namespace) + ["kube-system"]).sorted()
    }

    /// Older releases have no match conditions.
    public static func isSupported(by version: KubernetesVersion?) -> Bool { version?.isAtLeast(1, 28) == true }

    /// The condition holds for the requests that still go to the webhook. Critical pods may be the pod network.
    private var condition: JSONValue {
        func list(_ items: [String]) -> String { "[\(items.map { "'\($0)'" }.joined(separator: ", "))]" }
        let users = ["system:kube-controller-manager", "system:kube-scheduler"]
        let groups = ["system:masters", "system:nodes"] + namespaces.map { "system:serviceaccounts:\($0)" }
        let isTrusted = "request.userInfo.username in \(list(users)) || request.userInfo.groups.exists(name, name in \(list(groups)))"
        let isOrdinaryPod =
            "request.kind.kind == 'Pod' && request.operation == 'CREATE' && !(request.namespace in \(list(namespaces))) && "
            + "!(has(object.spec.priorityClassName) && object.spec.priorityClassName.startsWith('system-'))"
        return ["name": .string(Self.name), "expression": .string("!(\(isTrusted)) || \(isOrdinaryPod)")]
    }

    /// Returns a merge patch that adds the condition to the named webhooks of a configuration.
    public func patch(adding names: Set<String>, to configuration: JSONValue) -> JSONValue {
        Self.patch(configuration, names: names, adding: [condition])
    }

    public static func patch(removing names: Set<String>, from configuration: JSONValue) -> JSONValue {
        patch(configuration, names: names, adding: [])
    }

    private static func patch(_ configuration: JSONValue, names: Set<String>, adding added: [JSONValue]) -> JSONValue {
        let webhooks = (configuration["webhooks"]?.elements ?? []).map { webhook -> JSONValue in
            guard names.contains(webhook["name"]?.text ?? "") else { return webhook }
            let conditions = (webhook["matchConditions"]?.elements ?? []).filter { $0["name"]?.text != name } + added
            var members = webhook.members
            members["matchConditions"] = conditions.isEmpty ? nil : .array(conditions)
            return .object(members)
        }
        // The list is replaced as a whole, so the patch must only apply to the version that was read.
        let metadata = configuration["metadata"]?.members.filter { $0.key == "resourceVersion" } ?? [:]
        return ["metadata": .object(metadata), "webhooks": .array(webhooks)]
    }
}

extension Plan {
    /// Whether the plan starts the API or changes which nodes there are, which a webhook that is down mustn't block.
    public var startsNodes: Bool {
        ![.create, .delete].contains(intent) && steps.contains { [.waitForAPI, .admitNode, .deleteNode].contains($0.action.name) }
    }
}
