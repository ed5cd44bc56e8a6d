import Addons
import ClusterModel
import Foundation
import HostFiles

/// Follows a kustomization's references without running kustomize. Kustomize keeps each file within the folder of the kustomization that
/// names it, so only other folders and URLs can lead out of the repository.
struct KustomizationReferences {
    static let fileNames = ["kustomization.yaml", "kustomization.yml", "Kustomization"]

    /// The fields whose entries may be folders or Git repositories.
    private static let baseFields: Set<String> = ["resources", "bases", "components"]
    /// The fields whose entries configure a built-in plugin, which loads files of its own.
    private static let pluginFields: Set<String> = ["generators", "transformers", "validators"]
    /// The fields, at any depth, whose entries are files or URLs.
    private static let fileFields: Set<String> = [
        "configurations", "crds", "env", "envs", "files", "patches", "patchesstrategicmerge", "path", "paths", "targetfilepath",
    ]

    /// The kustomization's path in the spec.
    private let name: String
    private let boundary: SpecBoundary
    private var visited: Set<String> = []
    /// Whether kustomize may have to download something.
    private(set) var needsNetwork = false

    /// Reports each reference that leaves the repository to the boundary. Blocks.
    init(in folder: String, name: String, boundary: SpecBoundary) throws {
        self.name = name
        self.boundary = boundary
        try visit(folder)
    }

    private mutating func visit(_ folder: String) throws {
        guard let folder = try? SourceFiles.resolved(folder), visited.insert(folder).inserted else { return }
        for file in Self.fileNames.map({ "\(folder)/\($0)" }) where FileManager.default.fileExists(atPath: file) {
            try scan(file: file, in: folder)
        }
    }

    private mutating func scan(file: String, in folder: String) throws {
        // Kustomize refuses a file that is outside the folder.
        guard SourceFiles(folder: folder).contains(file) else { return }
        let bytes = try SourceFiles.bytes(at: try SourceFiles.resolved(file), named: name, limit: .spec)
        try scan(text: String(decoding: TextFile.body(bytes), as: UTF8.self), of: (file as NSString).lastPathComponent, in: folder)
    }

    private mutating func scan(text: String, of file: String, in folder: String) throws {
        guard let documents = try? JSONValue.documents(yaml: text) else { return try reportUnchecked(file, "correct its YAML") }
        for document in documents { try scan(document, in: folder, isTopLevel: true) }
    }

    private mutating func scan(_ value: JSONValue, in folder: String, isTopLevel: Bool) throws {
        for element in value.elements { try scan(element, in: folder, isTopLevel: false) }
        for (key, member) in value.members.sorted(by: { $0.key < $1.key }) {
            // Go matches the names of fields whatever their case.
            let field = key.folding(options: .caseInsensitive, locale: nil)
            for entry in ([member] + member.elements).compactMap(\.text) {
                if isTopLevel, Self.baseFields.contains(field) {
                    try follow(base: entry, in: folder)
                } else if isTopLevel, Self.pluginFields.contains(field) {
                    try follow(plugin: entry, in: folder)
                } else if Self.fileFields.contains(field), entry.firstMatch(of: /^([^=\s]+=)?(?i:https?):/) != nil {
                    try reportRemote(entry)
                }
            }
            try scan(member, in: folder, isTopLevel: false)
        }
    }

    private mutating func follow(base entry: String, in folder: String) throws {
        guard !Self.isRemote(entry) else { return try reportRemote(entry) }
        let path = Self.path(of: entry, in: folder)
        guard Self.isFolder(path) else { return }
        if boundary.sources.contains(folder), !boundary.sources.contains(path) {
            let cause = "its base \(TerminalText.quoted(entry)) is outside the spec's repository"
            try boundary.cross(at: name, cause, hint: "copy it into the repository")
        }
        try visit(path)
    }

    private mutating func follow(plugin entry: String, in folder: String) throws {
        let path = Self.path(of: entry, in: folder)
        if entry.contains("kind"), entry.contains(":"), (try? JSONValue.documents(yaml: entry))?.first?["kind"] != nil {
            try scan(text: entry, of: "an inline plugin", in: folder)
        } else if Self.isRemote(entry) {
            try reportRemote(entry)
        } else if Self.isFolder(path) {
            // Its patches could put together any URL.
            try reportUnchecked(entry, "list the files of its transformers or generators instead of their folder")
        } else if visited.insert(path).inserted {
            try scan(file: path, in: folder)
        }
    }

    private mutating func reportRemote(_ entry: String) throws {
        // Kustomize passes the revision to Git as an argument.
        guard (entry.removingPercentEncoding ?? entry).firstMatch(of: /[?&](ref|version)=-/) == nil else {
            throw SlipwayError(.usage, doing: "reading \(name)", cause: "a base's revision can't begin with '-'", hint: "name a commit")
        }
        needsNetwork = true
        let isPinned = entry.firstMatch(of: /[?&](ref|version)=[0-9a-f]{40}(&|$)/) != nil
        try boundary.cross(
            at: name, "it downloads \(TerminalText.quoted(entry))" + (isPinned ? "" : " without a digest"),
            hint: "copy it into the repository, or list it in files as URL#sha256=DIGEST")
    }

    private mutating func reportUnchecked(_ file: String, _ hint: Advice) throws {
        needsNetwork = true
        try boundary.cross(at: name, "the references in \(TerminalText.quoted(file)) can't be checked", hint: hint)
    }

    /// Kustomize tries each entry as a URL before it tries it as a path.
    private static func isRemote(_ entry: String) -> Bool {
        entry.contains("://") || entry.firstMatch(of: /^(?i:git::|gh:|https?:|github\.com[\/:]|[a-z][a-z0-9\-]*@)/) != nil
    }

    /// Kustomize removes each `..` with the name before it, and only then follows links.
    private static func path(of entry: String, in folder: String) -> String {
        var parts: [Substring] = []
        for part in (entry.hasPrefix("/") ? entry : "\(folder)/\(entry)").split(separator: "/") where part != "." {
            if part == ".." { _ = parts.popLast() } else { parts.append(part) }
        }
        return "/" + parts.joined(separator: "/")
    }

    private static func isFolder(_ path: String) -> Bool { FileSystem().status(path, followsLinks: true)?.isFolder == true }
}
