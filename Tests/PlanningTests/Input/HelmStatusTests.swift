import ClusterModel
import Planning
import Testing

@Suite struct HelmStatusTests {
    private static let digest = String(repeating: "a", count: 16)

    private func status(_ status: String, _ labels: [HelmRevision.Label: String], managed: Bool? = nil) -> HelmStatus {
        var all: [String: JSONValue] = ["name": "shop", "version": "4", "status": .string(status)]
        for (label, value) in labels { all[label.rawValue] = .string(value) }
        let metadata: JSONValue = ["name": "sh.helm.release.v1.shop.v4", "namespace": "default", "labels": .object(all)]
        var entry = ManifestSpec(name: "shop")
        (entry.storedVersion, entry.helm.managed) = (Self.digest + Self.digest, managed)
        return HelmStatus(of: entry, newest: HelmRevision(metadata: metadata), apiHost: "10.0.0.1")
    }

    @Test(arguments: [
        ("deployed", "upgrade-4", HelmStatus.installed), ("deployed", "upgrade-3", .changedOutside(revision: 4)),
        ("failed", "upgrade-4", .unfinished(revision: 4)), ("pending-upgrade", "upgrade-4", .unfinished(revision: 4)),
        ("pending-upgrade", "upgrade-3", .busy(status: "pending-upgrade")),
        ("pending-rollback", "install-1", .busy(status: "pending-rollback")),
        ("uninstalling", "upgrade-4", .busy(status: "uninstalling")), ("uninstalling", "uninstall-4", .unfinished(revision: 4)),
        ("deployed", "uninstall-4", .unfinished(revision: 4)), ("uninstalled", "upgrade-4", .missing),
    ])
    func inheritedLabelsDoNotMakeARevisionOurs(helm: String, operation: String, expected: HelmStatus) {
        #expect(status(helm, [.operation: operation, .digest: Self.digest]) == expected)
    }

    @Test func entryAndAddressAreCompared() {
        let own: [HelmRevision.Label: String] = [.operation: "install-4", .digest: Self.digest]
        #expect(status("deployed", [:]) == .toAdopt)
        #expect(status("deployed", [.operation: "install-4", .digest: "other"]) == .outdated)
        #expect(status("deployed", own.merging([.apiHost: HelmStatus.label(forAPIHost: "10.0.0.1")]) { $1 }) == .installed)
        #expect(status("deployed", own.merging([.apiHost: HelmStatus.label(forAPIHost: "10.0.0.2")]) { $1 }) == .outdated)
        #expect(status("deployed", own, managed: false) == .toDisown)
        #expect(status("failed", [:], managed: false) == .unmanaged)
    }
}
