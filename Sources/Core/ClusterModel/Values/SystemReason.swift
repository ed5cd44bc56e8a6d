import Foundation

/// Why the system did not do something, in words for people: Foundation's errors describe themselves by domains and numbers.
public enum SystemReason {
    /// Nil for an error that is not the system's.
    public static func text(_ error: any Error) -> String? {
        switch error {
        case let error as POSIXError: String(cString: strerror(error.code.rawValue))
        case let error as CocoaError:
            [error.filePath ?? error.url?.path, error.underlying.flatMap(text) ?? words(error.code)].compactMap { $0 }.joined(
                separator: ": ")
        default: nil
        }
    }

    /// The same for any error.
    public static func of(_ error: any Error) -> String { text(error) ?? "\(error)" }

    private static func words(_ code: CocoaError.Code) -> String {
        switch code {
        case .fileNoSuchFile, .fileReadNoSuchFile: "there is no such file or folder"
        case .fileReadNoPermission, .fileWriteNoPermission: "you have no right to do that"
        case .fileWriteFileExists: "something else is there already"
        case .fileWriteOutOfSpace: "the disk is full"
        case .fileWriteVolumeReadOnly: "the file system is mounted read-only"
        case .fileReadInapplicableStringEncoding, .fileReadCorruptFile: "the file is not text"
        default: "the file cannot be read or written"
        }
    }
}
