import Foundation

/// Readable descriptions of system errors. Foundation's own descriptions only give a domain and a number.
public enum SystemErrorText {
    /// Returns the C library's message for an `errno` value.
    public static func text(errno number: Int32) -> String {
        var buffer = [CChar](repeating: 0, count: 256)
        // Unlike `strerror`, the XSI variant that Swift sees is thread-safe.
        guard strerror_r(number, &buffer, buffer.count) == 0 else { return "error \(number)" }
        return String(decoding: buffer.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
    }

    /// Describes a system error, or returns nil for any other error.
    public static func text(_ error: any Error) -> String? {
        switch error {
        case let error as POSIXError: SystemErrorText.text(errno: error.code.rawValue)
        case let error as CocoaError:
            [error.filePath ?? error.url?.path, error.underlying.flatMap(text) ?? words(error.code)].compactMap { $0 }.joined(
                separator: ": ")
        default: nil
        }
    }

    /// Describes any error.
    public static func of(_ error: any Error) -> String { text(error) ?? "\(error)" }

    private static func words(_ code: CocoaError.Code) -> String {
        switch code {
        case .fileNoSuchFile, .fileReadNoSuchFile: "there is no such file or folder"
        case .fileReadNoPermission, .fileWriteNoPermission: "permission denied"
        case .fileWriteFileExists: "the file or folder already exists"
        case .fileWriteOutOfSpace: "the disk is full"
        case .fileWriteVolumeReadOnly: "the file system is mounted read-only"
        case .fileReadInapplicableStringEncoding, .fileReadCorruptFile: "the file is not text"
        default: "the file cannot be read or written"
        }
    }
}
