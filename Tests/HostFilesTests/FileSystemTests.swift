import ClusterModel
import Foundation
import Testing

@testable import HostFiles

@Suite struct FileSystemTests {
    private let files = FileSystem()

    private func withFolder(_ body: (String) async throws -> Void) async throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-files-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try files.createFolder(folder)
        try await body(folder)
    }

    @Test func fileIsReplacedAtomically() async throws {
        try await withFolder { root in
            try files.replace("\(root)/file", Array("old".utf8))
            let reader = try #require(try files.open("\(root)/file", O_RDONLY))
            let writer = try files.replace("\(root)/file", Array("new".utf8)) {
                let now = try files.text("\(root)/file")
                #expect(now == "old", "the file was replaced too early")
            }
            #expect(try files.readAll(reader) == Array("old".utf8))
            #expect(try !files.isCurrent(reader))
            try files.write(Array("er".utf8), to: writer, "\(root)/file")
            #expect(try files.text("\(root)/file") == "newer")
            #expect(throws: SlipwayError.self) {
                try files.replace("\(root)/file", [1]) { throw SlipwayError(.failed, doing: "keeping", cause: "the disk is full") }
            }
            #expect(try files.createOnce("\(root)/file", []) == false)
            #expect(try files.text("\(root)/file") == "newer")
            #expect(try files.list(root) == ["file"], "a temporary file was left behind")
        }
    }

    @Test func modesIgnoreUmask() async throws {
        try await withFolder { root in
            try files.createFolder("\(root)/open/deep", mode: 0o777)
            try files.create("\(root)/open/file", [1], mode: 0o666)
            #expect(files.status("\(root)/open/deep")?.mode == 0o777)
            #expect(files.status("\(root)/open/file")?.mode == 0o666)
        }
    }

    @Test func missingPathIsNotAnError() async throws {
        try await withFolder { root in
            #expect(try files.read("\(root)/none") == nil)
            #expect(try files.list("\(root)/none") == [])
            #expect(files.status("\(root)/none") == nil)
            try files.remove("\(root)/none")
            let error = #expect(throws: SlipwayError.self) { try files.createFolder("/proc/none") }
            #expect(error?.doing.contains("/proc/none") == true)
        }
    }

    @Test func newFilesAreOwnerOnly() async throws {
        try await withFolder { root in
            let path = "\(root)/deep/er/file"
            try files.createFolder("\(root)/deep/er")
            try files.replace(path, [1])
            #expect(files.status(path)?.mode == 0o600)
            #expect(files.status("\(root)/deep")?.mode == 0o700)
            #expect(try files.list("\(root)/deep/er") == ["file"])
        }
    }

    @Test func lockingRemovedFolderFails() async throws {
        try await withFolder { root in
            let folder = "\(root)/locked"
            try files.createFolder(folder)
            let (entered, enter) = AsyncStream.makeStream(of: Void.self)
            let (released, release) = AsyncStream.makeStream(of: Void.self)
            try await withChildTasks { tasks in
                let holder = tasks.start {
                    try await FolderLock.with(folder) {
                        enter.finish()
                        for await _ in released {}
                        try FileManager.default.removeItem(atPath: folder)
                    }
                }
                for await _ in entered {}
                let (waits, wait) = AsyncStream.makeStream(of: Void.self)
                let waiter = Task { try await FolderLock.with(folder, waiting: { wait.finish() }) { true } }
                for await _ in waits {}
                release.finish()
                try await holder.value
                let error = await #expect(throws: SlipwayError.self) { try await waiter.value }
                #expect(error?.code == .notFound)
                #expect(try await FolderLock.with(folder, make: true) { files.exists(folder) })
            }
        }
    }

    @Test func lockIsExclusive() async throws {
        try await withFolder { root in
            let path = "\(root)/count"
            try files.create(path, Array("0".utf8))
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 0..<20 {
                    group.addTask {
                        try await FolderLock.with(root) {
                            let count = Int(try files.text(path) ?? "") ?? 0
                            await Task.yield()
                            try files.create(path, Array("\(count + 1)".utf8))
                        }
                    }
                }
                try await group.waitForAll()
            }
            #expect(try files.text(path) == "20")
        }
    }
}
