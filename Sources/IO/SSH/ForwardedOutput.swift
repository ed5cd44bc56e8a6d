internal import ClusterModel
internal import Glibc

/// A script's output on its way to a local socket. Sending never blocks, because the peer may read only after its own data is taken.
struct ForwardedOutput {
    /// Longer than the line that ends a script's output.
    private static let tailLength = 128

    let socket: RelayedSocket
    private let endMarker: [UInt8]
    private var unsent: ArraySlice<UInt8> = []
    private var tail: [UInt8] = []

    init(to socket: RelayedSocket, _ markers: ScriptMarkers) {
        self.socket = socket
        endMarker = Array(markers.endPrefix.utf8)
    }

    /// The socket, if it has to take more before the script's next output is read.
    var fullSocket: Int32? { unsent.isEmpty ? nil : socket.descriptor }

    /// Whether all of the script's output is sent. The end marker is sent too, because bytes can't wait to be told apart from it.
    var isComplete: Bool { unsent.isEmpty && tail.contains(endMarker) }

    mutating func append(_ bytes: UnsafeRawBufferPointer) {
        tail = (tail + bytes.suffix(Self.tailLength)).suffix(Self.tailLength)
        let sent = unsent.isEmpty ? send(bytes) : 0
        unsent.append(contentsOf: UnsafeRawBufferPointer(rebasing: bytes[sent...]))
    }

    mutating func flush() {
        guard !unsent.isEmpty else { return }
        let sent = unsent.withUnsafeBytes(send)
        unsent = sent == unsent.count ? [] : unsent.dropFirst(sent)
    }

    /// Returns the number of bytes that are dealt with.
    private func send(_ bytes: UnsafeRawBufferPointer) -> Int {
        let count = Glibc.send(socket.descriptor, bytes.baseAddress, bytes.count, Int32(MSG_NOSIGNAL | MSG_DONTWAIT))
        if count >= 0 { return count }
        // If the peer is gone, the input ends too, and with it the script.
        return errno == EAGAIN || errno == EINTR ? 0 : bytes.count
    }
}
