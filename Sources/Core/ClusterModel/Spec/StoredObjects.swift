public import Foundation

/// The objects of a stored entry, as the cluster's secrets keep them.
public struct StoredObjects: Codable, Sendable, Equatable {
    /// The format of a Helm release, whose outline can't be applied. Other entries are still version 1.
    public static let currentFormatVersion = 2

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

    /// A chart that Helm installs. Its `outline` only names the objects that it has without a cluster, apart from CRDs.
    public struct Chart: Codable, Sendable, Equatable {
        /// Text is kept apart, because its Base64 would compress to three times the size.
        private var texts: [String: String] = [:]
        private var binaries: [String: Data] = [:]
        /// The objects of its `crds` folder. Their schemas are in `schemas`.
        public var definitions: [JSONValue] = []
        /// Why it can't be rendered without a cluster, or nil if it can.
        public var renderingProblem: String?

        public init(files: [String: Data]) {
            for (path, bytes) in files {
                // A decoder may drop a byte order mark.
                let text = bytes.first == 0xEF ? nil : String(validating: bytes, as: UTF8.self)
                if let text { texts[path] = text } else { binaries[path] = bytes }
            }
        }

        /// The archive, or the files of a folder, by path.
        public var files: [String: Data] { binaries.merging(texts.mapValues { Data($0.utf8) }) { $1 } }
    }

    /// What a rendered chart would get from Helm, and doesn't get from Slipway.
    public struct Gaps: Codable, Sendable, Equatable {
        public var differsInUpgrades = false
        public var usesLookup = false
        /// The APIs that its templates test for, and that the rendering lacked.
        public var absentAPIs: [String] = []
        public var uninstallHooks: [String] = []

        public init() {}
    }

    public var formatVersion: Int
    public var inputs: Inputs
    /// The objects, with CRDs reduced to the names of their versions.
    public var outline: [JSONValue]
    /// The JSON of each CRD's `spec.versions`, by its name. These are nearly all of a large chart, and are parsed only to apply them.
    public var schemas: [String: String]
    /// The hooks that never run, such as tests.
    public var ignoredHooks: [String]
    /// The passwords, keys and certificates that the chart generated, by field.
    public var generated: [String: [String]] = [:]
    /// Nil unless the entry is a Helm release.
    public var chart: Chart?
    /// Nil unless the entry is a rendered chart.
    public var gaps: Gaps?

    public init(_ rendered: RenderedObjects, from inputs: Inputs) {
        formatVersion = rendered.chart == nil ? 1 : Self.currentFormatVersion
        self.inputs = inputs
        chart = rendered.chart
        gaps = rendered.gaps
        outline = rendered.outline
        schemas = rendered.schemas
        ignoredHooks = rendered.ignoredHooks
    }
}
