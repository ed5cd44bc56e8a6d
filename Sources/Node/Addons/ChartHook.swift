public import ClusterModel

/// A Helm hook: an object that Helm runs at a specific point instead of installing it with the chart.
public struct ChartHook: Sendable {
    public enum Moment: String, Sendable {
        /// Before any of the chart's objects are created or changed.
        case before = "pre"
        /// After all of the chart's objects are applied.
        case after = "post"
    }

    public let object: JSONValue
    private let events: Set<String>
    private let weight: Int
    private let policies: Set<String>

    /// Returns nil unless the object is an install or upgrade hook.
    public init?(_ object: JSONValue) {
        func list(_ name: String) -> Set<String> {
            let text = object["metadata"]?["annotations"]?[name]?.text ?? ""
            return Set(text.split { $0 == "," || $0 == " " }.map(String.init))
        }
        events = list("helm.sh/hook").intersection(["pre-install", "post-install", "pre-upgrade", "post-upgrade"])
        guard !events.isEmpty else { return nil }
        self.object = object
        weight = object["metadata"]?["annotations"]?["helm.sh/hook-weight"]?.text.flatMap { Int($0) } ?? 0
        policies = list("helm.sh/hook-delete-policy")
    }

    /// Returns whether the hook runs on an upgrade or, if `upgrade` is false, on the first installation.
    public func isFor(upgrade: Bool) -> Bool { events.contains { $0.hasSuffix(upgrade ? "-upgrade" : "-install") } }

    private var name: String { object["metadata"]?["name"]?.text ?? "" }

    /// Whether it is deleted once it has succeeded.
    public var isDeletedOnSuccess: Bool { policies.contains("hook-succeeded") }

    /// Whether the hook runs to completion and can be waited for.
    public var runsToCompletion: Bool { ["Job", "Pod"].contains(object["kind"]?.text) }

    /// Returns the hooks for a phase, in Helm's order: by weight, and then by name.
    public static func all(in objects: [JSONValue], _ moment: Moment, upgrade: Bool) -> [ChartHook] {
        let event = "\(moment.rawValue)-\(upgrade ? "upgrade" : "install")"
        return objects.compactMap(ChartHook.init).filter { $0.events.contains(event) }.enumerated().sorted { left, right in
            (left.element.weight, left.element.name, left.offset) < (right.element.weight, right.element.name, right.offset)
        }.map(\.element)
    }
}
