import ClusterModel
import Foundation
import Glibc
import HostFiles
import Synchronization

/// Stores a simulator's state in one file that successive or concurrent processes share. The file is replaced atomically, so it survives a
/// kill. It isn't synced, because power failures aren't simulated.
public final class SimulatorFile: Sendable {
    public let path: String
    /// The file's status at the last read or write, used to detect changes by other processes.
    private let known = Mutex<FileStatus?>(nil)

    /// The file's first line, with everything but the machines. Each machine has its own line.
    private struct Document: Codable {
        var formatVersion = SimulatorFile.formatVersion
        var contents: Simulator.Contents
    }

    private static let formatVersion = 2
    private static let newline = UInt8(ascii: "\n")

    /// Each machine's last written line. It is cached because a change affects only one or two machines, and each has dozens of files.
    private let written = Mutex<[String: (machine: Simulator.Machine, line: Data)]>([:])
    /// The last written first line, which most changes to a machine leave as it is.
    private let firstLine = Mutex<(contents: Simulator.Contents, line: Data)?>(nil)

    private let isShared: Bool

    /// - Parameter isShared: false to read the file once and write it only at the end, which a cluster of many machines needs.
    public init(path: String, isShared: Bool = true) {
        self.path = path
        self.isShared = isShared
    }

    func close(with contents: Simulator.Contents) throws { if !isShared { try save(contents) } }

    /// Refreshes `contents` from the file, runs `act` and saves any changes. Other processes block meanwhile, but only briefly.
    func transaction<Result>(
        _ contents: inout Simulator.Contents, _ act: (inout Simulator.Contents) throws -> Result
    ) throws -> Result {
        if !isShared, known.withLock({ $0 != nil }) { return try act(&contents) }
        if stamp() == nil { try createFolder() }
        let lock: Descriptor
        do throws(SystemError) {
            lock = try Descriptor(path + ".lock", O_RDWR | O_CREAT)
            try lock.lock()
        } catch {
            throw failure("locking it", error.reason)
        }
        defer { lock.unlock() }
        try known.withLock { known in
            let stamp = stamp()
            if stamp != known || stamp == nil { contents = try load(stamp) }
            known = stamp
        }
        let before = contents
        do {
            let result = try act(&contents)
            if contents != before { try save(contents) }
            return result
        } catch {
            contents = before
            throw error
        }
    }

    private func stamp() -> FileStatus? { FileSystem().status(path, followsLinks: true) }

    private func load(_ stamp: FileStatus?) throws -> Simulator.Contents {
        guard stamp != nil else { return Simulator.Contents() }
        do {
            let lines = try Data(Descriptor(reading: path).readAll(limit: .stored)).split(separator: Self.newline)
            let document = try JSONDecoder().decode(Document.self, from: lines.first ?? Data())
            guard document.formatVersion == Self.formatVersion else {
                throw failure("reading it", "its format is \(document.formatVersion), not \(Self.formatVersion)")
            }
            var contents = document.contents
            for line in lines.dropFirst() {
                contents.machines.merge(try JSONDecoder().decode([String: Simulator.Machine].self, from: line)) { $1 }
            }
            return contents
        } catch let error as SlipwayError {
            throw error
        } catch {
            throw failure("reading it", "\(error)")
        }
    }

    private func save(_ contents: Simulator.Contents) throws {
        let temporary = path + ".new"
        do {
            let bytes = [UInt8](try encode(contents))
            // FileManager would write another temporary file and sync it.
            try Descriptor(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW).write(bytes)
        } catch let error as SystemError {
            throw failure("writing it", error.reason)
        } catch {
            throw failure("writing it", "\(error)")
        }
        guard rename(temporary, path) == 0 else { throw failure("writing it", SystemErrorText.text(errno: errno)) }
        known.withLock { $0 = stamp() }
    }

    private func encode(_ contents: Simulator.Contents) throws -> Data {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys]
        var rest = contents
        rest.machines = [:]
        let lines = try written.withLock { written in
            written = try contents.machines.reduce(into: [:]) { now, entry in
                let (name, machine) = entry
                let known = written[name].flatMap { $0.machine == machine ? $0.line : nil }
                now[name] = (machine, try known ?? encoder.encode([name: machine]))
            }
            return written.sorted { $0.key < $1.key }.map(\.value.line)
        }
        let last = firstLine.withLock { $0 }
        let first = try last.flatMap { $0.contents == rest ? $0.line : nil } ?? encoder.encode(Document(contents: rest))
        firstLine.withLock { [rest] in $0 = (contents: rest, line: first) }
        return lines.reduce(into: first) { all, line in
            all.append(Self.newline)
            all.append(line)
        }
    }

    private func createFolder() throws {
        let folder = URL(fileURLWithPath: path).deletingLastPathComponent().path
        do {
            try FileManager.default.createDirectory(
                atPath: folder, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        } catch {
            throw failure("creating its folder", error.localizedDescription)
        }
    }

    private func failure(_ doing: String, _ cause: String) -> SlipwayError {
        SlipwayError(.failed, doing: "keeping the simulated world in \(path): \(doing)", cause: cause)
    }
}
