import ClusterModel
import SpecFormat
import Testing

/// Compares the diagnostics or the resulting spec of each input in `Golden/spec` with its golden file.
@Suite struct SpecGoldenTests {
    @Test(arguments: Golden.inputs("spec")) func outputMatchesGoldenFile(_ name: String) throws {
        var output: String
        switch SpecDecoder.decode(try Golden.input("spec/\(name)"), file: "\(name).yaml") {
        case .success(let read):
            #expect(name.hasPrefix("valid-") || !read.warnings.isEmpty)
            #expect(read.warnings.allSatisfy { $0.severity == .warning })
            output = read.warnings.isEmpty ? "" : SpecDiagnostics(read.warnings).render() + "\n\n"
            output += SpecEncoder.yaml(read.cluster)
        case .failure(let failure):
            #expect(!name.hasPrefix("valid-"))
            #expect(!failure.errors.isEmpty)
            output = failure.render() + "\n"
        }
        try Golden.expect(output, equals: "spec/\(name).txt")
    }

    @Test func goldenInputsExist() { #expect(Golden.inputs("spec").count > 40) }

    @Test func noSecretIsShown() throws {
        for name in ["ssh-keys", "assets-password"] {
            guard case .failure(let failure) = SpecDecoder.decode(try Golden.input("spec/\(name)"), file: "demo.yaml") else {
                Issue.record("\(name) is valid")
                continue
            }
            #expect(!failure.render().contains("hunter2"))
            #expect(!"\(failure.slipwayError(doing: "reading demo.yaml"))".contains("hunter2"))
            #expect(!failure.slipwayError(doing: "reading demo.yaml").log.joined().contains("hunter2"))
        }
    }

    /// Diagnostics must not pass a file's control characters on to the terminal.
    @Test(arguments: Golden.inputs("spec")) func printsNoControlCharacters(_ name: String) throws {
        guard case .failure(let failure) = SpecDecoder.decode(try Golden.input("spec/\(name)"), file: "a\u{1B}[2J.yaml") else { return }
        let hostile = failure.render().unicodeScalars.filter { scalar in
            scalar != "\n" && [.control, .format].contains(scalar.properties.generalCategory)
        }
        #expect(hostile.isEmpty)
    }
}
