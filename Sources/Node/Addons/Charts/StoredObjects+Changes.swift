public import ClusterModel

extension StoredObjects {
    private static let shownFields = 5

    /// The objects that aren't hooks, by identity.
    package var lastingObjects: [AddonRecord.Reference: JSONValue] {
        Dictionary(outline.filter { ChartHook($0) == nil }.map { (AddonRecord.Reference($0).identity, $0) }, uniquingKeysWith: { $1 })
    }

    /// Returns what applying the objects does, without the ones that stay the same.
    /// - Parameters:
    ///   - installed: The objects that were applied last, or nil if they are unknown.
    ///   - isNew: Whether none of the entry has been applied yet.
    ///   - isUpgrade: Nil after an interrupted run, which may have been the first.
    public func changes(since installed: StoredObjects?, isNew: Bool, isUpgrade: Bool?) -> [ObjectChange] {
        let old = installed?.lastingObjects ?? [:]
        var changes: [ObjectChange] = []
        for object in outline where ChartHook(object) == nil {
            let reference = AddonRecord.Reference(object)
            guard let before = old[reference.identity] else {
                changes.append(ObjectChange(reference.title, isNew || installed != nil ? .create : .apply))
                continue
            }
            let hasNewSchema = object.isDefinition && schemas[reference.name] != installed?.schemas[reference.name]
            guard before != object || hasNewSchema else { continue }
            // A chart's new version changes the labels of every object, which would crowd out the other fields.
            let sorted = object.changedPaths(since: before).sorted()
            let paths = sorted.filter { !$0.contains(".metadata.labels.") } + sorted.filter { $0.contains(".metadata.labels.") }
            let fields = (hasNewSchema ? [".spec.versions"] : []) + paths
            let rest = fields.count > Self.shownFields ? " and \(fields.count - Self.shownFields) more" : ""
            let detail = TerminalText.clean(fields.prefix(Self.shownFields).joined(separator: ", ") + rest)
            changes.append(ObjectChange(reference.title, .change, detail: detail.isEmpty ? nil : detail))
        }
        for moment in [ChartHook.Moment.before, .after] {
            for upgrade in isUpgrade.map({ [$0] }) ?? [false, true] {
                let event = "\(isUpgrade == nil ? "an" : "the") \(upgrade ? "upgrade" : "installation")"
                for hook in ChartHook.all(in: outline, moment, upgrade: upgrade) {
                    changes.append(
                        ObjectChange(hook.object.objectTitle, .hook, detail: "\(moment == .before ? "before" : "after") \(event)"))
                }
            }
        }
        return changes
    }
}
