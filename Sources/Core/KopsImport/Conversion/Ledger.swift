/// What became of a field.
struct Verdict {
    let outcome: ImportReport.Outcome
    let note: String

    static func ignored(_ note: String) -> Verdict { Verdict(outcome: .ignored, note: note) }
    static func carried(_ note: String) -> Verdict { Verdict(outcome: .carried, note: note) }
    static func changed(_ note: String) -> Verdict { Verdict(outcome: .changed, note: note) }
    static func lost(_ note: String) -> Verdict { Verdict(outcome: .lost, note: note) }
}

/// Keeps one verdict for each field. Of several the gravest counts, so a field that one pool cannot use is not called carried.
struct Ledger {
    private var verdicts: [KopsField.ID: Verdict] = [:]

    /// For the field at this very place. What is below it is not known for that.
    mutating func record(_ value: KopsValue, _ verdict: Verdict) {
        if let field = value.field { record(field.id, verdict) }
    }

    /// For all fields at a place and below it.
    mutating func lose(all value: KopsValue, _ note: String) {
        for field in value.fields { record(field.id, .lost(note)) }
    }

    private mutating func record(_ id: KopsField.ID, _ verdict: Verdict) {
        if let known = verdicts[id], known.outcome >= verdict.outcome { return }
        verdicts[id] = verdict
    }

    /// Walks the input, not the verdicts: no field can be missed or listed twice. The table has those that no conversion took.
    func entries(of objects: [KopsObject]) -> [ImportReport.Outcome: [ImportReport.Entry]] {
        var lists: [ImportReport.Outcome: [ImportReport.Entry]] = [:]
        for object in objects {
            for field in object.root.fields {
                let verdict = verdicts[field.id] ?? FieldTable.verdict(on: field, of: object.kind)
                lists[verdict.outcome, default: []].append(
                    ImportReport.Entry(object: object.title, field: field.written, note: verdict.note))
            }
        }
        return lists
    }
}
