import ClusterModel

/// A refused request, a failed action, or a request without a usable response.
struct HetznerError: Error, Sendable {
    /// The request, such as `POST /servers`, or the action's command.
    var operation: String
    /// Hetzner's error code, or one of Slipway's below.
    var code: String
    var message: String
    /// The HTTP status, or 0 if there is none.
    var status = 0
    /// Whether the request named a server type that its location no longer has. Hetzner's code doesn't tell that from other invalid input.
    var isOfWithdrawnType = false

    static let noResponse = "no_response"
    static let invalidResponse = "invalid_response"
    static let unexpectedField = "unexpected_field"

    /// Whether Hetzner accepted the request, and its action failed or never ended.
    var isFailedAction: Bool { status == 0 && code != Self.noResponse }
    /// Whether Hetzner did nothing, and expects the request again later.
    var isBusy: Bool { ["conflict", "locked", "rate_limit_exceeded"].contains(code) || status == 429 }
    /// Whether the request may have taken effect.
    var isUncertain: Bool { code == Self.noResponse || (status >= 500 && !lacksCapacity) }
    var lacksCapacity: Bool { code == "resource_unavailable" || code == "placement_error" || isOfWithdrawnType }

    func reported(doing: String) -> SlipwayError {
        var error = SlipwayError(.failed, doing: doing, cause: "Hetzner: \(operation): \(TerminalText.clean(message)) (\(code))")
        switch code {
        case "unauthorized":
            error.code = .refused
            error.hint = "set HCLOUD_TOKEN to an API token of the cluster's project (Hetzner Console, Security, API tokens)"
        case "forbidden", "token_readonly":
            error.code = .refused
            error.hint = "set HCLOUD_TOKEN to a token with the permission Read & Write"
        case "resource_limit_exceeded":
            error.code = .refused
            error.hint = "request a higher limit (Hetzner Console, Limits), or make the cluster smaller"
        case "protected":
            error.code = .refused
            error.hint = "turn off the resource's protection in Hetzner Console, and run the same command again"
        case "rate_limit_exceeded":
            error.code = .unreachable
            error.retry = .transient
            error.hint = "all clients of a project share 3,600 requests an hour: wait a few minutes, and run the same command again"
        case Self.invalidResponse:
            error.code = .unreachable
            error.hint = "check HCLOUD_ENDPOINT, which ends in /v1"
        case Self.unexpectedField:
            error.code = .unreachable
            error.hint =
                "Hetzner's API may have changed: try a newer Slipway, or report this message; "
                + "servers are billed until they are deleted, which needs only a few fields"
        case "not_found" where operation.hasPrefix("GET /") && !operation.contains("/ID"):
            // A list always exists, so the URL is wrong.
            error.code = .unreachable
            error.hint = "check HCLOUD_ENDPOINT, which ends in /v1"
        case _ where lacksCapacity:
            error.lacksCapacity = true
            error.hint = "try again later, or choose another instanceType or zone; a pool of workers can also list otherInstanceTypes"
        case _ where isUncertain:
            error.code = .unreachable
            error.retry = .transient
            error.hint = "check the connection, HCLOUD_ENDPOINT and status.hetzner.com, and run the same command again"
        default:
            error.retry = isBusy || isFailedAction ? .transient : .permanent
            error.hint = error.retry == .transient ? "run the same command again" : "check the spec, and the resource in Hetzner Console"
        }
        return error
    }
}

extension HetznerError {
    /// Creates the error for a successful response that Slipway can't read.
    init(operation: String, fieldProblem: String) {
        self.init(operation: operation, code: Self.unexpectedField, message: "in the response, \(fieldProblem)", status: 200)
    }

    init(operation: String, missing field: String) { self.init(operation: operation, fieldProblem: "\(field) is missing") }
}
