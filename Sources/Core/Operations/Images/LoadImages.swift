public import ClusterModel
import StateStore

/// Gives images to all machines that run pods, present and future ones: the store keeps their archives, and the spec names them.
public struct LoadImages: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Parameters:
    ///   - archives: each with the images in it.
    ///   - replacing: whether other tags of the same images leave the cluster. Kubelet removes them when it needs the room.
    /// - Throws: `.notFound` when the store does not know the cluster; what an update throws.
    public func callAsFunction(
        _ name: String, _ archives: [(file: AssetFile, images: [ContainerImage])], replacing: Bool = false, yes: Bool,
        preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        _ = try await context.recoveredState(of: name)
        let loaded = archives.flatMap { archive in archive.images.map { ImageSpec(name: "\($0)", sha256: archive.file.sha256) } }
        let repositories = Set(archives.flatMap(\.images).map(\.untagged))
        /// Of an image in the spec: the same with another tag.
        let isEarlier = { @Sendable (old: ImageSpec) in
            !loaded.contains { $0.name == old.name } && ContainerImage(old.name).map { repositories.contains($0.untagged) } == true
        }
        var run = PlanRun.update { state in
            var desired = state.desired
            let kept = (desired.spec.images ?? []).filter { old in
                !loaded.contains { $0.name == old.name } && !(replacing && isEarlier(old))
            }
            desired.spec.images = (kept + loaded).sorted { $0.name < $1.name }
            return desired
        }
        // A preview keeps none.
        run.needsImages = yes
        // One lock for all of it: an archive that no spec names yet looks to others like one that nobody needs.
        return try await context.locked(name, "load images into") { session in
            let shelf = ImageShelf(name, in: context.store)
            if yes {
                for archive in archives { try await shelf.save(archive.file) }
            }
            let earlier = replacing ? [] : (try await session.known().desired.spec.images ?? []).filter(isEarlier).map(\.name)
            let result = try await context.execute(run, in: session, yes: yes) { plan in
                var plan = plan
                if !earlier.isEmpty {
                    plan.warnings.append("machines keep \(earlier.joined(separator: ", ")), too; --replace lets go of other tags")
                }
                preview(plan)
            }.told
            if yes { try await shelf.removeAll(but: Set((try await session.known().desired.spec.images ?? []).map(\.sha256))) }
            return result
        }
    }
}
