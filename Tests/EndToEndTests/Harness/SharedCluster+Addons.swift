import Foundation
import Glibc

extension SharedCluster {
    /// Installs DNS, storage, and the settings and login for `ImageRegistry`, unless an earlier test has.
    func installAddonsAndRegistries() async throws {
        guard try await !store.slipway("get", "spec", Self.name).expect(0).output.contains("localhost:5000") else { return }
        let mirror = try await PodImage.mirrorWithAddons(harness)
        let registry = try await ImageRegistry(for: self)
        try await store.slipway(
            "set", "cluster", Self.name, "assets.source=\(mirror)", "addons=[{name: dns}, {name: storage}]",
            "registries=[{name: registry.example, mirrors: [\"http://\(registry.address)\"]}, {name: 'localhost:5000'}]"
        ).expect(0)
        let password = "\(harness.folder)/password"
        try Data(ImageRegistry.password.utf8).write(to: URL(filePath: password))
        chmod(password, 0o600)
        try await store.slipway(
            "login", "registry", Self.name, "registry.example", "--username", ImageRegistry.user, "--password-file", password, "--yes"
        ).expect(0)
        try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
    }
}
