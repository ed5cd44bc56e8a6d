import ClusterModel
import Glibc

/// The name of a directory entry as raw bytes, which may not be valid UTF-8.
public struct EntryName: Sendable, Equatable {
    let bytes: [UInt8]

    /// The name as a string, or nil if it isn't valid UTF-8. No string path can refer to such a file.
    public var text: String? { String(validating: bytes, as: UTF8.self) }

    /// The name for display, with replacement characters for invalid UTF-8.
    public var readable: String { String(decoding: bytes, as: UTF8.self) }

    /// Returns the entry's path as a C string.
    func path(in folder: String) -> [CChar] { (Array("\(folder)/".utf8) + bytes + [0]).map { CChar(bitPattern: $0) } }
}

extension FileSystem {
    /// Returns the names of a folder's entries, or an empty array if the folder doesn't exist.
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

    /// Moves a file or folder to another folder, keeping its name.
    public func move(_ name: EntryName, from folder: String, to other: String) throws {
        try before(.rename, "\(other)/\(name.readable)")
        guard Glibc.rename(name.path(in: folder), name.path(in: other)) == 0 else {
            throw failure("moving \(folder)/\(name.readable) to", SystemError(other))
        }
    }
}
