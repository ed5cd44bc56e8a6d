import ClusterModel

extension ProxySpec {
    static let fields: [SpecField<ProxySpec>] = [
        SpecField("http", \.http, .text, "The proxy through which machines reach http:// URLs, as http://HOST:PORT."),
        SpecField("https", \.https, .text, "The proxy through which machines reach https:// URLs, as http://HOST:PORT. Default: http."),
        SpecField("noProxy", \.noProxy, .lines, "A name, domain, address or range that machines reach directly."),
    ]
}

extension FieldPath {
    static let proxy = spec.field("proxy")
}
