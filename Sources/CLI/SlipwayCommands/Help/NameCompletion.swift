import ArgumentParser
import ClusterModel
import SpecFormat
import StateStore

/// Shell completion for the names of existing resources. Reads only the state store and ignores all errors.
enum NameCompletion {
    static let clusters = CompletionKind.custom { words, _, prefix async in
        let names = (try? await store(words)?.clusters()) ?? []
        return names.filter { $0.hasPrefix(prefix) }.sorted()
    }

    static let machines = CompletionKind.custom { words, _, prefix async in
        await state(words)?.machines.keys.filter { $0.hasPrefix(prefix) }.sorted() ?? []
    }

    static let pools = CompletionKind.custom { words, _, prefix async in
        guard let spec = await state(words)?.desired.spec else { return [] }
        return spec.poolNames.filter { $0.hasPrefix(prefix) }
    }

    static let clouds = CompletionKind.list(CloudProvider.offered.map(\.rawValue))
    static let releases = CompletionKind.list(SupportedVersions.known.map(\.title))

    static let fields = CompletionKind.custom { _, _, prefix async in paths(pools: nil, prefix: prefix) }

    static let assignments = CompletionKind.custom { words, _, prefix async in
        paths(pools: await state(words)?.desired.spec.pools.map(\.name) ?? [], prefix: prefix).map { $0 + "=" }
    }

    private static func paths(pools: [String]?, prefix: String) -> [String] {
        FieldDescription.paths(pools: pools).map { prefix.hasPrefix("spec") ? "spec.\($0)" : $0 }.filter { $0.hasPrefix(prefix) }
    }

    /// The instance types of the cloud on the command line, or of the local cloud.
    static let instanceTypes = CompletionKind.custom { words, _, prefix async in
        let provider = words.value(of: "--cloud").flatMap { CloudProvider(rawValue: $0) } ?? .byDefault
        return provider.traits.instanceTypes.map(\.name).filter { $0.hasPrefix(prefix) }
    }

    /// Returns the state of the cluster named on the command line.
    private static func state(_ words: [String]) async -> ClusterState? {
        guard let store = store(words), let names = try? await store.clusters() else { return nil }
        guard let name = words.first(where: { names.contains($0) }) else { return nil }
        return (try? await store.readState(name)) ?? nil
    }

    private static func store(_ words: [String]) -> (any StateStore)? { try? StoreAccess(commandLine: words).store() }
}
