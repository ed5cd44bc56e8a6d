import ClusterModel
public import Foundation

/// The settings that AWS's own tools read from the environment and the shared files: profile, region, endpoints and retries.
public struct AWSSettings: Sendable {
    let environment: [String: String]
    /// The profile's name, or `default` if none is selected.
    let profileName: String
    /// True if the profile was selected explicitly.
    let isProfileNamed: Bool
    let profile: [String: String]
    let shared: SharedConfig
    private var chosenRegion: String?

    /// Reads `environment` and the shared files that it points to.
    /// - Throws: `.usage` if the selected profile is in neither file.
    public init(_ environment: [String: String] = ProcessInfo.processInfo.environment) throws {
        let variable = ["AWS_PROFILE", "AWS_DEFAULT_PROFILE"].first { environment[$0]?.isEmpty == false }
        let named = variable.flatMap { environment[$0] }
        let shared = try SharedConfig.load(environment)
        self.environment = environment
        self.shared = shared
        profileName = named ?? "default"
        isProfileNamed = named != nil
        if let variable, let named, shared.profiles[named] == nil {
            let known = shared.profiles.keys.sorted().joined(separator: ", ")
            throw SlipwayError(
                .usage, doing: "reading AWS' settings", cause: "$\(variable) names '\(named)', which is in neither shared file",
                hint: known.isEmpty ? "there are no profiles at all" : "there are: \(known)")
        }
        profile = shared.profiles[profileName] ?? [:]
    }

    /// Returns an environment variable's value, or nil if it is unset or empty.
    func variable(_ name: String) -> String? { environment[name].flatMap { $0.isEmpty ? nil : $0 } }

    /// Expands a leading `~/` to the home folder.
    func expanded(_ path: String) -> String { path.hasPrefix("~/") ? shared.home + path.dropFirst() : path }

    /// The explicitly chosen region, or else the environment's, or else the profile's.
    public var region: String? {
        if let chosenRegion { return chosenRegion }
        return variable("AWS_REGION") ?? variable("AWS_DEFAULT_REGION") ?? profile["region"].flatMap { $0.isEmpty ? nil : $0 }
    }

    /// Returns a copy that uses `region`, overriding the environment and the profile.
    func choosing(region: String) -> AWSSettings {
        var settings = self
        settings.chosenRegion = region
        return settings
    }

    /// Returns the custom endpoint configured for a service such as `s3`, if any.
    /// - Throws: `.usage` if the value is not a valid URL.
    public func endpoint(of service: String) throws -> URL? {
        if ["true", "1"].contains(variable("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS")?.lowercased()) { return nil }
        let name = "AWS_ENDPOINT_URL_" + service.uppercased().replacing(" ", with: "_")
        let key = service.lowercased().replacing(" ", with: "_")
        let section = profile["services"] ?? ""
        for (source, text) in [
            ("$\(name)", variable(name)), ("endpoint_url of \(service) in services \(section)", shared.endpoints[section]?[key]),
            ("$AWS_ENDPOINT_URL", variable("AWS_ENDPOINT_URL")),
            ("endpoint_url of profile \(profileName)", profile["endpoint_url"]),
        ] {
            guard let text, !text.isEmpty else { continue }
            guard let url = URL(string: text), ["http", "https"].contains(url.scheme), url.host?.isEmpty == false else {
                throw SlipwayError(
                    .usage, doing: "reading AWS' settings", cause: "\(source) is '\(text)'",
                    hint: "give an address as https://HOST:PORT")
            }
            return url
        }
        return nil
    }

    /// Returns a setting from the environment or else the profile, with a description of its source.
    private func setting(_ variable: String, _ name: String) -> (value: String, place: String)? {
        if let value = self.variable(variable) { return (value, "$\(variable)") }
        guard let value = profile[name], !value.isEmpty else { return nil }
        return (value, "\(name) of profile \(profileName)")
    }

    private static func wrong(_ setting: (value: String, place: String), hint: Advice) -> SlipwayError {
        SlipwayError(.usage, doing: "reading AWS' settings", cause: "\(setting.place) is '\(setting.value)'", hint: hint)
    }

    /// - Throws: `.usage` unless the value is true or false, so that a typo can't silently turn off FIPS.
    private func isOn(_ variable: String, _ name: String) throws -> Bool {
        guard let setting = setting(variable, name) else { return false }
        guard let isOn = Bool(setting.value.lowercased()) else { throw Self.wrong(setting, hint: "the value can be true or false") }
        return isOn
    }

    func usesFIPS() throws -> Bool { try isOn("AWS_USE_FIPS_ENDPOINT", "use_fips_endpoint") }

    func usesDualStack() throws -> Bool { try isOn("AWS_USE_DUALSTACK_ENDPOINT", "use_dualstack_endpoint") }

    /// Returns the maximum number of attempts per request.
    /// - Throws: `.usage` if the value is not a positive integer.
    func attempts() throws -> Int {
        guard let setting = setting("AWS_MAX_ATTEMPTS", "max_attempts") else { return StandardRetry.attempts }
        guard let number = Int(setting.value), number > 0 else { throw Self.wrong(setting, hint: "give a number from 1") }
        return number
    }

    /// - Throws: `.usage` for an unknown mode.
    func retryMode() throws -> RetryMode {
        guard let setting = setting("AWS_RETRY_MODE", "retry_mode") else { return .standard }
        switch setting.value.lowercased() {
        case "standard", "legacy": return .standard
        case "adaptive": return .adaptive
        default: throw Self.wrong(setting, hint: "the value can be standard or adaptive; legacy is taken as standard")
        }
    }

    /// Returns a network transport that uses the environment's proxies.
    /// - Throws: `.usage` if a proxy setting is invalid.
    func transport() throws -> HTTPTransport { HTTPTransport(authorities: authorities, proxies: try ProxySettings(environment)) }

    /// Path of a CA bundle to trust instead of the system's.
    private var authorities: String? { variable("AWS_CA_BUNDLE") ?? profile["ca_bundle"].flatMap { $0.isEmpty ? nil : $0 } }
}
