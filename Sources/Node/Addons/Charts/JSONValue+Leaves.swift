package import ClusterModel
import Foundation

extension JSONValue {
    /// Returns the value with each scalar replaced.
    /// - Parameter change: Gets the scalar and its path, such as `.webhooks[validate].clientConfig.caBundle`. Items are identified by name
    ///   where they have one, so that a path stays valid when other items are added.
    func mappingLeaves(at path: String = "", _ change: (String, JSONValue) throws -> JSONValue) rethrows -> JSONValue {
        switch self {
        case .object(let members):
            var changed = members
            for (key, value) in members { changed[key] = try value.mappingLeaves(at: "\(path).\(key)", change) }
            return .object(changed)
        case .array(let elements):
            let names = elements.compactMap { $0["name"]?.text }
            let labels = Set(names).count == elements.count ? names : elements.indices.map { String($0) }
            return .array(try zip(labels, elements).map { try $1.mappingLeaves(at: "\(path)[\($0)]", change) })
        default: return try change(path, self)
        }
    }

    /// The scalars, by the paths of `mappingLeaves`.
    package var leaves: [String: JSONValue] {
        var found: [String: JSONValue] = [:]
        _ = mappingLeaves { path, leaf in
            found[path] = leaf
            return leaf
        }
        return found
    }

    /// The value as it reads back from JSON, which stores 1.0 as 1.
    var withWholeNumbers: JSONValue {
        mappingLeaves { _, leaf in
            if case .double(let number) = leaf, let whole = Int(exactly: number) { .int(whole) } else { leaf }
        }
    }

    /// Returns the object with one member of its member `parent` replaced or removed.
    func setting(_ key: String, of parent: String, to value: JSONValue?) -> JSONValue {
        var outer = members
        var inner = self[parent]?.members ?? [:]
        inner[key] = value
        outer[parent] = .object(inner)
        return .object(outer)
    }

    package var objectTitle: String { AddonRecord.Reference(self).title }
    package var isDefinition: Bool { self["kind"] == "CustomResourceDefinition" }

    /// Returns whether the field at a path of this object holds Base64.
    func isBase64(at path: String) -> Bool { self["kind"] == "Secret" && path.hasPrefix(".data.") || path.hasSuffix(".caBundle") }
}

extension String {
    var base64Encoded: String { Data(utf8).base64EncodedString() }

    /// Nil unless this is the Base64 of a text.
    var base64Decoded: String? { Data(base64Encoded: self).flatMap { String(validating: $0, as: UTF8.self) } }
}
