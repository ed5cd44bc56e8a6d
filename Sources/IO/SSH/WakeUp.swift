internal import CLibSSH2
internal import ClusterModel
internal import Glibc

/// Wakes a thread that waits in poll(2), from any other thread.
final class WakeUp: Sendable {
    /// An eventfd that is readable from `signal` until `clear`.
    let descriptor: Int32

    init() throws {
        descriptor = eventfd(0, Int32(EFD_CLOEXEC | EFD_NONBLOCK))
        guard descriptor >= 0 else {
            throw SlipwayError(.failed, doing: "preparing a connection", cause: SystemErrorText.text(errno: errno))
        }
    }

    deinit { Glibc.close(descriptor) }

    func signal() {
        var one: UInt64 = 1
        // Fails only when the counter is full, and then the reader is awake anyway.
        _ = write(descriptor, &one, MemoryLayout<UInt64>.size)
    }

    func clear() {
        var count: UInt64 = 0
        _ = read(descriptor, &count, MemoryLayout<UInt64>.size)
    }
}
