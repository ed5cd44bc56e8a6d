import ClusterModel
import Glibc

/// The name of a file in its folder, as the file system has it: bytes, which need not be UTF-8.
public struct EntryName: Sendable, Equatable {
    let bytes: [UInt8]

    /// Nil for a name that is no UTF-8: no path made of text leads to its file.
    public var text: String? { String(validating: bytes, as: UTF8.self) }

    /// For people: with a sign in the place of what is no UTF-8.
    public var readable: String { String(decoding: bytes, as: UTF8.self) }

    /// The path of the file in its folder, as system calls take it.
    func path(in folder: String) -> [CChar] { (Array("\(folder)/".utf8) + bytes + [0]).map { CChar(bitPattern: $0) } }
}

extension FileSystem {
    /// Names of what is in a folder. None when there is no such folder.
    public func entries(_ folder: String) throws -> [EntryName] {
        guard let stream = opendir(folder) else {
            let error = SystemError(folder)
            if error.isMissing { return [] }
            throw failure("listing", error)
        }
        defer { closedir(stream) }
        var names: [EntryName] = []
        while let entry = readdir(stream) {
            let name = withUnsafePointer(to: &entry.pointee.d_name) { pointer in
                pointer.withMemoryRebound(to: CChar.self, capacity: MemoryLayout.size(ofValue: entry.pointee.d_name)) {
                    EntryName(bytes: UnsafeBufferPointer(start: $0, count: strlen($0)).map { UInt8(bitPattern: $0) })
                }
            }
            if ![".", ".."].contains(name.text) { names.append(name) }
        }
        return names
    }

    /// Moves a file or folder to another folder, under its own name.
    public func move(_ name: EntryName, from folder: String, to other: String) throws {
        try before(.rename, "\(other)/\(name.readable)")
        guard Glibc.rename(name.path(in: folder), name.path(in: other)) == 0 else {
            throw failure("moving \(folder)/\(name.readable) to", SystemError(other))
        }
    }
}
