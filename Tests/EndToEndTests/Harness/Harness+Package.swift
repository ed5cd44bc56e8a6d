/// Provides the package for `spec.keeper`.
extension Harness {
    /// Writes `files/slipway.deb`: the package from `make test-long`, or else one built from the binary and Swift's libraries.
    /// - Returns: The package's SHA-256 digest.
    func offerPackage() async throws -> String {
        let arguments: [String] = ["-euc", Self.pack, "pack", folder, binary, Setup.environment["SLIPWAY_TEST_PACKAGE"] ?? ""]
        return String(try await run("sh", arguments).expect(0).output.prefix(64))
    }

    private static let pack = #"""
        umask 022
        mkdir -p "$1/files"
        if [ -n "$3" ]; then
            cp "$3" "$1/files/slipway.deb"
        else
            stage=$1/stage
            mkdir -p "$stage/DEBIAN" "$stage/usr/bin" "$stage/usr/lib"
            printf 'Package: slipway\nVersion: 0\nArchitecture: all\nMaintainer: test\nDescription: test\n' >"$stage/DEBIAN/control"
            strip -o "$stage/usr/lib/slipway" "$2"
            ldd "$2" | awk '$3 ~ /\/swift\// { print $3 }' | xargs --no-run-if-empty cp --target-directory "$stage/usr/lib"
            printf '%s\n' '#!/bin/sh' 'export LD_LIBRARY_PATH="${0%/*}/../lib"' 'exec "$LD_LIBRARY_PATH/slipway" "$@"' \
                >"$stage/usr/bin/slipway"
            chmod 755 "$stage/usr/bin/slipway"
            dpkg-deb -Znone --build "$stage" "$1/files/slipway.deb" >&2
            rm -r "$stage"
        fi
        sha256sum "$1/files/slipway.deb"
        """#
}
