import Foundation

/// Builds pod images on this host, which has neither a registry nor an image builder.
enum PodImage {
    private static let scripts = Manual.root.appendingPathComponent("scripts/prepare").path

    /// - Parameters:
    ///   - root: The folder with the image's files.
    ///   - options: Options for `scripts/prepare/make-image`.
    static func pack(
        _ root: String, as names: String..., entry: String = "null", options: [String] = [], into archive: String, _ harness: Harness
    ) async throws {
        try await harness.run("\(scripts)/make-image", options + [root, archive, entry] + names).expect(0)
    }

    /// Builds an image with one program in /bin, and optionally a page to serve.
    static func make(
        _ name: String, of program: String, page: String? = nil, entry: String = "null", into archive: String, _ harness: Harness
    ) async throws {
        let (files, root) = (FileManager.default, "\(archive).files")
        let copy = "\(root)/bin/\(URL(filePath: program).lastPathComponent)"
        for folder in ["bin", "www"] { try files.createDirectory(atPath: "\(root)/\(folder)", withIntermediateDirectories: true) }
        try Data(contentsOf: URL(filePath: program)).write(to: URL(filePath: copy))
        try files.setAttributes([.posixPermissions: 0o755], ofItemAtPath: copy)
        if let page { try Data("\(page)\n".utf8).write(to: URL(filePath: "\(root)/www/index.html")) }
        try await pack(root, as: name, entry: entry, into: archive, harness)
        try files.removeItem(atPath: root)
    }

    /// Returns a mirror with the images of the add-ons `dns` and `storage`: real ones if `base` has them, and stand-ins otherwise.
    static func mirrorWithAddons(_ harness: Harness, base: String = Setup.mirror) async throws -> String {
        let folder = "\(harness.folder)/mirror-with-addons"
        if !FileManager.default.fileExists(atPath: folder) {
            let path = "\(URL(filePath: harness.binary).deletingLastPathComponent().path):\(Setup.environment["PATH"] ?? "")"
            let made = try await harness.run("\(Manual.root.path)/Tests/Mocks/stand-ins/make", [base, folder], environment: ["PATH": path])
                .expect(0)
            for line in made.output.split(separator: "\n") { harness.say(String(line)) }
        }
        return folder
    }

    /// Returns Traefik, or a stand-in if there is no package for it.
    static func ingressController(_ harness: Harness) async throws -> (archive: String, manifest: String) {
        let folder = "\(harness.folder)/ingress"
        harness.say(try await harness.run("\(scripts)/ingress", [folder]).expect(0).output.trimmingCharacters(in: .newlines))
        let manifest = URL(filePath: "\(folder)/ingress.yaml")
        try Data(try String(contentsOf: manifest, encoding: .utf8).replacing("policy/v1\n", with: "\(Setup.budgetVersion)\n").utf8)
            .write(to: manifest)
        return ("\(folder)/ingress.tar", manifest.path)
    }
}
