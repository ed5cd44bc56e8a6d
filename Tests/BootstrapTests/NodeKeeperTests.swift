import Bootstrap
import ClusterModel
import Foundation
import TestSupport
import Testing

/// The keeper on a control plane machine.
@Suite struct NodeKeeperTests {
    private static let script = "\(NodePaths.scripts)/slipway-keeper"
    private static let unit = "\(NodePaths.units)/slipway-keeper.service"
    private static let keeper = KeeperSpec(package: "/srv/slipway.deb", sha256: "DIGEST", store: "s3://all/ours", kmsKey: "KEY")

    private func content(_ role: MachineRole = .controlPlane, _ keeper: KeeperSpec?) throws -> NodeContent {
        var input = try Fixture.input(role)
        input.keeper = keeper
        return try NodeContent.render(input)
    }

    @Test func percentSignInThePackagesPathIsEncoded() throws {
        var keeper = Self.keeper
        keeper.package = "/srv/slipway_1%3a0.1.deb"
        guard case .text(let unit)? = try content(.controlPlane, keeper).file(at: Self.unit)?.content else {
            Issue.record("the keeper has no unit")
            return
        }
        // systemd reads %% as %.
        #expect(unit.contains("file:///srv/slipway_1%%253a0.1.deb"))
    }

    @Test func addingOrRemovingKeeperRestartsNothingElse() throws {
        let plain = try content(.controlPlane, nil)
        let kept = try content(.controlPlane, Self.keeper)
        let added: [String] = kept.files.filter { plain.file(at: $0.path) != $0 }.map(\.path)
        let dropIn = "\(NodePaths.units)/kubelet.service.d/slipway-keeper.conf"
        #expect(Set(added) == [Self.script, "\(Self.script)-fetch", Self.unit, dropIn])
        let coming = kept.effects(ofChanged: added)
        #expect(coming.reloadsUnits && coming.starts == ["slipway-keeper.service"])
        #expect(coming.restart.isEmpty && coming.removals.isEmpty)
        let going = plain.effects(ofChanged: added)
        #expect(going.reloadsUnits && going.starts.isEmpty && going.restart.isEmpty)
        #expect(going.removals.first?.hasPrefix("systemctl stop slipway-keeper.service") == true)
        let others = kept.effects(ofChanged: plain.files.map(\.path))
        #expect(others.starts.isEmpty && others.removals.isEmpty)
        #expect(try content(.worker, Self.keeper) == content(.worker, nil))
    }

    @Test func unitServesOnlyItsOwnCluster() throws {
        let words: String = try content(.controlPlane, Self.keeper).text(at: Self.unit).replacing(" \\\n    ", with: " ")
        let wanted =
            "ExecStart=\(Self.script) file:///srv/slipway.deb DIGEST /opt/slipway/keeper/program serve run demo --yes --inside "
            + "--state=s3://all/ours --kms-key=KEY --port=9478 --sockets=/run/slipway/keeper --output=json\n"
        #expect(words.contains(wanted), "\(words)")
        // Without a region the keeper exits with 64. It must keep restarting until the host's operator has written its environment file.
        #expect(words.contains("\nRestartPreventExitStatus=65\n"))
    }

    @Test func keeperWithoutPackageRunsTheCopyOfThisRelease() throws {
        var keeper = KeeperSpec(store: "s3://all/ours")
        keeper.exposeMetrics = true
        let address = try Fixture.input(.controlPlane).late.address
        let kept = try content(.controlPlane, keeper)
        let words: String = kept.text(at: Self.unit).replacing(" \\\n    ", with: " ")
        #expect(words.contains("ExecStart=/opt/slipway/keeper/program/slipway-\(SlipwayVersion.text)/slipway serve run demo"), "\(words)")
        #expect(words.contains("--address=\(address) ") && kept.file(at: Self.script) == nil)
        #expect(kept.effects(ofChanged: [Self.unit, Self.script]).starts == ["slipway-keeper.service"])
    }

    @Test func onlyPackageWithMatchingDigestIsRun() async throws {
        let folder = try TemporaryFolder()
        defer { folder.remove() }
        let kept = try content(.controlPlane, Self.keeper)
        try folder.write(kept.text(at: Self.script), to: "keeper", mode: 0o755)
        try folder.write(kept.text(at: "\(Self.script)-fetch"), to: "keeper-fetch", mode: 0o755)
        let result = try await Shell.run(Self.starts, arguments: [folder.path])
        let expected: [String] = [
            "one serve", "one again", "refused with 65", "one still", "not fetched again", "two serve", "tarball serve", "1 kept",
        ]
        #expect(result.output.split(separator: "\n").map { String($0) } == expected, "\(result.errors)")
    }

    /// Packs two Debian packages and a tarball, and starts the keeper as its unit would.
    private static let starts = #"""
        set -eu
        umask 022
        cd "$1"
        pack() {
            mkdir -p "$1/DEBIAN" "$1/usr/bin"
            printf 'Package: slipway\nVersion: 1\nArchitecture: all\nMaintainer: a\nDescription: b\n' >"$1/DEBIAN/control"
            printf '#!/bin/sh\necho %s "$@"\n' "$1" >"$1/usr/bin/slipway"
            chmod 755 "$1/usr/bin/slipway"
            dpkg-deb -Znone --build "$1" "$1.deb" >&2
            sha256sum "$1.deb" | cut -d ' ' -f 1
        }
        start() { "$PWD/keeper" "file://$PWD/$1.deb" "$2" "$PWD/program" "$3"; }
        one=$(pack one)
        two=$(pack two)
        start one "$one" serve
        mv one.deb moved.deb
        start one "$one" again
        start moved "$two" serve || echo "refused with $?"
        start one "$one" still
        echo text >bad.deb
        bad=$(sha256sum bad.deb | cut -d ' ' -f 1)
        start bad "$bad" serve || rm bad.deb
        start bad "$bad" serve || [ $? = 69 ] || echo "not fetched again"
        mkdir -p program/unpacked/half
        start two "$two" serve
        mkdir -p slipway_3_linux_amd64/bin
        sed s/two/tarball/ two/usr/bin/slipway | install /dev/stdin slipway_3_linux_amd64/bin/slipway
        tar -czf three.tar.gz slipway_3_linux_amd64
        "$PWD/keeper" "file://$PWD/three.tar.gz" "$(sha256sum three.tar.gz | cut -d ' ' -f 1)" "$PWD/program" serve
        echo "$(ls -A program | wc -l) kept"
        """#
}
