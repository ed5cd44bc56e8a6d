public import ClusterModel

/// Something on a machine that is no longer as Slipway installed it: an entry of `HostFacts.damagedFiles`.
///
/// The entry of a delivered file is its path, and any other is `KIND NAME`. With a single list, whatever reacts to a damaged file also
/// reacts to the other kinds.
public struct DamagedItem: Sendable, Equatable, CustomStringConvertible {
    public enum Kind: String, Sendable, CaseIterable {
        case file, binary, image, sysctl
        /// An image of an add-on or from the spec. The kind `image` is the pause image.
        case addonImage = "addon-image"
        /// A kernel module that isn't loaded.
        case module
        /// Kubelet's client certificate. It has no checksum, because kubelet renews it.
        case certificate
        /// Another network's configuration, which containerd prefers to Slipway's.
        case strayNetwork = "stray"
        /// A service that runs, but wouldn't start at the next boot.
        case disabledUnit = "disabled"
        /// A unit that should have started along with a service.
        case stoppedUnit = "stopped"
        /// The pod bridge is missing or down, doesn't forward, or has lost its address or the link of a pod.
        case bridge
        /// A file under `/run` that kubelet's unit writes when it starts.
        case generatedFile = "generated"
        /// The rule that gives pods' outgoing packets the machine's address. Kubelet's unit adds it when it starts.
        case egressRule = "egress"
        /// A `LiveSetting` that is no longer current.
        case outdated
    }

    public let kind: Kind
    public let name: String

    public init(_ kind: Kind, _ name: String) {
        self.kind = kind
        self.name = name
    }

    init(entry: String) {
        let word = entry.prefix { $0 != " " }
        if let kind = Kind(rawValue: String(word)) {
            self.init(kind, String(entry.dropFirst(word.count + 1)))
        } else {
            self.init(.file, entry)
        }
    }

    public var description: String { kind == .file ? name : "\(kind.rawValue) \(name)" }
}

extension HostFacts {
    public var damagedItems: [DamagedItem] { damagedFiles.map(DamagedItem.init(entry:)) }

    /// Returns the names of the damaged items of one kind.
    public func damaged(_ kind: DamagedItem.Kind) -> [String] { damagedItems.filter { $0.kind == kind }.map(\.name) }
}
