import Addons
import ClusterModel
import Foundation
import HostFiles

extension StoredObjects.Gaps {
    /// Searches a chart's files for what its templates ask of a cluster.
    init(inTemplatesOf files: [String: [UInt8]], renderedWith request: RenderRequest) {
        self.init()
        let texts = files.map { name, bytes in Data(name.hasSuffix(".tgz") ? Gzip.decompress(bytes) ?? [] : bytes) }
        usesLookup = texts.contains { $0.range(of: Data(#"lookup ""#.utf8)) != nil }
        var apis: Set<String> = []
        for text in texts {
            var rest = text[...]
            while let found = rest.range(of: Data(#"APIVersions.Has ""#.utf8)) {
                rest = rest[found.upperBound...]
                apis.insert(String(decoding: rest.prefix(300).prefix { $0 != UInt8(ascii: "\"") }, as: UTF8.self))
            }
        }
        // Helm knows the built-in groups.
        absentAPIs = apis.subtracting(request.apiVersions).sorted().filter { api in
            guard let match = api.wholeMatch(of: /([a-z0-9.-]+\/v[a-z0-9]+)(\/[A-Za-z0-9]+)?/) else { return false }
            return AddonRecord.Reference(["apiVersion": .string(String(match.1))]).isCustom
        }
    }
}
