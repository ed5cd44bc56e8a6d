import Addons
public import ClusterModel
import Crypto
import Drivers
package import PKI

extension Cluster {
    /// Returns the spec with a version for each stored entry that was read from a file, rendering those whose input has changed. Stores
    /// nothing.
    /// - Parameters:
    ///   - secrets: nil if they don't exist yet.
    ///   - stored: the cluster's stored spec, if any.
    ///   - filter: learns the values and the Secrets' data.
    package func renderingManifests(with secrets: ClusterSecrets?, stored: Cluster?, filter: SecretFilter) async throws -> Cluster {
        guard !spec.storedManifestVersions.isEmpty else { return self }
        var rendering = ManifestRendering(self, secrets: secrets, stored: stored?.spec.entries ?? [], filter: filter)
        var cluster = self
        cluster.spec.replaceEntries(with: try await rendering.result())
        return cluster
    }

    /// Renders the spec's charts as for a new cluster.
    /// - Returns: a warning for each Helm release that can't be rendered, which may only be for lack of a cluster.
    /// - Throws: if another entry can't be rendered, or its objects can't be applied.
    public func checkManifests(filter: SecretFilter) async throws -> [String] {
        var own = self
        own.spec.manifests?.removeAll { $0.isStored && $0.input == nil }
        own.spec.helmReleases?.removeAll { $0.input == nil }
        return try await own.renderingManifests(with: nil, stored: nil, filter: filter).spec.entries.compactMap { entry in
            entry.objects?.chart?.renderingProblem.map { "\(entry.name): the chart can't be rendered without a cluster: \($0)" }
        }
    }
}

private struct ManifestRendering {
    /// The limit for the compressed objects of all entries. The secrets travel as a whole, also in the recovery bundle.
    private static let maximumBytes = 4 << 20
    /// An entry's CRDs rarely depend on those of others, so the second round normally changes nothing.
    private static let maximumRounds = 5

    private let cluster: Cluster
    private let secrets: ClusterSecrets?
    private let stored: [ManifestSpec]
    private let filter: SecretFilter
    private var entries: [ManifestSpec]

    init(_ cluster: Cluster, secrets: ClusterSecrets?, stored: [ManifestSpec], filter: SecretFilter) {
        self.cluster = cluster
        self.secrets = secrets
        self.stored = stored
        self.filter = filter
        entries = cluster.spec.entries
    }

    mutating func result() async throws -> [ManifestSpec] {
        let pending = entries.indices.filter { entries[$0].input != nil }
        for index in entries.indices where entries[index].isStored && entries[index].input == nil {
            if !pending.isEmpty || !stored.contains(entries[index]) { try load(index) }
        }
        guard !pending.isEmpty else { return entries }
        var previous: [Int: ManifestSpec] = [:]
        for index in pending {
            guard let old = try previousEntry(named: entries[index].name) ?? renamedEntry(entries[index]) else { continue }
            previous[index] = old
            entries[index].objects = old.objects
            let new = entries[index].settings
            let known = old.settings
            if (new.chart, new.repository, new.version) == (known.chart, known.repository, known.version) {
                entries[index].settings.sha256 = new.sha256 ?? known.sha256
            }
        }
        try await render(pending, after: previous)
        try Manifests.checkRendered(entries.filter { !isRelease($0) })
        for index in pending { try assignVersion(index, after: previous[index]) }
        let sizes = entries.map { (name: $0.name, bytes: content(of: $0)?.reveal().count ?? 0) }.sorted { $0.bytes > $1.bytes }
        let size = sizes.reduce(0) { $0 + $1.bytes }
        guard size <= Self.maximumBytes else {
            let largest = sizes.prefix(3).map { "\($0.name) (\($0.bytes >> 10) KiB)" }.joined(separator: ", ")
            throw SlipwayError(
                .invalidSpec, at: Address(.cluster, cluster.name), doing: "storing the manifests and charts",
                cause:
                    "they have \(size >> 10) KiB when compressed, and the limit is \(Self.maximumBytes >> 10); the largest are \(largest)",
                hint: "name a chart's archive from helm package instead of its folder, or install the largest ones by other means")
        }
        return entries
    }

    private func isRelease(_ entry: ManifestSpec) -> Bool { cluster.spec.helmReleases?.contains { $0.name == entry.name } == true }

    private func content(of entry: ManifestSpec) -> Secret? {
        entry.secretContent ?? entry.storedVersion.flatMap { secrets?.manifests[$0] }
    }

    /// Loads an entry that has only a version, as `get spec` prints it.
    private mutating func load(_ index: Int) throws {
        let entry = entries[index]
        guard let objects = try entry.objects ?? content(of: entry).map({ try StoredObjects(decoding: $0) }) else {
            if stored.contains(entry) { return }
            throw entry.missingObjects
        }
        guard objects.inputs.name == entry.name, objects.inputs.settings == entry.settings, (objects.chart != nil) == isRelease(entry)
        else {
            throw SlipwayError(
                .invalidSpec, at: Address(.addon, entry.name), doing: "reading its objects",
                cause: "the entry was changed, but its storedVersion stands for objects that are already rendered",
                hint: "make the change in the spec that has the entry's chart and values, files or content, and pass that with -f")
        }
        entries[index].objects = objects
    }

