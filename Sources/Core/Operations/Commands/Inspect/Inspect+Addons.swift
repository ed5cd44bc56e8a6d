import Addons
import ClusterModel
import Drivers
import Planning

extension Inspect {
    public struct AddonSummary: Codable, Sendable, Equatable {
        public var name: String
        /// The installation status, in a few words.
        public var status: String
        /// The images that its pods run.
        public var images: [String]
    }

    /// Returns every add-on that is available on the cluster's cloud, any others that Slipway manages in the cluster, and its Helm releases.
    public func addons(_ name: String) async throws -> [AddonSummary] {
        let state = try await context.recoveredState(of: name)
        let infrastructure = try context.infrastructure(state.place)
        let secrets = try await context.secretsIfCreated(of: state, doing: "listing the add-ons")
        let clients = ClusterClients(infrastructure, secrets: secrets, run: context.run)
        let (addonRecords, lost, revisions) = try await clients.closing {
            let located = state.refreshed(by: try await infrastructure.cloud.observe(stored: state))
            return try await clients.withAPI(of: located) { access in
                let records = AddonRecord.all(in: try await access.get(path: AddonRecord.listPath), cluster: state.identity)
                let lost = try await AddonRecord.lostObjects(of: records, in: access)
                return (records, lost, try await access.metadata(at: HelmRevision.listPath))
            }
        }
        let there = addonRecords.digests
        let wanted = try DesiredContent(desired: state.desired, state: state, secretsVersion: nil).addons
        let spec = state.desired.spec
        let version = state.heldVersion ?? spec.kubernetesVersion
        let known = Addon.all(on: spec.cloud.provider, with: spec.kubernetesVersion).map(\.name)
        let releases = HelmStatus.all(in: spec, releases: HelmRevision.newest(among: revisions), state: state)
        let addons: [AddonSummary] = Set(known + there.keys + wanted.map(\.name)).sorted().map { name in
            let images =
                version.flatMap { Addon.named(name, on: spec.cloud.provider)?.images($0, tags: spec.assets.versions(for: $0).images) } ?? []
            return AddonSummary(
                name: name,
                status: Self.status(there: there[name], wanted: wanted.first { $0.name == name }?.digest, isWhole: lost[name] == nil),
                images: images.map { "\($0)" })
        }
        return addons + releases.map { AddonSummary(name: $0.id, status: $0.status.summary, images: []) }
    }

    private static func status(there: String?, wanted: String?, isWhole: Bool) -> String {
        switch (there, wanted) {
        case (nil, nil): "available"
        case (nil, _): "not installed yet"
        case (_, nil): "not in the spec"
        case ("", _): "not finished"
        case _ where !isWhole: "objects are missing"
        case let (there, wanted): there == wanted ? "installed" : "differs from the spec"
        }
    }
}
