/// The import outcome of a field, with an explanation.
struct Verdict {
    let outcome: ImportReport.Outcome
    let note: String

    static func ignored(_ note: String) -> Verdict { Verdict(outcome: .ignored, note: note) }
    static func carried(_ note: String) -> Verdict { Verdict(outcome: .carried, note: note) }
    static func changed(_ note: String) -> Verdict { Verdict(outcome: .changed, note: note) }
    static func lost(_ note: String) -> Verdict { Verdict(outcome: .lost, note: note) }
}

/// Keeps one verdict per field. The most severe one wins, so a field that one pool can't use isn't reported as carried.
struct Ledger {
    private var verdicts: [KopsField.ID: Verdict] = [:]
    /// Verdicts on paths that hold no single value in the input, by the object's title.
    private var additions: [String: [(written: String, verdict: Verdict)]] = [:]

    /// Records a verdict for the field at exactly this path. Nested fields aren't affected.
    mutating func record(_ value: KopsValue, _ verdict: Verdict) {
        if let field = value.field { record(field.id, verdict) }
    }

    /// Records a verdict for all fields at and below a path.
    mutating func record(all value: KopsValue, _ verdict: Verdict) {
        for field in value.fields { record(field.id, verdict) }
    }

    /// Marks all fields at and below a path as lost.
    mutating func lose(all value: KopsValue, _ note: String) { record(all: value, .lost(note)) }

    /// Lists a path under a verdict, even if it is absent or only has nested fields.
    mutating func list(_ value: KopsValue, of object: KopsObject, _ verdict: Verdict) {
        guard value.field == nil else { return record(value, verdict) }
        let written = object.written(value.path)
        guard additions[object.title]?.contains(where: { $0.written == written }) != true else { return }
        additions[object.title, default: []].append((written, verdict))
    }

    /// Lists a value that the import chose, under the kops field that would have set it.
    /// - Parameter choice: What the spec has, for example `pools[].count is 2`.
    mutating func choose(_ choice: String, for value: KopsValue, of object: KopsObject) {
        if value.field != nil, !value.isBlank {
            record(value, .lost("the value cannot be used, so \(choice)"))
        } else {
            list(value, of: object, .changed("the files do not say, so \(choice)"))
        }
    }

    func hasVerdict(on value: KopsValue) -> Bool { value.fields.contains { verdicts[$0.id] != nil } }

    private mutating func record(_ id: KopsField.ID, _ verdict: Verdict) {
        if let known = verdicts[id], known.outcome >= verdict.outcome { return }
        verdicts[id] = verdict
    }

    /// Returns the report's entries. Iterates over the input, so that no field is missed or listed twice. Fields without a recorded verdict
    /// get one from `FieldTable`.
    func entries(of objects: [KopsObject], isOnHetzner: Bool) -> [ImportReport.Outcome: [ImportReport.Entry]] {
        var lists: [ImportReport.Outcome: [ImportReport.Entry]] = [:]
        for object in objects {
            for field in object.root.fields {
                let verdict = verdicts[field.id] ?? FieldTable.verdict(on: field, of: object.kind, isOnHetzner: isOnHetzner)
                lists[verdict.outcome, default: []].append(
                    ImportReport.Entry(object: object.title, field: field.written, note: verdict.note))
            }
            for (written, verdict) in additions[object.title] ?? [] {
                lists[verdict.outcome, default: []].append(ImportReport.Entry(object: object.title, field: written, note: verdict.note))
            }
        }
        return lists
    }
}
