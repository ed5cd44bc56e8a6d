import ClusterModel
import CoreFoundation
import Foundation
import HostFiles

/// The destination of a report: a new file that only its owner can read.
struct ReportFile {
    let path: String

    /// Fails early if the file can't be created, because collecting a report may take minutes.
    func checkAvailable() throws {
        do { _ = try OutputPath(path, followsLink: false) } catch let error as SystemError { throw failure(error.number) }
        var status = stat()
        guard lstat(path, &status) != 0 else { throw failure(EEXIST) }
        guard errno == ENOENT else { throw failure(errno) }
        let folder = (UserFile.absolute(path) as NSString).deletingLastPathComponent
        guard access(folder, W_OK | X_OK) == 0 else { throw failure(errno) }
    }

    func write(_ bytes: [UInt8]) throws {
        do {
            let target = try OutputPath(path, followsLink: false)
            // O_EXCL also refuses a symbolic link, and a file that appeared after the check.
            let file = try target.open(O_WRONLY | O_CREAT | O_EXCL)
            do {
                try file.write(bytes)
                try SystemError.check(path) { fsync(file.number) }
            } catch {
                target.remove()
                throw error
            }
        } catch let error as SystemError {
            throw failure(error.number)
        }
    }

    private func failure(_ number: Int32) -> SlipwayError {
        SlipwayError(
            number == EEXIST ? .exists : .failed, doing: "writing the report to \(path)",
            cause: number == EEXIST ? "it already exists" : UserFile.Problem(number: number).writeMessage,
            hint: "choose another file with --out")
    }
}
