extension String {
    /// The text without the logins and queries of its URLs, which may be passwords and tokens.
    public var withoutURLSecrets: String {
        guard utf8.contains(where: { $0 == UInt8(ascii: "@") || $0 == UInt8(ascii: "?") }), contains("://") else { return self }
        // A URL ends where a word, a quotation, a JSON string or a color ends.
        return replacing(/:\/\/([^\s"'\\\u{1B}]+)/) { "://" + $0.1.withoutLogin.withoutQuery }
    }
}

extension Substring {
    /// The part of a URL after its scheme, without its login.
    fileprivate var withoutLogin: String {
        guard let end = lastIndex(of: "@") else { return String(self) }
        // An @ after a valid host is a part of the path, as before an image's digest. A password may have an unescaped / or ?.
        let startsWithHost = prefixMatch(of: /[^:@\/?]*(:\d+)?[\/?]/) != nil
        return startsWithHost ? String(self) : SecretFilter.marker + self[end...]
    }
}

extension String {
    fileprivate var withoutQuery: String {
        guard let start = firstIndex(of: "?"), index(after: start) < endIndex else { return self }
        let punctuation = reversed().prefix { ",;:.)".contains($0) }.reversed()
        return self[...start] + SecretFilter.marker + String(punctuation)
    }
}
