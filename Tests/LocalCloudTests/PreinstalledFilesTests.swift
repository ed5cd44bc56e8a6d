import ClusterModel
import Foundation
import HostFiles
import TestSupport
import Testing

@testable import LocalCloud

@Suite struct PreinstalledFilesTests {
    private let path = "/opt/slipway/bin/kubelet"
    /// The SHA-256 of "binary".
    private let digest = "9a3a45d01531a20e89ac6ae10b0b0beb0492acd7216a368aa062d1a5fecaf9cd"

    private func source(_ folder: String, _ text: String = "binary") throws -> AssetFile {
        let path = "\(folder)/source"
        try disk.create(path, Array(text.utf8))
        return AssetFile(path: path, sha256: digest, size: text.utf8.count)
    }

    @Test(.enabled(if: geteuid() == 0, "changing owners needs root")) func machinesShareOneCachedCopy() async throws {
        try await withFolder { folder in
            let wanted = try await PreinstalledFiles([path: try source(folder)], cacheRoot: "\(folder)/cache")
            for machine in ["a", "b"] { try await wanted.lay(at: "\(folder)/\(machine)") }
            let copies = ["cache/files/\(digest)", "a\(path)", "b\(path)"].map { "\(folder)/\($0)" }
            let found = try copies.map { try #require(disk.status($0)) }
            #expect(Set(found.map(\.inode)).count == 1)
            #expect(found[0].inode != disk.status("\(folder)/source")?.inode, "writing to the source would change the machines")
            #expect(found[0].mode == 0o755 && found[0].owner == 0)
            for parent in ["", "/opt", "/opt/slipway", "/opt/slipway/bin"] { #expect(disk.status("\(folder)/a\(parent)")?.mode == 0o755) }
            #expect(try disk.list("\(folder)/cache/files") == [digest])
        }
    }

    @Test(.enabled(if: geteuid() == 0, "changing owners needs root")) func cachedCopyOutlivesSource() async throws {
        try await withFolder { folder in
            let file = try source(folder)
            let wanted = try await PreinstalledFiles([path: file], notes: ["\(path).note": "whole"], cacheRoot: "\(folder)/cache")
            try FileManager.default.removeItem(atPath: file.path)
            try await wanted.lay(at: "\(folder)/a")
            #expect(try disk.text("\(folder)/a\(path)") == "binary")
            #expect(try disk.text("\(folder)/a\(path).note") == "whole")
        }
    }

    @Test(.enabled(if: geteuid() == 0, "changing owners needs root")) func changedSourceDoesNotReplaceCachedCopy() async throws {
        try await withFolder { folder in
            _ = try await PreinstalledFiles([path: source(folder)], cacheRoot: "\(folder)/cache")
            let cut = try source(folder, "bin")
            await #expect(throws: SlipwayError.self) { _ = try await PreinstalledFiles([path: cut], cacheRoot: "\(folder)/cache") }
            #expect(try disk.text("\(folder)/cache/files/\(digest)") == "binary")
        }
    }

    @Test(.enabled(if: geteuid() == 0, "changing owners needs root"), arguments: ["bin", "BINARY"]) func damagedCopyIsRecreated(
        _ damaged: String
    ) async throws {
        try await withFolder { folder in
            let file = try source(folder)
            _ = try await PreinstalledFiles([path: file], cacheRoot: "\(folder)/cache")
            try disk.create("\(folder)/cache/files/\(digest)", Array(damaged.utf8), mode: 0o755)
            try await PreinstalledFiles([path: file], cacheRoot: "\(folder)/cache").lay(at: "\(folder)/a")
            #expect(try disk.text("\(folder)/a\(path)") == "binary")
        }
    }

    @Test(arguments: ["source", "copy"]) func rememberedComparisonEndsWhenAFileChanges(_ changed: String) async throws {
        try await withFolder { folder in
            let (source, copy) = ("\(folder)/source", "\(folder)/copy")
            for path in [source, copy] {
                try disk.create(path, Array("binary".utf8))
                try FileManager.default.setAttributes([.modificationDate: Date(timeIntervalSince1970: 1000)], ofItemAtPath: path)
            }
            let comparisons = FileComparisons(settlingSeconds: 0)
            #expect(try await comparisons.matches(copy, source))
            try disk.create("\(folder)/\(changed)", Array("BINARY".utf8))
            #expect(try await !comparisons.matches(copy, source))
        }
    }

    @Test func emptyFileListCreatesNoLayer() async throws {
        try await withFolder { folder in
            try await PreinstalledFiles([:], cacheRoot: "\(folder)/cache").lay(at: "\(folder)/a")
            #expect(!disk.exists("\(folder)/a") && !disk.exists("\(folder)/cache"))
        }
    }
}
