import Assets
import ClusterModel
import Foundation
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(30))) struct SavedImagesTests {
    let folder: TemporaryFolder
    let archive: [UInt8]

    init() throws {
        folder = try TemporaryFolder()
        archive = try ImageArchive(name: "web:1", files: [.init(path: "/web", content: .bytes(Array("hello".utf8)))]).archive()
        try folder.write(archive, to: "web.tar")
        // Stubs replace the host's programs: docker has the image `web`, and podman fails.
        try program("docker", "case $3 in */web) exec cat '\(folder.path)/web.tar' ;; esac; echo \"No such image: $3\" >&2; exit 1")
        try program("podman", "exit 125")
    }

    private var environment: [String: String] { ["PATH": "\(folder.path)/bin:/usr/bin:/bin"] }

    private func program(_ name: String, _ text: String) throws {
        try folder.write("#!/bin/sh\n\(text)\n", to: "bin/\(name)")
        try ExecutableFile.finish("\(folder.path)/bin/\(name)")
    }

    private func with<Result: Sendable>(_ name: String, _ body: (SavedImages) throws -> Result) async throws -> Result {
        try await SavedImages.with(["\(folder.path)/\(name)"], environment: environment) { archives in
            try body(try #require(archives.first))
        }
    }

    private func expectArchive(_ name: String, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        try await with(name) { saved in
            #expect(saved.images.map { "\($0)" } == ["docker.io/library/web:1"], sourceLocation: sourceLocation)
            #expect(saved.file.sha256 == Sample.digest(archive) && saved.file.size == archive.count, sourceLocation: sourceLocation)
            #expect(FileManager.default.contents(atPath: saved.file.path).map { [UInt8]($0) } == archive, sourceLocation: sourceLocation)
        }
    }

    @Test func endlessDeviceIsRefusedBeforeItIsCopied() async throws {
        let error = await failure { try await SavedImages.with(["/dev/zero"], environment: environment) { _ in } }
        #expect(error?.code == .usage && error?.cause == "the file is not a docker save archive")
    }

    @Test func dockerGetsTheUsersDaemonAndNoSecrets() async throws {
        try program("docker", "env >'\(folder.path)/variables'; exec cat '\(folder.path)/web.tar'")
        let settings = ["DOCKER_HOST": "unix:///own.sock", "HOME": "/home/user", "XDG_RUNTIME_DIR": "/run/user/7", "CONTAINER_HOST": "own"]
        let secrets = ["SLIPWAY_PASSPHRASE": "planted", "AWS_SECRET_ACCESS_KEY": "planted", "HCLOUD_TOKEN": "planted"]
        let all = environment.merging(settings) { $1 }.merging(secrets) { $1 }
        try await SavedImages.with(["web:1"], environment: all) { _ in }

        let variables = String(decoding: try #require(folder.bytes("variables")), as: UTF8.self)
        for (name, value) in settings { #expect(variables.contains("\(name)=\(value)\n")) }
        #expect(!variables.contains("planted"))
    }

    @Test func namesAreReadFromTheArchive() async throws { try await expectArchive("web.tar") }

    /// Nodes can only import an uncompressed tar.
    @Test(arguments: ["gzip", "zstd", "xz", "bzip2"].filter { FileManager.default.isExecutableFile(atPath: "/usr/bin/\($0)") })
    func compressedArchiveIsDecompressed(_ packer: String) async throws {
        let path = "\(folder.path)/web.tar"
        let process = try Process.run(URL(filePath: "/bin/sh"), arguments: ["-c", "\(packer) --stdout '\(path)' >'\(path).packed'"])
        process.waitUntilExit()
        try await expectArchive("web.tar.packed")
        try folder.write(Array(try #require(folder.bytes("web.tar.packed")).dropLast(20)), to: "damaged")
        let error = await failure { try await with("damaged") { _ in } }
        #expect(error?.code == .usage && error?.cause.contains("cannot be unpacked") == true, "\(error?.cause ?? "")")
    }

    @Test func missingDecompressorIsReported() async throws {
        try folder.write([0x28, 0xB5, 0x2F, 0xFD, 0, 0], to: "web.tar.zst")
        let error = await failure {
            try await SavedImages.with(["\(folder.path)/web.tar.zst"], environment: ["PATH": "\(folder.path)/bin"]) { _ in }
        }
        #expect(error?.code == .usage && error?.hint == "unpack it, or install zstd", "\(error.map { "\($0)" } ?? "")")
    }

    /// `docker save web:1 | slipway load image demo /dev/stdin`
    @Test func archiveCanBeReadFromPipe() async throws {
        try #require(mkfifo("\(folder.path)/pipe", 0o600) == 0)
        let writer = Thread { [folder, archive] in
            try? FileHandle(forWritingAtPath: "\(folder.path)/pipe")?.write(contentsOf: Data(archive))
        }
        writer.start()
        try await expectArchive("pipe")
    }

    /// tar treats a name with a colon as a file on a remote host and tries to connect to it.
    @Test func fileNameIsNotPassedToTar() async throws {
        try program("tar", "echo \"$*\" >>'\(folder.path)/said'; exec /bin/tar \"$@\"")
        try folder.write(archive, to: "web:1.tar")
        try await expectArchive("web:1.tar")
        let said = String(decoding: try #require(folder.bytes("said")), as: UTF8.self)
        #expect(said.contains("manifest.json") && !said.contains("web"), "\(said)")
    }

    /// Projects often have a folder or binary with the same name as their image.
    @Test(arguments: [false, true]) func fileWithImageNameDoesNotShadowImage(_ isFolder: Bool) async throws {
        try folder.write("no archive", to: isFolder ? "web/main.go" : "web")
        try await expectArchive("web")
    }

    /// The file is already unlinked, so nothing remains even if the process is killed.
    @Test func temporaryFileIsUnlinked() async throws {
        try await with("web") { saved in
            let place = try FileManager.default.destinationOfSymbolicLink(atPath: saved.file.path)
            #expect(place.hasSuffix(" (deleted)"), "\(place) is still linked")
        }
    }

    @Test func nonArchivesAreRejected() async throws {
        try folder.write("hello", to: "note.txt")
        try folder.write("hello", to: "folder/note.txt")
        for (name, code) in [("note.txt", SlipwayError.Code.usage), ("folder", .notFound), ("missing:1", .notFound)] {
            let error = await failure { try await with(name) { _ in } }
            #expect(error?.code == code && error?.hint?.contains("save") == true, "\(name)")
        }
    }
}
