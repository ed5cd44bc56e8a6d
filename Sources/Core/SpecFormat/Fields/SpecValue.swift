import ClusterModel

/// The output form of a part of a spec. Both the YAML and the diff of two specs are built from it.
indirect enum SpecValue {
    /// A string that may need quotes in YAML.
    case text(String)
    /// A value that never needs quotes, such as a number or a range.
    case plain(String)
    case list([String])
    /// A mapping with user-defined keys.
    case map([String: String])
    case fields([Entry])
    /// A list of mappings that are identified by name, each with a short summary.
    case named([(name: String, summary: String, fields: [Entry])])
    /// A list of mappings without names, each with a short summary.
    case items([(summary: String, fields: [Entry])])
    /// An ordered list of hosts, identified by address. A host without other fields is written as just its address.
    case hosts([(address: String, fields: [Entry])])
    /// A list of jump hosts, each with a summary. They are written like hosts, but compared as a whole.
    case route([(summary: String, fields: [Entry])])

    /// A field of a mapping.
    struct Entry {
        var key: String
        /// The value, or nil if the user left it to Slipway.
        var value: SpecValue?
        /// The comment to write in place of a missing value.
        var placeholderComment = ""
        /// Whether the resolved value is kept when a later spec omits the field.
        var isKept = false
        /// Whether the value follows from other fields. It is compared but not written, so that users don't have to keep it in sync.
        var isImplied = false
        /// The member that `key` and `value` are the YAML source of, if any. Writers of other languages use it instead.
        var member: (key: String, value: JSONValue)?
    }
}
