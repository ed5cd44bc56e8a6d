public import ClusterModel
import StateStore

/// Loads images onto all current and future nodes. The store keeps the archives, and the spec lists the images.
public struct LoadImages: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Parameters:
    ///   - archives: the archive files, each with the images it contains.
    ///   - replacing: whether to drop other tags of the same images. The kubelet removes them when it needs the space.
    /// - Throws: `.notFound` if the store doesn't have the cluster; any error of an update.
    public func callAsFunction(
        _ name: String, _ archives: [(file: AssetFile, images: [ContainerImage])], replacing: Bool = false, yes: Bool,
        preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        _ = try await context.recoveredState(of: name)
        let loaded = archives.flatMap { archive in archive.images.map { ImageSpec(name: "\($0)", sha256: archive.file.sha256) } }
        let repositories = Set(archives.flatMap(\.images).map(\.untagged))
        /// Whether an image in the spec is one of the loaded images with another tag.
        let isEarlier = { @Sendable (old: ImageSpec) in
            !loaded.contains { $0.name == old.name } && ContainerImage(old.name).map { repositories.contains($0.untagged) } == true
        }
        let load = { (cluster: inout Cluster) in
            let kept = (cluster.spec.images ?? []).filter { old in
                !loaded.contains { $0.name == old.name } && !(replacing && isEarlier(old))
            }
            cluster.spec.images = (kept + loaded).sorted { $0.name < $1.name }
        }
        // Copying the stored list would also apply a pending removal of other images.
        var run = PlanRun(Amendment(edit: load, copy: { _, applied in load(&applied) }))
        // A preview doesn't save the archives.
        run.needsImages = yes
        // Hold one lock throughout: other commands would remove an archive that no spec lists yet.
        return try await context.locked(name, "load images into") { session in
            let imageStore = ImageStore(name, in: context.store)
            let listed = try await session.known().desired.spec.images ?? []
            let wasAnyLost = try await save(archives.map(\.file), in: imageStore, listed: listed, yes: yes)
            let earlier = listed.filter(isEarlier).map(\.name).joined(separator: ", ")
            func removeUnlistedArchives() async throws {
                guard yes else { return }
                let state = try await session.known()
                let specs = [state.desired, try await AppliedSpec.read(for: state, in: context.store).cluster]
                try await imageStore.removeAll(but: Set(specs.flatMap { $0.spec.images ?? [] }.map(\.sha256)))
            }
            let before = try await session.known().desired
            do {
                var result = try await context.execute(run, in: session, yes: yes) { plan in
                    var plan = plan
                    if !replacing, !earlier.isEmpty { plan.warnings.append("machines keep \(earlier), too; --replace drops other tags") }
                    preview(plan)
                }.finalResult
                try await removeUnlistedArchives()
                result.repairsStore = wasAnyLost && !yes
                return result
            } catch let error as SlipwayError where error.code == .refused {
                // The review reads the archives, so they were saved first. A refused command leaves nothing behind.
                if await session.state?.desired == before { try? await removeUnlistedArchives() }
                throw error
            }
        }
    }

    /// Saves the archives. Replacing a lost one changes neither the spec nor a machine, so the plan can't show it.
    /// - Returns: whether the store had lost an archive that the spec lists.
    private func save(_ files: [AssetFile], in imageStore: ImageStore, listed: [ImageSpec], yes: Bool) async throws -> Bool {
        var wasAnyLost = false
        for file in files {
            let names = listed.filter { $0.sha256 == file.sha256 }.map(\.name).joined(separator: ", ")
            guard yes || !names.isEmpty else { continue }
            let wasMissing = try await yes ? imageStore.save(file) : !imageStore.isIntact(file.sha256)
            guard wasMissing, !names.isEmpty else { continue }
            wasAnyLost = true
            let outcome = yes ? "it is stored again" : "--yes stores it again"
            context.say("the archive of \(names) was missing or damaged; \(outcome)")
        }
        return wasAnyLost
    }
}
