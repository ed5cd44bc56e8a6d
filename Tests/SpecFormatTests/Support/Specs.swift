import ClusterModel
import SpecFormat

/// Specs and shorthands that many tests use.
enum Specs {
    static let head = """
        apiVersion: slipway.dev/v1alpha1
        kind: Cluster
        metadata:
          name: demo
        spec:
          cloud: {provider: local}

        """

    static let certificate = """
        -----BEGIN CERTIFICATE-----
        MIIBbzCCARWgAwIBAgIUY+lRxq5KIrYN7gjjt2E8nul/Oi0wCgYIKoZIzj0EAwIw
        DDEKMAgGA1UEAwwBdDAgFw0yNjEyMjcxMzAxMDBaGA8yMTI2MTIwMzEzMDEwMFow
        DDEKMAgGA1UEAwwBdDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABGC9qzhR1TjB
        vAAL+wAsvhKmhdXUvF0KWAUoxU149HxcAfa7nCNHRAPqQi3EQkQCYHHUg1/8VrPP
        ZBnAJ+dtle2jUzBRMB0GA1UdDgQWBBTf/FGKikF2sN48cQhM0xqaPLeYoTAfBgNV
        HSMEGDAWgBTf/FGKikF2sN48cQhM0xqaPLeYoTAPBgNVHRMBAf8EBTADAQH/MAoG
        CCqGSM49BAMCA0gAMEUCIDN7SAnDOljlxRzdNzShERh7DmRaEmYZK/mSNaCiqkUv
        AiEA/oJef1Z7VwqEK2Z+M+Tn5I8l0WuzXkhwX7oA0/iurLA=
        -----END CERTIFICATE-----

        """

    /// Returns a valid document with `lines` added below `spec:`.
    static func text(_ lines: String = "") -> String {
        head + lines.split(separator: "\n", omittingEmptySubsequences: false).map { "  \($0)\n" }.joined()
    }

    static func decode(_ text: String, expectedName: String? = nil) -> Result<ValidatedSpec, SpecDiagnostics> {
        SpecDecoder.decode(text, file: "demo.yaml", expectedName: expectedName)
    }

    static func cluster(_ lines: String = "") throws -> Cluster { try decode(text(lines)).get().cluster }

    /// Returns all diagnostics for a document, whether it is valid or not.
    static func findings(_ text: String) -> [Diagnostic] {
        switch decode(text) {
        case .success(let read): read.warnings
        case .failure(let failure): failure.diagnostics
        }
    }
}
