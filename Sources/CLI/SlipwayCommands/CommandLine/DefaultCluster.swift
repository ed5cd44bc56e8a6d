import ClusterModel
import Operations
import StateStore

/// Thrown, before anything else happens, by a command that needs a cluster's name and was given none.
struct MissingClusterName: Error {}

/// Chooses the cluster for a command line that names none.
enum DefaultCluster {
    static let variable = "SLIPWAY_CLUSTER"

    /// The commands that only read, and so may guess the cluster.
    private static let readingVerbs: Set<String> = ["get", "validate", "plan", "rehearse", "report", "status", "logs"]

    /// Returns the name in the variable, or for a command that only reads, that of the store's only cluster. Previews don't
    /// count beside a cluster that was built.
    /// - Throws: `.usage` if neither applies, or `.notFound` for the status of an empty store.
    static func name(for path: CommandPath) async throws -> String {
        let environment = CommandEnvironment.current
        if let name = environment.variable(variable) { return name }
        var cause = "no cluster was specified"
        let access = StoreAccess(commandLine: path.rest)
        let store = try access.store()
        let isReading = readingVerbs.contains(path.words.first ?? "")
        // A usage error shouldn't wait for a bucket, and only the default store can be that of the wrong folder.
        let listsStore = isReading || UserPaths.current.chosenStore(access.state) == nil
        let names = listsStore ? try await store.clusters() : []
        let built = await withoutPreviews(names, in: store)
        let elsewhere = listsStore && built.isEmpty ? await access.otherStores.advice(besides: store) : nil
        if isReading {
            if built.count == 1 { return built[0] }
            if names.count == 1 {
                if let elsewhere { environment.console.say("\(store.location) has only a preview of cluster \(names[0]); \(elsewhere)") }
                return names[0]
            }
            if names.isEmpty, path.words == ["status"] {
                throw SlipwayError(
                    .notFound, doing: "choosing a cluster", cause: "\(store.location) has no clusters",
                    hint: elsewhere ?? "choose another store with --state, or create a cluster: \(slipway: "init")")
            }
            cause += ", and \(store.location) has " + (names.isEmpty ? "none" : "\(names.count) clusters: \(names.joined(separator: ", "))")
        }
        if environment.variable("KOPS_CLUSTER_NAME") != nil { cause += "; Slipway doesn't read $KOPS_CLUSTER_NAME" }
        let file = path.accepts("--file") ? ", give a spec file with -f," : ""
        throw SlipwayError(
            .usage, doing: "reading the command line", cause: cause,
            hint: "add its name after '\(path.text)'\(file) or set $\(variable); "
                + (elsewhere ?? "to list the names: \(slipway: "get clusters")"))
    }

    /// Leaves out the clusters that have only a spec. One whose state can't be read may have been built.
    private static func withoutPreviews(_ names: [String], in store: any StateStore) async -> [String] {
        var built: [String] = []
        for name in names where (try? await store.readState(name))?.isOnlyPlanned != true { built.append(name) }
        return built
    }
}

extension StoreAccess {
    /// Reads the store's options from a command line that may not parse. The last occurrence of an option wins.
    init(commandLine words: [String]) {
        self.init(
            state: words.value(of: "--state"), keyFile: words.value(of: "--key-file"), passphraseFile: words.value(of: "--passphrase-file"),
            kmsKey: words.value(of: "--kms-key"))
    }
}

extension [String] {
    /// Returns the last value of an option in a command line.
    func value(of option: String) -> String? {
        indices.reversed().lazy.compactMap { index in
            if self[index] == option, index + 1 < count { return self[index + 1] }
            return self[index].hasPrefix(option + "=") ? String(self[index].dropFirst(option.count + 1)) : nil
        }.first
    }
}
