public import ClusterModel

/// An object that Helm does not install with its chart, but starts at a certain moment.
public struct ChartHook: Sendable {
    public enum Moment: String, Sendable {
        /// Before anything of the chart is there, or is changed.
        case before = "pre"
        /// Once all of it is there.
        case after = "post"
    }

    public let object: JSONValue
    private let events: Set<String>
    private let weight: Int
    private let policies: Set<String>

    /// Nil for what is no hook of an installation or an upgrade.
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

    /// Whether it is for the first installation, or for the upgrades after it.
    public func isFor(upgrade: Bool) -> Bool { events.contains { $0.hasSuffix(upgrade ? "-upgrade" : "-install") } }

    /// Whether it is deleted once it has succeeded.
    public var isDeletedOnSuccess: Bool { policies.contains("hook-succeeded") }

    /// Whether there is an end to wait for.
    public var runsToItsEnd: Bool { ["Job", "Pod"].contains(object["kind"]?.text) }

    /// Those of a moment, in the order in which they run.
    public static func all(in objects: [JSONValue], _ moment: Moment, upgrade: Bool) -> [ChartHook] {
        let event = "\(moment.rawValue)-\(upgrade ? "upgrade" : "install")"
        return objects.compactMap(ChartHook.init).filter { $0.events.contains(event) }.enumerated().sorted { left, right in
            (left.element.weight, left.offset) < (right.element.weight, right.offset)
        }.map(\.element)
    }
}
