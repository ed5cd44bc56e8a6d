import ClusterModel
import Foundation

/// A response with a status other than 2xx. Kubernetes explains most of them with a `Status` object.
struct HTTPFailure: Sendable, Equatable {
    var status: Int
    /// The Kubernetes reason, such as `NotFound` or `Conflict`. Empty if the response wasn't a `Status` object.
    var reason: String
    var message: String
    /// The per-field details behind `message`.
    var causes: [StatusObject.Cause] = []
    /// The delay that the server requests before a retry.
    var retryAfter: Duration?
    /// The admission webhook that the API server couldn't call.
    var webhook: String?
    /// Whether the answer may be another one later. A port may be freed, and a webhook may look at other objects.
    var dependsOnOthers = false

    /// Whether the object doesn't exist, as opposed to the path not being served.
    var isMissingObject: Bool { status == 404 && reason == "NotFound" }

    /// Whether a retry may help: true for 429 and for server errors other than 501 and unknown fields.
    var isTransient: Bool { status == 429 || status >= 500 && status != 501 && !hasUnknownField }
}

extension HTTPFailure: CustomStringConvertible {
    var description: String {
        let head = reason.isEmpty ? "\(status)" : "\(status) (\(reason))"
        return message.isEmpty ? head : "\(head): \(message)"
    }
}

extension HTTPFailure {
    /// Whether the object or the change to it failed validation.
    var isInvalidObject: Bool { status == 422 || hasUnknownField }

    /// Whether the object is rejected whatever happens before it.
    var isCertain: Bool { !dependsOnOthers && (isInvalidObject || status == 400) }

    /// Whether an applied object has a field that its kind lacks, which the API reports as a 500.
    private var hasUnknownField: Bool { status == 500 && message.contains("failed to create typed patch object") }

    /// The causes, such as `spec.template: field is immutable`. Only the first line of each counts, because the rest may be a diff.
    var summary: String {
        let texts = causes.map { cause in
            let line = cause.message?.split(whereSeparator: \.isNewline).first.map { $0.replacing("Invalid value: <secret>: ", with: "") }
            return [cause.field, line.map(String.init)].compactMap(\.self).filter { !$0.isEmpty }.joined(separator: ": ")
        }
        return texts.isEmpty ? message : texts.joined(separator: "; ")
    }

    /// Returns the failure without the values of the object that was sent.
    func withoutValues(of object: JSONValue) -> HTTPFailure {
        // A conflict names only fields and their managers.
        guard status != 409 else { return self }
        let values = object.scalarTexts.subtracting(object.identifyingTexts)
        var failure = self
        failure.message = message.withoutValues(values)
        for index in causes.indices { failure.causes[index].message = causes[index].message?.withoutValues(values) }
        return failure
    }

    /// Whether changes to immutable fields are the only problem.
    var isImmutableFieldError: Bool {
        isInvalidObject && !causes.isEmpty
            && causes.allSatisfy { cause in Self.fixed.contains { cause.message?.contains($0) == true } }
    }

    private static let fixed = ["field is immutable", "cannot change roleRef", "Forbidden: updates to "]
    private static let longestMessage = 1000

    /// - Parameter withholdingMessage: Whether the request contained a secret, which errors about malformed objects may quote.
    init(_ answer: APIResponse, withholdingMessage: Bool = false) {
        let object = try? JSONDecoder().decode(StatusObject.self, from: answer.body)
        let explanation = object.flatMap { $0.kind == "Status" ? $0 : nil }
        status = answer.status
        reason = explanation?.reason ?? ""
        let seconds = answer.retryAfter.flatMap { Int($0) } ?? explanation?.details?.retryAfterSeconds
        // HTTP also allows a date here, but Kubernetes never sends one. A day is longer than any caller waits.
        retryAfter = seconds.flatMap { $0 > 0 ? .seconds(min($0, 86_400)) : nil }
        webhook = explanation?.message.flatMap(APIProbeRequest.uncallableWebhook)
        // These have the same status as any other rejection.
        dependsOnOthers = ["already allocated", "denied"].contains { explanation?.message?.contains($0) == true }
        if withholdingMessage {
            message = "the API's message is withheld, because it may quote the secret"
            causes = (explanation?.details?.causes ?? []).map { cause in
                let isConflict = answer.status == 409
                return .init(
                    field: cause.field, message: isConflict ? cause.message : Self.fixed.first { cause.message?.contains($0) == true })
            }
        } else {
            causes = explanation?.details?.causes ?? []
            let text = explanation?.message ?? Self.firstLine(of: answer.body)
            message = text.count > Self.longestMessage ? "\(text.prefix(Self.longestMessage)) ..." : text
        }
    }

    private static func firstLine(of body: Data) -> String {
        let line = String(decoding: body.prefix(200), as: UTF8.self).split(whereSeparator: \.isNewline).first ?? ""
        return String(line.filter { $0.unicodeScalars.allSatisfy { $0.value >= 0x20 && $0.value != 0x7f } })
    }
}
