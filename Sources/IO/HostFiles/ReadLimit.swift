import Glibc

/// The most that is read into memory from one file. A limit keeps a wrong path, such as a disk image or a device, from filling the memory.
public enum ReadLimit: Int, Sendable, CaseIterable {
    /// Keys, passwords, tokens and settings.
    case small = 1
    /// Specs and manifests.
    case spec = 16
    /// Other files that the user names, such as kubeconfigs and plans.
    case document = 64
    /// Files that Slipway or the kernel wrote, such as a state or a run's log.
    case stored = 1024

    public var bytes: Int { rawValue << 20 }

    /// The reason for refusing a larger file.
    public var excess: String { "the file has more than \(rawValue) MiB" }
}

extension Descriptor {
    /// Returns the rest of the file. Every file that is read as a whole passes through here.
    /// - Throws: `EFBIG` if it is larger than the limit.
    public func readAll(limit: ReadLimit) throws(SystemError) -> [UInt8] {
        let status = try status()
        // A pipe or a device has no size, and shows its excess only when it is read.
        if status.kind != .file || status.size <= limit.bytes {
            let bytes = try read(upTo: limit.bytes + 1)
            if bytes.count <= limit.bytes { return bytes }
        }
        throw SystemError(path, exceeding: limit)
    }
}
