internal import ClusterModel
internal import Glibc

/// The source of a command's standard input.
enum CommandInput: Sendable {
    case bytes([UInt8])
    /// A local file.
    case file(path: String)
    /// A local stream socket, which also receives the command's standard output.
    case socket(RelayedSocket)
}

/// A local file is unreadable or doesn't have the expected content.
struct LocalFileFailure: Error {
    let path: String
    let reason: String
}

/// Supplies a command's standard input in chunks. The buffer's address is stable, because libssh2 needs the same pointer when it retries a
/// send. Use it on a single thread.
final class InputReader {
    /// The size of four maximum libssh2 packets. It stays in the CPU cache between reading and encrypting, and leaves no partial packet.
    private static let chunk = 4 * 32_700

    private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: InputReader.chunk, alignment: 16)
    private var filled = 0
    private var sent = 0

    /// The prologue, followed by any in-memory input.
    private var memory: [ArraySlice<UInt8>]
    private var file: (descriptor: Int32, path: String)?
    private(set) var prologueLeft: Int
    /// The socket that supplies the input, until its peer closes it.
    private(set) var socket: Int32?

    /// - Throws: `LocalFileFailure`
    init(prologue: [UInt8], input: CommandInput) throws {
        prologueLeft = prologue.count
        memory = [prologue[...]]
        switch input {
        case .bytes(let bytes):
            memory.append(bytes[...])
        case .file(let path):
            let descriptor = open(path, O_RDONLY | O_CLOEXEC)
            // All properties are initialized, so `deinit` runs if this throws.
            guard descriptor >= 0 else { throw LocalFileFailure(path: path, reason: SystemErrorText.text(errno: errno)) }
            file = (descriptor, path)
        case .socket(let relayed):
            socket = relayed.descriptor
        }
    }

    deinit {
        if let file { Glibc.close(file.descriptor) }
        buffer.deallocate()
    }

    /// The socket, if everything that it has supplied is sent.
    var idleSocket: Int32? { sent == filled && memory.isEmpty ? socket : nil }

    /// Returns the next bytes to send, or nil at the end and while the socket is idle. Returns the same memory until `advance`.
    /// - Throws: `LocalFileFailure`
    func pending() throws -> UnsafeRawBufferPointer? {
        if sent == filled {
            filled = try refill()
            sent = 0
        }
        return sent < filled ? UnsafeRawBufferPointer(rebasing: buffer[sent..<filled]) : nil
    }

    func advance(by count: Int) {
        sent += count
        prologueLeft = max(0, prologueLeft - count)
    }

    private func refill() throws -> Int {
        while let next = memory.first {
            guard !next.isEmpty else {
                memory.removeFirst()
                continue
            }
            let piece = next.prefix(buffer.count)
            piece.withUnsafeBytes { buffer.copyMemory(from: $0) }
            memory[0] = next.dropFirst(piece.count)
            return piece.count
        }
        if let descriptor = socket {
            let count = recv(descriptor, buffer.baseAddress, buffer.count, Int32(MSG_DONTWAIT))
            if count == 0 || count < 0 && errno != EAGAIN && errno != EINTR { socket = nil }
            return max(count, 0)
        }
        guard let open = file else { return 0 }
        let count = read(open.descriptor, buffer.baseAddress, buffer.count)
        if count > 0 { return count }
        let reason = SystemErrorText.text(errno: errno)
        file = nil
        Glibc.close(open.descriptor)
        guard count == 0 else { throw LocalFileFailure(path: open.path, reason: reason) }
        return 0
    }
}
