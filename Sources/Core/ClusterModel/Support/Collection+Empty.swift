extension Collection {
    /// For fields that are left out of JSON when they have no elements.
    public var nilIfEmpty: Self? { isEmpty ? nil : self }
}
