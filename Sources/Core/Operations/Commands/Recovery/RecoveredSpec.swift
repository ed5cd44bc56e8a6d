import ClusterModel
import SpecFormat

/// Describes a spec from a recovery bundle, so that the operator can review it before it is applied.
enum RecoveredSpec {
    /// Returns the differences from the stored spec, or else from the given one. Without either, returns the scripts and files.
    static func review(_ recovered: Cluster, stored: Cluster?, given: Cluster?) -> [String] {
        // Recovery doesn't use the given spec, so a conflict is only one more difference to show.
        guard let known = stored ?? (try? given?.merged(with: recovered)) ?? given else {
            return lines("the recovered spec has scripts or files:", from: withoutScripts(recovered), to: recovered)
        }
        return lines("the recovered spec differs from the \(stored == nil ? "given" : "stored") one:", from: known, to: recovered)
    }

    /// Scripts and files come first, because they take effect as root.
    private static func lines(_ heading: String, from old: Cluster, to new: Cluster) -> [String] {
        func isScriptOrFile(_ reason: Reason) -> Bool { reason.field.hasSuffix(".setupScript") || reason.field.contains(".files[") }
        // The diff shows a new pool as one line, without its scripts and files.
        var withPools = old
        withPools.spec.pools += withoutScripts(new).spec.pools.filter { old.spec.group($0.name) == nil }
        let first = SpecDiff.differences(old: withPools, new: new).filter(isScriptOrFile)
        let all = first + SpecDiff.differences(old: old, new: new).filter { !isScriptOrFile($0) }
        return all.isEmpty ? [] : [heading] + all.map { "  \(TerminalText.clean($0.description))" }
    }

    private static func withoutScripts(_ cluster: Cluster) -> Cluster {
        var bare = cluster
        bare.spec.nodeDefaults?.setupScript = nil
        bare.spec.nodeDefaults?.files = nil
        bare.spec.controlPlane.setupScript = nil
        bare.spec.controlPlane.files = nil
        for index in bare.spec.pools.indices {
            bare.spec.pools[index].setupScript = nil
            bare.spec.pools[index].files = nil
        }
        return bare
    }
}

extension OperationContext {
    /// Prints the review of a spec that has just been recovered and stored. The lines stay out of the run log, because scripts and files
    /// may hold credentials.
    func showDifferences(of recovered: Cluster, stored: Cluster?, given: Cluster?) async {
        var comparable = given
        if let given, stored == nil {
            // A file has the content of secret files and charts where a stored spec has versions, so they would always differ.
            comparable = (try? await versioningSecretFiles(in: given.merged(with: recovered))) ?? given
        }
        for line in RecoveredSpec.review(recovered, stored: stored, given: comparable) {
            say("\(line)")
        }
    }
}
