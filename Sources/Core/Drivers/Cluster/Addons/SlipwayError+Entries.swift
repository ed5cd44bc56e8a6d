import Addons
import ClusterModel

extension SlipwayError {
    /// Returns the error without the values of a stored entry. The API's refusals, events and the logs of pods can all quote them.
    /// - Parameter renderings: all stored renderings, because old pods still have the entry's earlier values.
    func hidingValues(of entry: ManifestSpec?, renderings: [StoredObjects], token: Secret?) -> SlipwayError {
        var values: Set<String> = entry?.objects?.hiddenTexts ?? []
        for earlier in renderings where earlier.inputs.name == entry?.name { values.formUnion(earlier.hiddenTexts) }
        if let token { values.formUnion(CloudTokenSecret.texts(of: token)) }
        var error = self
        (error.cause, error.events) = (cause.withoutValues(values), events.map { $0.withoutValues(values) })
        // An application may log any piece of a secret, in any form. The hint has the command that prints the log.
        error.log = entry == nil ? log.map { $0.withoutValues(values) } : []
        return error
    }

    /// Adds the way out for a rendered chart that Helm itself might install.
    func pointingToHelm(for entry: ManifestSpec?) -> SlipwayError {
        guard entry?.settings.chart != nil, code == .failed else { return self }
        var error = self
        let advice: Advice = "in helmReleases, Helm installs the chart its own way, and wait: false skips waiting for its pods"
        error.hint = [hint, advice].compactMap(\.self).joined(separator: "; ")
        return error
    }
}
