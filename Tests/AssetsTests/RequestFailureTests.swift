import ClusterModel
import Testing

@testable import Assets

@Suite struct RequestFailureTests {
    private struct LibraryError: Error, CustomStringConvertible {
        var description: String
    }

    @Test(arguments: [
        ("SingleConnectionFailure(error: NIOSSL.BoringSSLError.unknownError([]))", "ca-certificates"),
        ("handshakeFailed(sslError([Error: 268435581 SSL routines:OPENSSL_internal:CERTIFICATE_VERIFY_FAILED at /src/x.cc:1]))", "trusts"),
    ])
    func certificateProblemsAreNamedAndNotRetried(text: String, words: String) throws {
        let failure = try RequestFailure.of(LibraryError(description: text), url: "https://mirror.example")
        #expect(failure.cause.contains(words) && !failure.cause.contains("SSL") && failure.retry == .permanent)
    }
}
