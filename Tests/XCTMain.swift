import Foundation
import Testing

/// Starts Swift Testing. A file of this name keeps the package manager from looking for XCTest cases, which needs an
/// index of all code: a quarter of the time of a build from nothing.
@main
struct Runner {
    static func main() async {
        // `swift test` takes this program for XCTest's, and asks for a list in that format before it filters.
        if CommandLine.arguments.contains("--dump-tests-json") {
            FileHandle.standardError.write(Data("To list or filter tests, add --disable-xctest --enable-swift-testing\n".utf8))
            exit(64)
        }
        // Thousands of tests at once would run out of files and time. The scripts choose their own limits.
        if getenv("SLIPWAY_TEST_BINARY") == nil { setenv("SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH", "4", 0) }
        await Testing.__swiftPMEntryPoint() as Never
    }
}
