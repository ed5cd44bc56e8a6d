import Addons
import ClusterModel

extension SlipwayError {
    /// Returns the error without the values of a stored entry. The API's refusals, events and the logs of pods can all quote them.
    func hidingValues(of entry: ManifestSpec?, token: Secret? = nil) -> SlipwayError {
        var values: Set<String> = entry?.objects?.hiddenTexts ?? []
        if let token { values.formUnion(CloudTokenSecret.texts(of: token)) }
        var error = self
        (error.cause, error.events) = (cause.withoutValues(values), events.map { $0.withoutValues(values) })
        // A program may log any piece of a value, in any form. The hint has the command that prints the log.
        error.log = entry?.isStored == true ? [] : log.map { $0.withoutValues(values) }
        return error
    }
}
