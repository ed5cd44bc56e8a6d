public import ClusterModel
import Foundation

/// The add-ons for stored entries of `manifests`.
extension Addon {
    /// The annotation on objects that stay when they leave a stored entry, unless the user allows the loss of their data.
    public static let keepAnnotation = "slipway.dev/keep"

    /// Returns the digest for the add-on's record without loading its objects, or nil unless they are stored. It includes the API's
    /// address, which the objects may contain, and which changes when a deleted cluster is restored.
    public func storedDigest(_ input: AddonInput) -> String? {
        stored?.objectsID.map { id in input.apiHost.map { "\(id)@\($0)" } ?? id }
    }

    /// Returns the objects, for a caller that doesn't apply CRDs. Those of a stored entry lack their schemas, which take seconds to parse,
    /// and there are none unless they were loaded.
    public func outline(_ input: AddonInput) throws -> [JSONValue] {
        guard let stored else { return try objects(input) }
        return inApplyOrder(
            (stored.objects?.outline ?? []).map { object in
                Self.markingData(input.apiHost.map { ChartPlaceholders.resolving(object, apiHost: $0) } ?? object)
            })
    }

    /// Returns the complete objects of a stored entry.
    func objects(of stored: ManifestSpec, _ input: AddonInput) throws -> [JSONValue] {
        guard let objects = stored.objects else { throw stored.missingObjects }
        return try outline(input).map(objects.completing)
    }

    /// The mark is on the object itself, because the spec no longer has the entry when its objects are removed.
    private static func markingData(_ object: JSONValue) -> JSONValue {
        let isKept =
            AddonRecord.Reference(object).holdsData || object["metadata"]?["annotations"]?["helm.sh/resource-policy"] == "keep"
            || object["spec"]?["persistentVolumeClaimRetentionPolicy"]?["whenDeleted"] == "Delete"
        // A namespace always stays, because it may hold objects from anywhere.
        guard isKept, object["kind"] != "Namespace" else { return object }
        return object.merging(["metadata": ["annotations": [keepAnnotation: "true"]]])
    }
}

extension StoredObjects {
    /// Returns an object of the outline with its schemas, if it is a CRD.
    package func completing(_ object: JSONValue) throws -> JSONValue {
        guard object.isDefinition, let text = schemas[object["metadata"]?["name"]?.text ?? ""] else { return object }
        return object.setting("versions", of: "spec", to: try JSONDecoder().decode(JSONValue.self, from: Data(text.utf8)))
    }
}

extension ManifestSpec {
    /// The error for a stored entry whose objects aren't among the cluster's secrets.
    public var missingObjects: SlipwayError {
        SlipwayError(
            .invalidSpec, at: Address(.addon, name), doing: "reading its objects",
            cause: "the cluster's secrets have nothing with the entry's storedVersion",
            hint: "pass -f with the spec that has the entry's chart, files or content, and no storedVersion")
    }
}
