import ClusterModel
import Engine
import Operations
import PKI
import StateStore

extension CommandContext {
    /// A variant of `with` for commands that may be the first to build a cluster, such as `update` after a previewed `create`. Such a run
    /// exports the kubeconfig like `create`; otherwise kubectl would silently keep using the previous cluster.
    /// - Parameter mayCreate: whether `work` creates the cluster if the store doesn't have it.
    static func building(
        _ name: String, _ options: StoreOptions, run: RunOptions, mayCreate: Bool = false, interactive: Bool = false,
        check: CheckOption? = nil, _ work: (OperationContext) async throws -> Void
    ) async throws {
        try await with(options, run: run, interactive: interactive, check: check) { context in
            guard run.yes else { return try await work(context) }
            let state = try? await context.store.readState(name)
            let isFirstBuild = state?.hasNeverServed ?? mayCreate
            guard isFirstBuild else { return try await work(context) }
            try await exportingKubeconfig(of: name, ttl: AdminCertificate.defaultLifetime, context: context, work)
        }
    }

    /// Runs work that builds a cluster, and adds the cluster to the user's kubeconfig as soon as the API is up.
    static func exportingKubeconfig(
        of name: String, ttl: Duration, keepsContext: Bool = false, context: OperationContext,
        _ work: (OperationContext) async throws -> Void
    ) async throws {
        let console = Console.current
        let file = KubeconfigFile(path: KubeconfigFile.current.path, keepsContext: keepsContext, keepsPlugin: true)
        let early = EarlyKubeconfig()
        do {
            try await work(early.listening(to: context, cluster: name, ttl: ttl, file: file))
        } catch {
            // The cluster exists, and the user needs kubectl to find out why an application doesn't run.
            let isCreated = (error as? RunFailure)?.report.errors.allSatisfy { [.addon, .release].contains($0.address?.kind) } ?? false
            guard await early.apiCameUp() || isCreated else { throw error }
            do {
                try await file.export(name, ttl: ttl, context: context, console: console)
            } catch let other as SlipwayError {
                console.say(other)
            }
            throw error
        }
        _ = await early.apiCameUp()
        try await file.exportCreated(name, ttl: ttl, context: context, console: console)
    }
}
