import Bootstrap
import ClusterModel
import Foundation
import Testing

@testable import HostsCloud

@Suite struct NodeFootprintTests {
    private func isCovered(_ path: String, on role: MachineRole) -> Bool {
        (NodeFootprint(role).paths + ["/etc/slipway"]).contains { fnmatch($0, path, 0) == 0 || fnmatch($0 + "/*", path, 0) == 0 }
    }

    /// Any file outside the footprint would remain on a released host.
    @Test(arguments: [MachineRole.controlPlane, .worker]) func footprintCoversAllNodeFiles(role: MachineRole) throws {
        let releases = SupportedVersions.tested
        for release in [releases[0], releases[releases.count - 1]] {
            var spec = Sample.cluster().spec
            spec.kubernetesVersion = release.version
            spec.access.sshPublicKeys = ["ssh-ed25519 AAAA me"]
            spec.registries = [RegistrySpec(name: "docker.io", mirrors: ["https://mirror.example.com"])]
            spec.keeper = KeeperSpec(package: "/slipway.deb", sha256: "digest", store: "s3://clusters")
            let input = try NodeContentInput(cluster: Sample.identity, spec: spec, machine: Sample.definition(1, role), secretsVersion: "1")
            let content = try NodeContent.render(input)
            var paths: [String] = content.files.map(\.path)
            paths += content.certificates.flatMap(\.paths)
            paths += content.folders.map(\.path).filter { !NodeFootprint.parents.contains($0) }
            let uncovered = paths.filter { !isCovered($0, on: role) }
            let logins = paths.filter { $0.contains("authorized_keys") }
            #expect(!paths.isEmpty)
            #expect(uncovered == [], "\(release.title)")
            #expect(logins == [], "\(release.title)")
        }
    }
}
