import Foundation
import Testing

/// The program has two copies of BoringSSL and loads OpenSSL for libssh2. If a function loses its prefix, one library can call another's.
@Suite struct SymbolPrefixTests {
    private static let buildFolder = ProcessInfo.processInfo.environment["SWIFTPM_BUILD_DIR"] ?? Manual.root.appending(path: ".build").path
    private static let checkouts = "\(buildFolder)/checkouts"

    /// Undefined symbols count too, because the loader would resolve them to OpenSSL's functions.
    @Test(.enabled(if: FileManager.default.fileExists(atPath: SymbolPrefixTests.checkouts), "the dependencies aren't checked out"))
    func everyBoringSSLSymbolHasAPrefix() async throws {
        let script = #"""
            set -eo pipefail
            sed -nE 's/^#define (\w+) BORINGSSL_ADD_PREFIX\(.*/\1/p' "$CHECKOUTS"/*/Sources/*BoringSSL/include/*prefix_symbols.h >names
            nm --extern-only --no-sort --portability "$SLIPWAY" | cut -d ' ' -f 1 | cut -d @ -f 1 >symbols
            for prefix in CCryptoBoringSSL_ CNIOBoringSSL_; do
                sed -n "s/^$prefix//p" symbols | grep -cxFf names >/dev/null || echo "no known name has the prefix $prefix"
            done
            grep -xFf names symbols || test $? = 1
            """#
        let environment = ["SLIPWAY": Program.shipped, "CHECKOUTS": Self.checkouts]
        let run = try await Program.with { try await $0.run(script, environment: environment) }
        #expect(run.code == 0, "\(run.messages)")
        #expect(run.output == "", "check that scripts/build passes -U__PRAGMA_REDEFINE_EXTNAME to the C++ compiler")
    }
}
