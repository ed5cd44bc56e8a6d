import Bootstrap
import ClusterModel
import Foundation
import Testing

/// Delivers the spec's files and runs its setup script with a real shell, in a temporary folder.
@Suite struct UserFileDeliveryTests {
    let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    private func run(_ script: String, input: [UInt8] = []) async throws -> (status: Int32, output: String) {
        let redirected = ["etc", "run", "opt"].reduce(script) { $0.replacing("/\($1)/slipway", with: "\(folder.path)/\($1)") }
        let result = try await Shell.run(redirected, input: input)
        return (Int32(result.status), result.output + result.errors)
    }

    /// - Parameter finishes: Whether the delivery is recorded, as opposed to interrupted.
    @discardableResult
    private func deliver(_ texts: [String: String], finishes: Bool = true, isSecret: Bool = false) async throws -> NodeSettings {
        var input = try Fixture.input(.worker)
        input.settings.files = texts.map { FileSpec(path: "\(folder.path)/\($0)", content: $1) }.sorted { $0.path < $1.path }
        for index in input.settings.files.indices where isSecret {
            input.settings.files[index].isSecret = true
            input.settings.files[index].secretVersion = "0123456789abcdef"
        }
        var content = try NodeContent.render(input)
        content.files.removeAll { !$0.path.hasPrefix(folder.path) }
        let files = content.delivered(secret: Fixture.secret, certificate: Fixture.certificate)
        let own = DeliveredFile(path: "\(folder.path)/own", mode: 0o600, owner: "root", bytes: Secret("own"))
        content.files.append(NodeFile(own.path, mode: own.mode, content: .text("own"), effect: .nothing, part: .pool))
        let archive = try NodeDelivery.archive(files + [own], whole: content.files.map(\.path), userFiles: files.map(\.path))
        let delivered = try await run(NodeDelivery.script().text, input: archive)
        #expect(delivered.status == 0, "\(delivered.output)")
        var manifest = ContentManifest(content, delivered: files + [own])
        manifest.settings = input.settings
        #expect(!isSecret || !files.contains { manifest.finishScript.text.contains($0.path) }, "its checksum is in a command line")
        if finishes { #expect(try await run(manifest.finishScript.text, input: manifest.finishInput) == (0, "")) }
        return input.settings
    }

    private func facts() async throws -> HostFacts { try ObservationScript.facts(from: try await run(ObservationScript.text).output) }

    @Test(.enabled(if: geteuid() == 0, "changing owners needs root")) func secretFilesArePrivateAndTheirDamageIsFound() async throws {
        defer { folder.remove() }
        let settings = try await deliver(["token": ""], isSecret: true)
        let modes = try await run("cd \(folder.path) && stat -c %a token etc/content.sha256 etc/content.settings")
        #expect(modes.output == "600\n600\n600\n")
        #expect(try ContentManifest.settings(from: try await run(ContentManifest.settingsScript.text).output) == settings)
        #expect(try await facts().damagedFiles.isEmpty)
        _ = try await run("echo changed >\(folder.path)/token")
        #expect(try await facts().damagedFiles == ["\(folder.path)/token"])
    }

    @Test(.enabled(if: geteuid() == 0, "changing owners needs root")) func originalsComeBackAndNewFilesGo() async throws {
        defer { folder.remove() }
        try folder.write("debian", to: "motd", mode: 0o640)
        try FileManager.default.createSymbolicLink(atPath: "\(folder.path)/link", withDestinationPath: "motd")
        let text = " $(id) `x` %h {{a}} @machine.address@ \\n\r\n\0\u{e9}"
        try await deliver(["motd": "first", "link": "file", "new/deep/file": text])
        let settings = try await deliver(["motd": "second", "link": "file", "new/deep/file": text])
        #expect(folder.read("motd") == "second" && folder.read("new/deep/file") == text)
        #expect(try await facts().settings == settings.summary)
        #expect(try ContentManifest.settings(from: try await run(ContentManifest.settingsScript.text).output) == settings)

        try await deliver([:], finishes: false)
        try await deliver([:])
        #expect(folder.read("motd") == "debian" && folder.mode("motd") == 0o640 && folder.mode("new") == nil)
        #expect(try FileManager.default.destinationOfSymbolicLink(atPath: "\(folder.path)/link") == "motd")
        let clean = try await facts()
        #expect(clean.settings == nil && clean.damagedFiles == [])
        try folder.write("the owner's", to: "motd")
        try await deliver([:])
        #expect(folder.read("motd") == "the owner's")
    }

    @Test(.enabled(if: geteuid() == 0, "changing owners needs root")) func interruptedChangeIsNoticedWhenTheSpecGoesBack() async throws {
        defer { folder.remove() }
        try await deliver(["kept": "x"])
        try await deliver(["added": "x"], finishes: false)
        #expect(try await facts().damagedFiles == ["\(folder.path)/added", "\(folder.path)/kept"])
        try await deliver(["kept": "x"])
        #expect(folder.read("added") == nil && folder.read("kept") == "x")
        #expect(try await facts().damagedFiles == [])
    }

    @Test func correctedScriptStopsTheOneThatHangs() async throws {
        defer { folder.remove() }
        let script = "opt/libexec/slipway-setup"
        try folder.write("touch \(folder.path)/started; sleep 300", to: script, mode: 0o755)
        try await withChildTasks { tasks in
            let hanging = tasks.start { try await run(SetupScript.runner.text) }
            _ = try await run("timeout 100 sh -c 'until [ -e \(folder.path)/started ]; do sleep 0.1; done'")
            try FileManager.default.removeItem(atPath: "\(folder.path)/\(script)")
            try folder.write("true", to: script, mode: 0o755)
            #expect(try await run(SetupScript.runner.text).status == 0)
            #expect(try await hanging.value.status != 0)
        }
    }

    @Test(arguments: [
        ("echo one\nfalse\necho two", Int32(1), "one\n"), ("#!/bin/sh\nfalse\necho two", 0, ""), ("cat; echo \"$PWD\"; exit 3", 3, "/\n"),
    ])
    func setupScriptReportsItsFailure(script: String, status: Int32, output: String) async throws {
        defer { folder.remove() }
        try folder.write(script, to: "opt/libexec/slipway-setup", mode: 0o755)
        for _ in 1...2 { #expect(try await run(SetupScript.runner.text) == (status, output)) }
    }
}
