import ClusterModel

/// Checks the fields that say where a chart comes from.
enum ChartReference {
    static func problem(_ settings: ManifestSpec.Settings) -> (field: String, problem: SpecTextProblem)? {
        guard let chart = settings.chart else { return nil }
        for (field, text) in [("chart", chart), ("repository", settings.repository ?? "")] where hasLogin(text) {
            return (field, SpecTextProblem("a login in the URL would be stored unencrypted", "fetch the archive, and name that in chart"))
        }
        if let repository = settings.repository {
            guard isWebAddress(repository) else {
                return (
                    "repository", SpecTextProblem("a repository is an http or https URL", "for a registry, write chart: oci://HOST/PATH")
                )
            }
            guard chart.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._-]*/) != nil else {
                return ("chart", SpecTextProblem("with a repository, this is only the chart's name", "for example, chart: traefik"))
            }
        } else if settings.isPulled {
            guard chart.wholeMatch(of: /oci:\/\/[^\/\s]+(\/[a-z0-9._-]+)+/) != nil else {
                return ("chart", SpecTextProblem("this is not a chart in a registry", "write oci://HOST/PATH, and put its tag in version"))
            }
        } else if chart.contains("://"), !isWebAddress(chart) || chart.firstMatch(of: /#sha256=[0-9a-fA-F]{64}$/) == nil {
            let suggestion: Advice = "write https://HOST/PATH#sha256=DIGEST, with the digest from: curl -fsSL URL | sha256sum"
            return ("chart", SpecTextProblem("the URL needs a digest, because the file behind it could change", suggestion))
        }
        guard settings.isPulled else {
            guard settings.version != nil || settings.sha256 != nil else { return nil }
            if settings.version != nil, !chart.hasSuffix(".tgz"), let match = chart.wholeMatch(of: /[A-Za-z0-9_-]+\/([A-Za-z0-9._-]+)/) {
                let suggestion: Advice = "write chart: \(match.1), and put the URL in repository; for a folder, leave out version"
                return ("chart", SpecTextProblem("the names from 'helm repo add' aren't known here", suggestion))
            }
            let field = settings.version == nil ? "sha256" : "version"
            return (
                field, SpecTextProblem("'\(field)' is only for a chart from a repository or registry", "add repository, or leave it out")
            )
        }
        guard settings.version?.wholeMatch(of: /v?[0-9]+\.[0-9]+\.[0-9]+([-+][0-9A-Za-z.+-]+)?/) == nil else { return nil }
        return ("version", SpecTextProblem("the chart needs an exact version", "for example, version: 1.2.3"))
    }

    private static func isWebAddress(_ text: String) -> Bool { text.hasPrefix("https://") || text.hasPrefix("http://") }
    private static func hasLogin(_ text: String) -> Bool { text.firstMatch(of: /:\/\/[^\/]*@/) != nil }
}
