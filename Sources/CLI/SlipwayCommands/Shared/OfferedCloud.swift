import ArgumentParser
import ClusterModel

/// The value of `--cloud`, for commands that have no use for the simulator.
struct OfferedCloud: ExpressibleByArgument {
    static let allValueStrings = CloudProvider.offered.map(\.rawValue)
    static let defaultCompletionKind = NameCompletion.clouds

    let provider: CloudProvider

    init?(argument: String) {
        guard let provider = CloudProvider.offered.first(where: { $0.rawValue == argument }) else { return nil }
        self.provider = provider
    }
}
