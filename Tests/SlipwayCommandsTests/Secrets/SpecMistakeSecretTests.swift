import Foundation
import Testing

/// Ordinary mistakes around a secret must not print it.
@Suite struct SpecMistakeSecretTests {
    private static let marker = "PLANTED"

    private static let head = """
        apiVersion: slipway.dev/v1alpha1
        kind: Cluster
        metadata:
          name: demo
        spec:
          cloud: {provider: local}

        """

    /// Each has a secret in a place that accepts one, or where people first try to put one.
    private static let places = [
        "helmReleases:\n  - name: db\n    chart: db\n    values:\n      auth:\n        password: PLANTED",
        "helmReleases: [{name: db, chart: db, values: {password: PLANTED}}]",
        "helmReleases:\n  - name: db\n    chart: db\n    set:\n      - name: password\n        value: PLANTED",
        "helmReleases:\n  - name: db\n    chart: db\n    password: PLANTED",
        "registries:\n  - name: registry.example\n    username: me\n    password: PLANTED",
        "registries: [{name: registry.example, password: PLANTED}]",
        "nodeDefaults:\n  files:\n    - path: /etc/token\n      secret: true\n      content: |\n        token=PLANTED",
        "nodeDefaults:\n  files:\n    - {path: /etc/token, secret: true, content: 'token PLANTED'}",
        "manifests:\n  - name: db\n    content: |\n      kind: Secret\n      stringData:\n        password: PLANTED",
        "manifests:\n  - name: db\n    files: ['http://me:PLANTED@127.0.0.1:9/db.yaml']",
        "manifests:\n  - name: db\n    files:\n      - http://127.0.0.1:9/db.yaml?private_token=PLANTED",
        "deletionProtection: maybe # the password is PLANTED",
    ]

    /// Returns the text with each single mistake: a misspelled key, a missing colon or quote, or a line with another indentation.
    private static func mistakes(in text: String) -> [String] {
        var variants = [text]
        for key in text.matches(of: /\w+(?=:( |\n))/) {
            variants.append(text.replacingCharacters(in: key.range, with: key.output.0.dropLast()))
        }
        let lines = text.components(separatedBy: "\n")
        for (index, line) in lines.enumerated() {
            for changed in [" " + line, "  " + line, String(line.dropFirst(2)), "\t" + line, line + "\"", line.replacing("]", with: "")] {
                var edited = lines
                edited[index] = changed
                variants.append(edited.joined(separator: "\n"))
            }
        }
        return variants
    }

    private func expectNoMarker(_ shell: Shell, _ arguments: [String], _ comment: Comment) async {
        for format in [[], ["-o", "json"]] {
            let run = await shell.run(arguments + format)
            #expect(!(run.output + run.messages).contains(Self.marker), "\(comment)\n\(run.messages)")
        }
    }

    @Test(arguments: places) func mistakeInASpec(_ place: String) async throws {
        try await Shell.with { shell in
            let indented = "  " + place.replacing("\n", with: "\n  ")
            for variant in Self.mistakes(in: indented) {
                let file = try shell.write(Self.head + variant + "\n", to: "cluster.yaml")
                await expectNoMarker(shell, ["plan", "cluster", "-f", file], "\(variant)")
            }
        }
    }

    @Test(arguments: [
        "# A key\n# Back it up\nPLANTED\n", "token: PLANTED\n", "[default]\nkey = PLANTED\n", "{\"token\": \"PLANTED\"}", "- PLANTED",
    ])
    func anotherKindOfFile(_ text: String) async throws {
        try await Shell.with { shell in
            let spec = try shell.write(Self.head, to: "cluster.yaml")
            let file = try shell.write(text, to: "other")
            await expectNoMarker(shell, ["plan", "cluster", "-f", file], "alone")
            await expectNoMarker(shell, ["plan", "cluster", "-f", spec, "-f", file], "as a second file")
        }
    }

    @Test(arguments: ["http://me:PLANTED@127.0.0.1:9/db.yaml", "http://127.0.0.1:9/db.yaml?private_token=PLANTED"])
    func failedDownload(_ url: String) async throws {
        try await Shell.with { shell in
            let entry = "  manifests: [{name: db, files: ['\(url)#sha256=\(String(repeating: "a", count: 64))']}]\n"
            let arguments = ["plan", "cluster", "-f", try shell.write(Self.head + entry, to: "cluster.yaml")]
            await expectNoMarker(shell, arguments, "\(url)")
            #expect(await shell.run(arguments).messages.contains("127.0.0.1:9/db.yaml"))
        }
    }
}
