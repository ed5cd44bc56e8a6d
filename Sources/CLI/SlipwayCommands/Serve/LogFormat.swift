import ArgumentParser

/// How a keeper writes its log.
enum LogFormat: String, ExpressibleByArgument, CaseIterable, Sendable {
    case table, json
}
