import ClusterModel
import Foundation
import HostFiles

/// The sections of AWS' shared files, `~/.aws/config` and `~/.aws/credentials`.
struct SharedConfig: Sendable, Equatable {
    /// Settings by profile. The credentials file takes precedence.
    private(set) var profiles: [String: [String: String]] = [:]
    /// Settings by `sso-session`.
    private(set) var sessions: [String: [String: String]] = [:]
    /// Endpoint URLs by `services` section, then by service key such as `elastic_load_balancing_v2`.
    private(set) var endpoints: [String: [String: String]] = [:]
    /// The home folder, used to expand `~` and to locate caches.
    private(set) var home = ""

    /// Reads both files, treating a missing one as empty.
    /// - Throws: `.failed` if a file exists but can't be read.
    static func load(_ environment: [String: String]) throws -> SharedConfig {
        let home = environment["HOME"].flatMap { $0.isEmpty ? nil : $0 } ?? NSHomeDirectory()
        func path(_ variable: String, _ name: String) -> String {
            guard let named = environment[variable], !named.isEmpty else { return "\(home)/.aws/\(name)" }
            return named.hasPrefix("~/") ? home + named.dropFirst() : named
        }
        var shared = SharedConfig()
        shared.home = home
        shared.read(try text(path("AWS_CONFIG_FILE", "config")), isConfig: true)
        shared.read(try text(path("AWS_SHARED_CREDENTIALS_FILE", "credentials")), isConfig: false)
        return shared
    }

    private static func text(_ path: String) throws -> String {
        guard FileManager.default.fileExists(atPath: path) else { return "" }
        do {
            return try SmallFile.text(at: path)
        } catch  where !(error is SlipwayError) {
            throw SlipwayError(.failed, doing: "reading \(path)", cause: SystemErrorText.of(error))
        }
    }

    /// The kind and name of a section.
    private enum Section {
        case profile(String)
        case session(String)
        case services(String)
    }

    /// Parses one file. In the config file, profiles other than `default` are titled `profile NAME`, and NAME may be shell-quoted.
    mutating func read(_ text: String, isConfig: Bool) {
        var section: Section?
        // The service that the following indented lines belong to.
        var service: String?
        // The indentation of the section's last top-level setting.
        var level: Int?
        for line in text.split(whereSeparator: \.isNewline) {
            guard let first = line.first(where: { !$0.isWhitespace }), first != "#", first != ";" else { continue }
            if first == "[" {
                section = Self.section(line, isConfig: isConfig)
                service = nil
                level = nil
                continue
            }
            guard let section, let equals = line.firstIndex(of: "=") else { continue }
            let name = line[..<equals].trimmingCharacters(in: .whitespaces).lowercased()
            let value = Self.value(line[line.index(after: equals)...])
            // Lines that are indented further are nested settings. Only those in `services` sections are needed.
            let indentation = line.prefix(while: \.isWhitespace).count
            let isIndented = indentation > level ?? indentation
            if !isIndented { level = indentation }
            switch section {
            case .profile(let profile):
                if !isIndented { profiles[profile, default: [:]][name] = value }
            case .session(let session):
                if !isIndented { sessions[session, default: [:]][name] = value }
            case .services(let services):
                if !isIndented {
                    service = name
                } else if let service, name == "endpoint_url" {
                    endpoints[services, default: [:]][service] = value
                }
            }
        }
    }

    private static func section(_ line: Substring, isConfig: Bool) -> Section? {
        guard let start = line.firstIndex(of: "["), let end = line.firstIndex(of: "]") else { return nil }
        let title = line[line.index(after: start)..<end].trimmingCharacters(in: .whitespaces)
        // In the credentials file the whole title is the name, including spaces and quotes.
        guard isConfig else { return title.isEmpty ? nil : .profile(title) }
        if title == "default" { return .profile(title) }
        guard let words = CommandWords.words(title), words.count == 2 else { return nil }
        switch words[0] {
        case "profile": return .profile(words[1])
        case "sso-session": return .session(words[1])
        case "services": return .services(words[1])
        default: return nil
        }
    }

    /// Strips a trailing comment, which starts at a `#` or `;` that follows whitespace.
    private static func value(_ text: Substring) -> String {
        var value = text
        for mark in [" #", " ;", "\t#", "\t;"] {
            if let comment = value.range(of: mark) { value = value[..<comment.lowerBound] }
        }
        return value.trimmingCharacters(in: .whitespaces)
    }
}
