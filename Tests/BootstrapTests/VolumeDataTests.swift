import Bootstrap
import ClusterModel
import Foundation
import Testing

@Suite struct VolumeDataTests {
    @Test func onlyFilesCountAsData() async throws {
        let top = FileManager.default.temporaryDirectory.appending(path: "slipway-\(UUID().uuidString)").path()
        defer { try? FileManager.default.removeItem(atPath: top) }
        let names = ["missing", "empty", "mount point", "it's $(full)", "link", "file", "blank file", "old"]
        let setup = """
            set -e; mkdir \(top.shellQuoted); cd \(top.shellQuoted)
            mkdir -p empty/pgdata 'mount point/lost+found' \(names[3].shellQuoted)/deep
            touch 'mount point/lost+found/#12' \(names[3].shellQuoted)/deep/.hidden 'blank file'
            ln -s \(names[3].shellQuoted) link; echo data >file
            mkdir old; touch old/data; ln -s owner old/.slipway-outdated

            """
        let script = setup + VolumeData.checkScript(names.map { "\(top)/\($0)" }).text
        let found = VolumeData.Findings(try await Shell.run(script).output)
        #expect(found.withData == [3, 4, 5] && found.outdated == [7])
    }
}
