import ArgumentParser

/// The format of a keeper's log.
enum LogFormat: String, ExpressibleByArgument, CaseIterable, Sendable {
    case table, json
}
