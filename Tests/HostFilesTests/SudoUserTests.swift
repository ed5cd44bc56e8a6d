import Foundation
import Testing

@testable import HostFiles

@Suite struct SudoUserTests {
    private static let environment = ["SUDO_UID": "61234", "SUDO_GID": "61235"]

    @Test func existsOnlyForRootUnderSudo() {
        let user = SudoUser(environment: Self.environment, effectiveUser: 0)
        #expect(user?.uid == 61234 && user?.gid == 61235)
        #expect(SudoUser(environment: Self.environment, effectiveUser: 1000) == nil)
        for uid in [nil, "", "0", "-1", "ann"] {
            var environment = Self.environment
            environment["SUDO_UID"] = uid
            #expect(SudoUser(environment: environment, effectiveUser: 0) == nil, "\(uid ?? "unset")")
        }
    }

    @Test(.enabled(if: geteuid() == 0, "changing owners needs root")) func adoptsOnlyNewEntriesInTheUsersFolders() throws {
        let user = try #require(SudoUser(environment: Self.environment, effectiveUser: 0))
        let plain = FileSystem(sudoUser: nil)
        let files = FileSystem(sudoUser: user)
        let root = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-sudo-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: root) }
        try plain.createFolder("\(root)/home")
        try plain.setOwner("\(root)/home", user.uid, group: user.gid)

        try files.createFolder("\(root)/home/a/b")
        try files.replace("\(root)/home/a/b/file", [1])
        try plain.createFolder("\(root)/home/tree/inner")
        try plain.create("\(root)/home/tree/inner/file", [1])
        user.adoptTree("\(root)/home/tree")
        for path in ["a", "a/b", "a/b/file", "tree", "tree/inner", "tree/inner/file"] {
            let status = files.status("\(root)/home/\(path)")
            #expect(status?.owner == user.uid && status?.group == user.gid, "\(path)")
        }

        try plain.create("\(root)/home/machine-disk", [1])
        try files.create("\(root)/system", [1])
        try FileManager.default.createSymbolicLink(atPath: "\(root)/home/symbolic", withDestinationPath: "\(root)/system")
        user.adopt("\(root)/home/symbolic")
        #expect(try plain.link("\(root)/system", "\(root)/home/hard"))
        user.adopt("\(root)/home/hard")
        for path in ["home/machine-disk", "system"] { #expect(files.status("\(root)/\(path)")?.owner == 0, "\(path)") }
    }

    @Test(.enabled(if: geteuid() == 0, "changing owners needs root")) func adoptsFoldersThatThreadsCreateAtTheSameTime() throws {
        let user = try #require(SudoUser(environment: Self.environment, effectiveUser: 0))
        let files = FileSystem(syncsNewFolders: false, sudoUser: user)
        let root = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-sudo-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: root) }
        let home = "\(root)/home"
        try files.createFolder(home)
        try files.setOwner(home, user.uid, group: user.gid)

        let paths = (0..<200).map { "\(home)/\($0)/a/b/c/d" }
        let finished = DispatchGroup()
        for thread in 0..<4 {
            finished.enter()
            Thread.detachNewThread {
                for path in paths { try? thread.isMultiple(of: 2) ? Folders.create(path, for: user) : files.createFolder(path) }
                finished.leave()
            }
        }
        finished.wait()

        let created = try FileManager.default.subpathsOfDirectory(atPath: home)
        #expect(created.count == 1000)
        #expect(created.filter { files.status("\(home)/\($0)")?.owner != user.uid } == [])
    }
}
