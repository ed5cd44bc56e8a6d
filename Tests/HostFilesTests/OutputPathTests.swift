import ClusterModel
import Foundation
import Testing

@testable import HostFiles

@Suite(.enabled(if: geteuid() == 0, "changing owners needs root")) struct OutputPathTests {
    private static let stranger: uid_t = 61234
    private let files = FileSystem(syncsNewFolders: false, sudoUser: nil)

    private func withFolder(mode: UInt16, _ body: (String) throws -> Void) throws {
        let root = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-output-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: root) }
        try files.createFolder(root)
        try files.setMode(root, mode)
        try body(root)
    }

    private func giveAway(_ paths: String...) throws {
        for path in paths { try files.setOwner(path, Self.stranger, group: Self.stranger) }
    }

    private func expectRefusal(sourceLocation: SourceLocation = #_sourceLocation, _ body: () throws -> Void) {
        let error = #expect(throws: SlipwayError.self, sourceLocation: sourceLocation) { try body() }
        #expect(error?.code == .refused, sourceLocation: sourceLocation)
    }

    @Test func entriesThatAppearAfterTheCheckAreRefused() throws {
        try withFolder(mode: 0o1777) { root in
            let outputs = try ["file", "link", "pipe"].map { try OutputPath("\(root)/\($0)") }
            try files.create("\(root)/file", [])
            try #require(symlink("target", "\(root)/link") == 0 && mkfifo("\(root)/pipe", 0o666) == 0)
            try giveAway("\(root)/file", "\(root)/link", "\(root)/pipe")
            for output in outputs { expectRefusal { _ = try output.open(O_WRONLY | O_CREAT) } }
            #expect(!files.exists("\(root)/target"))
        }
    }

    @Test func folderThatIsSwappedAfterTheCheckStillGetsTheFile() throws {
        try withFolder(mode: 0o777) { root in
            let output = try OutputPath("\(root)/folder/file", creatingFolders: 0o700)
            try files.createFolder("\(root)/elsewhere")
            try files.rename("\(root)/folder", "\(root)/moved")
            try #require(symlink("elsewhere", "\(root)/folder") == 0)
            _ = try output.appending(".new").open(O_WRONLY | O_CREAT)
            try output.appending(".new").rename(to: output)
            #expect(try files.list("\(root)/moved") == ["file"] && files.list("\(root)/elsewhere") == [])
        }
    }

    @Test func ownLinkDoesNotVouchForItsTarget() throws {
        try withFolder(mode: 0o1777) { root in
            try files.create("\(root)/theirs", [])
            try giveAway("\(root)/theirs")
            try #require(symlink("theirs", "\(root)/mine") == 0)
            expectRefusal { try OutputPath.check("\(root)/mine") }
        }
    }

    @Test(arguments: [UInt16(0o755), 0o775]) func anotherUsersFolderTakesNewFilesButNoLinks(parentMode: UInt16) throws {
        try withFolder(mode: parentMode) { root in
            let home = "\(root)/home"
            try files.createFolder(home)
            try files.create("\(home)/file", [])
            try #require(symlink("../target", "\(home)/link") == 0)
            try giveAway(home, "\(home)/file", "\(home)/link")
            _ = try OutputPath("\(home)/new").open(O_WRONLY | O_CREAT)
            expectRefusal { try OutputPath.check("\(home)/link") }
            // Root may write a user's file in that user's home, but not in a folder that the user could have put in its way.
            #expect(((try? OutputPath("\(home)/file").open(O_WRONLY)) != nil) == (parentMode == 0o755))
        }
    }

    @Test(arguments: [UInt16(0o775), 0o777]) func workspaceOfAnotherUserIsWritable(mode: UInt16) throws {
        try withFolder(mode: 0o755) { root in
            let workspace = "\(root)/workspace"
            try files.createFolder("\(workspace)/state")
            try files.create("\(workspace)/state/lock", [])
            try files.create("\(workspace)/third", [])
            try files.setMode(workspace, mode)
            try giveAway(workspace, "\(workspace)/state", "\(workspace)/state/lock")
            try files.setOwner("\(workspace)/third", Self.stranger + 1, group: Self.stranger)
            _ = try OutputPath("\(workspace)/state/lock").open(O_WRONLY)
            expectRefusal { try OutputPath.check("\(workspace)/third") }
        }
    }

    @Test func pathsLeadWhereTheKernelWouldGo() throws {
        try withFolder(mode: 0o700) { root in
            try files.createFolder("\(root)/a/b")
            try #require(symlink("a/b", "\(root)/link") == 0)
            _ = try OutputPath("/proc/self/root\(root)//link/./../file").open(O_WRONLY | O_CREAT)
            #expect(files.exists("\(root)/a/file"))
            for path in ["", "\(root)/missing/", "\(root)/a/file/below"] { #expect(throws: SystemError.self) { try OutputPath(path) } }

            let pipe = Pipe()
            try OutputPath("/proc/\(getpid())/fd/\(pipe.fileHandleForWriting.fileDescriptor)").open(O_WRONLY).write([7])
            #expect(try pipe.fileHandleForReading.read(upToCount: 1) == Data([7]))
        }
    }
}
