import ClusterModel
import Foundation
import Glibc
import HostFiles
import TestSupport
import Testing

@testable import StateStore

/// Checks that the store leaves users' own files alone, both in its root and in a cluster's folder.
@Suite struct ForeignFilesTests {
    private func write(_ names: [String], in fixture: Fixture) throws {
        for name in names {
            let path = URL(fileURLWithPath: "\(fixture.folder.path)/\(name)")
            try FileManager.default.createDirectory(at: path.deletingLastPathComponent(), withIntermediateDirectories: true)
            try fixture.write("mine: \(name)".utf8, to: path.path)
        }
    }

    private func expect(_ names: [String], in folder: String, _ fixture: Fixture) throws {
        #expect(
            try fixture.tree(folder).filter { !$0.isFolder }.map { String($0.path.dropFirst(folder.count + 1)) }.sorted() == names.sorted())
        for name in names { #expect(try fixture.read("\(folder)/\(name)") == Array("mine: \(name)".utf8)) }
    }

    /// A folder is foreign even if some of its file names match the store's.
    @Test(arguments: [["notes.txt"], ["lock", "notes.txt"], ["src/main.c", "run.tmp"], ["runs/1/data.csv"], ["backups/photo.jpg"]])
    func foreignFolderIsRefusedAndUntouched(_ names: [String]) async throws {
        try await Fixture.with { fixture in
            try write(names, in: fixture)
            let error = try await expectError(.refused) { _ = try await fixture.lock() }
            #expect(error.description.contains(fixture.folder.path) && error.hint?.contains("--state") == true, "\(error)")
            try expect(names, in: fixture.folder.path, fixture)
            #expect(try await fixture.store.clusters() == [])
            // Other clusters can still be created next to it.
            let other = try await fixture.lock("other")
            try await other.create(try Sample.state("other"))
            await other.release()
            #expect(!fixture.exists("\(fixture.root)/.gitignore"), "the folder was there before the store")
        }
    }

    @Test func removalKeepsForeignFiles() async throws {
        let names = [
            "README.md", "notes/plan.txt", "state.json.old", "draft.tmp", "backups/photo.jpg", "backups/state-old.json", "runs/data/a.csv",
        ]
        try await Fixture.with { fixture in
            let session = try await fixture.lock()
            try await session.create(try Sample.state())
            try await session.saveSecrets(["a": Secret("b")])
            try write(names, in: fixture)
            for ordinal in 1...12 {
                try await session.record(.machineIntended(try Sample.machine(ordinal)))
                try await session.checkpoint()
            }
            await session.release()
            let last = try await fixture.lock()
            _ = await (try await last.runLog("r1")).close()
            try await last.remove()
            await last.release()
            try expect(names, in: fixture.folder.path, fixture)
            #expect(try await fixture.store.clusters() == [])
            #expect(
                try fixture.tree("\(fixture.root)/.deleted").filter { !$0.isFolder }.map { String($0.path.suffix(13)) } == ["runs/r1.jsonl"]
            )
        }
    }

    /// Files from other systems can have such names, which no `String` path can refer to.
    @Test func removalKeepsFileWithNonUTF8Name() async throws {
        try await Fixture.with { fixture in
            let session = try await fixture.lock()
            try await session.create(try Sample.state())
            try await session.saveSecrets(["a": Secret("b")])
            try write(["README.md"], in: fixture)
            let name = Array("\(fixture.folder.path)/notiz-f".utf8CString.dropLast()) + [CChar(bitPattern: 0xFC), 0]
            let file = open(name, O_WRONLY | O_CREAT, 0o600)
            #expect(file >= 0)
            close(file)
            try await session.remove()
            await session.release()
            #expect(access(name, F_OK) == 0)
            #expect(try FileSystem().entries(fixture.folder.path).count == 2)
            #expect(try fixture.tree("\(fixture.root)/.deleted").allSatisfy { !$0.path.hasSuffix("secrets.enc") })
        }
    }

    /// The linked folder belongs to the user and may be on another disk.
    @Test func removalKeepsSymlinkedFolderAndForeignFiles() async throws {
        try await Fixture.with { fixture in
            let place = "\(fixture.base)/elsewhere"
            for folder in [place, fixture.root] {
                try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
            }
            try FileManager.default.createSymbolicLink(atPath: fixture.folder.path, withDestinationPath: "../elsewhere")
            let session = try await fixture.lock()
            try await session.create(try Sample.state())
            try await session.saveSecrets(["a": Secret("b")])
            try await session.record(.deleting)
            try write(["README.md"], in: fixture)
            try await session.remove()
            await session.release()
            try expect(["README.md"], in: place, fixture)
            #expect(try FileManager.default.destinationOfSymbolicLink(atPath: fixture.folder.path) == "../elsewhere")
            #expect(try await fixture.store.clusters() == [])
        }
    }

    /// Removal moves foreign files away and back. This fails the move back.
    @Test func interruptedRemovalKeepsForeignFiles() async throws {
        let moves = Shared(0)
        var files = FileSystem()
        files.before = { act, path in
            guard act == .rename, path.hasSuffix("/README.md") else { return }
            moves.change { $0 += 1 }
            throw SlipwayError(.failed, doing: "moving", cause: "power failure")
        }
        try await Fixture.with(files: files) { fixture in
            let session = try await fixture.lock()
            try await session.create(try Sample.state())
            try write(["README.md"], in: fixture)
            try await session.saveSecrets(["a": Secret("b")])
            let error = try await expectError(.failed) { try await session.remove() }
            #expect(error.hint?.contains("/.deleted/demo-0a1b2c3d") == true)
            #expect(!fixture.exists("\(fixture.root)/.deleted/demo-0a1b2c3d/secrets.enc"), "the secrets are still deleted")
            await session.release()
            await (try await fixture.lock()).release()
            #expect(moves.value == 1)
            try expect(["README.md"], in: "\(fixture.root)/.deleted/demo-0a1b2c3d", fixture)
        }
    }
}
