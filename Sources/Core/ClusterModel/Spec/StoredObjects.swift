/// The objects of a stored entry of `manifests`, as the cluster's secrets keep them.
public struct StoredObjects: Codable, Sendable, Equatable {
    public static let currentFormatVersion = 1

    /// The inputs that produced the objects.
    public struct Inputs: Codable, Sendable, Equatable {
        public var name: String
        public var settings: ManifestSpec.Settings
        /// The SHA-256 of `ManifestInput.source`.
        public var source: String
        public var request: RenderRequest

        public init(name: String, settings: ManifestSpec.Settings, source: String, request: RenderRequest) {
            self.name = name
            self.settings = settings
            self.source = source
            self.request = request
        }
    }

    public var formatVersion = StoredObjects.currentFormatVersion
    public var inputs: Inputs
    /// The objects, with CRDs reduced to the names of their versions.
    public var outline: [JSONValue]
    /// The JSON of each CRD's `spec.versions`, by its name. These are nearly all of a large chart, and are parsed only to apply them.
    public var schemas: [String: String]
    /// The hooks that never run, such as tests.
    public var ignoredHooks: [String]
    /// The passwords, keys and certificates that the chart generated, by field.
    public var generated: [String: [String]] = [:]

    public init(_ rendered: RenderedObjects, from inputs: Inputs) {
        self.inputs = inputs
        outline = rendered.outline
        schemas = rendered.schemas
        ignoredHooks = rendered.ignoredHooks
    }
}
