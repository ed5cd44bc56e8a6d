/// A container runtime besides runc. The user installs its programs.
public struct RuntimeSpec: Codable, Sendable, Hashable {
    /// The name of the runtime that every node has.
    public static let builtIn = "runc"
    /// containerd's shim for programs with runc's command line, such as crun and nvidia-container-runtime.
    public static let defaultType = "io.containerd.runc.v2"

    /// The name of the handler and of its RuntimeClass.
    public var name: String
    /// containerd's `runtime_type`, or nil for `defaultType`.
    public var type: String?
    /// The program that replaces runc. For any other type it is the shim, which containerd otherwise looks up by name.
    public var binary: String?
    /// The configuration file of a shim other than runc's.
    public var configPath: String?
    /// Whether pods without a RuntimeClass use it.
    public var `default`: Bool?

    public init(name: String, type: String? = nil, binary: String? = nil, configPath: String? = nil) {
        self.name = name
        self.type = type
        self.binary = binary
        self.configPath = configPath
    }

    public var resolvedType: String { type ?? Self.defaultType }
    public var replacesRunc: Bool { resolvedType == Self.defaultType }
    public var isGVisor: Bool { resolvedType == "io.containerd.runsc.v1" }

    /// The label of the nodes that have the runtime. Its value is `true`.
    public var label: String { "slipway.dev/runtime-\(name)" }

    /// The settings in one line, for plans.
    public var summary: String {
        [type, binary, configPath, self.default == true ? "default" : nil].compactMap(\.self).joined(separator: " ")
    }
}
