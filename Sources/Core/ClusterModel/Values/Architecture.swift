/// The processor architectures that all upstream projects build for.
public enum Architecture: String, Codable, Sendable, CaseIterable {
    case amd64, arm64

    /// The architecture of this host.
    #if arch(arm64)
        public static let host = Architecture.arm64
    #else
        public static let host = Architecture.amd64
    #endif
}
