/// A part of a spec as it is written: the YAML and the comparison of two specs are both made of it.
indirect enum SpecValue {
    /// A text that YAML may need in quotes.
    case text(String)
    /// A number, a range and the like, which never needs any.
    case plain(String)
    case list([String])
    /// Keys of the user's own.
    case map([String: String])
    case fields([Entry])
    /// Mappings of a list that are told apart by their names. The words say one whole.
    case named([(name: String, words: String, fields: [Entry])])
    /// Mappings of a list without names. The words say one whole.
    case items([(words: String, fields: [Entry])])
    /// Hosts, which are told apart by their addresses and whose order counts. One with no other field is written as its address.
    case hosts([(address: String, fields: [Entry])])
    /// Jump hosts: written as hosts are, and compared as a whole. The words say one whole.
    case route([(words: String, fields: [Entry])])

    /// A field of a mapping.
    struct Entry {
        var key: String
        /// Nil where its user left it to Slipway.
        var value: SpecValue?
        /// What there is instead of a value.
        var remark = ""
        /// Whether what was chosen for it stays when a later spec leaves it open.
        var isKept = false
        /// Whether it follows from other fields: it is compared, but gets no line, which would have to be changed with them.
        var isImplied = false
    }
}
