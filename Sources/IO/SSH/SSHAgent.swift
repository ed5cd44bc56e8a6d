internal import CLibSSH2

/// A connection to the user's SSH agent for one login. It must be closed before its session.
struct SSHAgent {
    struct Key {
        let blob: PublicKeyBlob
        /// The libssh2 entry, which is owned by the agent's handle.
        let entry: UnsafeMutablePointer<libssh2_agent_publickey>
    }

    let handle: OpaquePointer
    let keys: [Key]

    /// Returns nil if no agent responds on the socket.
    init?(at path: String, for session: SSHSession) {
        guard let handle = libssh2_agent_init(session.handle) else { return nil }
        libssh2_agent_set_identity_path(handle, path)
        guard libssh2_agent_connect(handle) == 0, libssh2_agent_list_identities(handle) == 0 else {
            libssh2_agent_free(handle)
            return nil
        }
        var keys: [Key] = []
        var next: UnsafeMutablePointer<libssh2_agent_publickey>?
        while libssh2_agent_get_identity(handle, &next, keys.last?.entry) == 0, let entry = next {
            let bytes = UnsafeBufferPointer<UInt8>(start: entry.pointee.blob, count: entry.pointee.blob_len)
            keys.append(Key(blob: PublicKeyBlob(bytes: Array(bytes)), entry: entry))
        }
        self.handle = handle
        self.keys = keys
    }

    func close() { libssh2_agent_free(handle) }
}
