import Foundation

/// A separate cache whose machine image fails to boot: after two seconds it prints an error and powers off.
struct BrokenImage: Sendable {
    static let consoleMessage = "slipway-test: the disk of this machine is broken"

    /// The value for `$SLIPWAY_CACHE`.
    let cache: String
    /// The links that enable the failing unit, one for each image recipe that this host has built.
    private var wants: [String] = []

    /// Hard-links the files of the real images, without changing them.
    init(_ harness: Harness) async throws {
        cache = "\(harness.folder)/broken-cache"
        let real = "\(Setup.environment["SLIPWAY_CACHE"] ?? "/var/cache/slipway")/images"
        try FileManager.default.createDirectory(atPath: "\(cache)/images", withIntermediateDirectories: true)
        // Skip images whose name starts with a dot: they are still being built.
        let images = try FileManager.default.contentsOfDirectory(atPath: real).filter { !$0.hasPrefix(".") }
        try await harness.run("cp", ["--archive", "--link"] + images.map { "\(real)/\($0)" } + ["\(cache)/images"]).expect(0)
        let unit = """
            [Unit]
            DefaultDependencies=no
            Before=sysinit.target
            FailureAction=poweroff-force
            [Service]
            Type=oneshot
            ExecStart=/bin/sh -c 'sleep 2; echo "\(Self.consoleMessage)" >/dev/console; exit 1'

            """
        for image in images {
            let units = "\(cache)/images/\(image)/root/etc/systemd/system"
            try Data(unit.utf8).write(to: URL(filePath: "\(units)/slipway-test.service"))
            try FileManager.default.createDirectory(atPath: "\(units)/sysinit.target.wants", withIntermediateDirectories: true)
            wants.append("\(units)/sysinit.target.wants/slipway-test.service")
            try FileManager.default.createSymbolicLink(
                atPath: wants[wants.count - 1], withDestinationPath: "../slipway-test.service")
        }
        try check(!wants.isEmpty, "there is no image in \(real)")
    }

    /// Makes machines boot normally from their next start.
    func fix() throws {
        for link in wants { try FileManager.default.removeItem(atPath: link) }
    }
}