    /// Returns the entry's last rendering. The stored spec may lack it while it is still installed, for example after a `replace`.
    private func previousEntry(named name: String) throws -> ManifestSpec? {
        guard let contents = secrets?.manifests else { return nil }
        let own = stored.filter { $0.name == name }.compactMap(\.storedVersion)
        let unused = Set(contents.keys).subtracting(stored.compactMap(\.storedVersion))
        for version in own + unused.sorted() {
            guard let objects = try contents[version].map({ try StoredObjects(decoding: $0) }), objects.inputs.name == name else {
                continue
            }
            var entry = ManifestSpec(name: name)
            entry.settings = objects.inputs.settings
            entry.storedVersion = version
            entry.objects = objects
            return entry
        }
        return nil
    }

    /// Returns the last rendering of a chart that left the spec, if this entry takes over its objects, and so needs its passwords.
    private func renamedEntry(_ entry: ManifestSpec) throws -> ManifestSpec? {
        guard entry.settings.chart != nil else { return nil }
        let names = Set(entries.map(\.name))
        let gone = stored.filter { $0.settings.chart != nil && !names.contains($0.name) && $0.chartNamespace == entry.chartNamespace }
        let sameRelease = gone.first { $0.releaseName == entry.releaseName }
        // Objects with fixed names are taken over even by another release.
        guard let old = sameRelease ?? gone.first(where: { $0.settings.chart == entry.settings.chart }) else { return nil }
        return try previousEntry(named: old.name)
    }

    /// Renders until each entry has seen the kinds that all the others define, so that their order doesn't matter.
    private mutating func render(_ pending: [Int], after previous: [Int: ManifestSpec]) async throws {
        var kinds = entries.map { DefinedKind.all(in: Manifests.outline(of: $0)) }
        for round in 1...Self.maximumRounds {
            let before = kinds
            var failure: SlipwayError?
            for index in pending {
                do {
                    let others = kinds.indices.filter { $0 != index }.flatMap { kinds[$0] }
                    let objects = try await objects(of: entries[index], seeing: others, after: previous[index]?.objects)
                    filter.add(objects)
                    entries[index].objects = objects
                    entries[index].settings = objects.inputs.settings
                    kinds[index] = DefinedKind.all(in: objects.outline)
                } catch let error as SlipwayError {
                    // A chart may insist on a kind that a later entry defines.
                    failure = failure ?? error
                }
            }
            guard kinds == before || round == Self.maximumRounds else { continue }
            if let failure { throw failure }
            return
        }
    }

    private func objects(of entry: ManifestSpec, seeing kinds: [DefinedKind], after previous: StoredObjects?) async throws -> StoredObjects
    {
        guard let input = entry.input else { throw entry.missingObjects }
        let settings = entry.settings
        var request = RenderRequest(namespace: settings.namespace)
        if settings.chart != nil {
            request.namespace = entry.chartNamespace
            request.release = entry.releaseName
            request.values = try ChartPlaceholders.expand(input.values, of: entry.name, in: cluster)
            filter.add(values: request.values)
            request.kubernetesVersion = "\(cluster.spec.kubernetesVersion ?? SupportedVersions.example)"
            request.apiVersions = DefinedKind.apiVersions(of: kinds)
        }
        if request.namespace != nil { request.clusterScopedKinds = DefinedKind.clusterScoped(among: kinds) }
        var inputs = StoredObjects.Inputs(
            name: entry.name, settings: settings, source: SHA256.hash(data: input.source.reveal()).hexadecimal, request: request)
        // As with Helm itself, a change of the cluster is no reason for an upgrade.
        if isRelease(entry) {
            inputs.request.kubernetesVersion = ""
            inputs.request.apiVersions = []
            inputs.request.clusterScopedKinds = []
        }
        if let known = [previous, entry.objects].compactMap({ $0 }).first(where: { $0.inputs == inputs }) { return known }
        let rendered = try await input.render(request)
        if let wanted = settings.sha256, let found = rendered.sha256, found != wanted {
            throw SlipwayError(
                .refused, at: Address(.addon, entry.name), doing: "pulling the chart",
                cause: "the archive of version \(settings.version ?? "") has the digest \(found), and not \(wanted)",
                hint: "review what changed, then set the entry's sha256 to the new digest")
        }
        inputs.settings.sha256 = rendered.sha256
        guard rendered.chart == nil else { return StoredObjects(rendered, from: inputs) }
        return try GeneratedData(rendered, from: inputs, after: previous, certificateNames: { CertificateNames.summary(pem: $0) }).objects()
    }

    private mutating func assignVersion(_ index: Int, after previous: ManifestSpec?) throws {
        entries[index].input = nil
        guard let objects = entries[index].objects else { throw entries[index].missingObjects }
        guard objects.inputs != previous?.objects?.inputs else {
            entries[index].storedVersion = previous?.storedVersion
            return
        }
        let content = try objects.encoded()
        // Without secrets there is no key, and nothing to tell the objects from. A preview and the create then agree on the version.
        let first = SHA256.hash(data: Array("manifests \(objects.inputs.name)".utf8)).prefix(8).hexadecimal
        let id = secrets?.keyedDigest(of: content) ?? first
        let isSame = objects.installsTheSame(as: previous?.objects)
        // Warnings are shown with the step that applies the objects, so they need one.
        let objectsID: String = isSame && objects.warnings.isEmpty ? previous?.objectsID ?? id : id
        entries[index].storedVersion = objectsID + id
        entries[index].secretContent = content
    }
}

extension StoredObjects {
    fileprivate func installsTheSame(as other: StoredObjects?) -> Bool {
        guard let other, let chart else { return other?.chart == nil && other?.outline == outline && other?.schemas == schemas }
        return ChartContents(chart.files) == other.chart.map { ChartContents($0.files) } && inputs.request == other.inputs.request
            && (inputs.settings.crds ?? .create) == (other.inputs.settings.crds ?? .create)
    }
}
