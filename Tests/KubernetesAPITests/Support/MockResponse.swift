/// The mock server's reaction to a request.
enum MockResponse: Sendable {
    case respond(Int, type: String, headers: [(String, String)], body: String)
    /// Responds with compressed JSON.
    case gzip([UInt8])
    /// Accepts the request and never responds.
    case silence
    /// Sends less than the Content-Length and keeps the connection open.
    case stall(String)
    /// Sends less than the Content-Length and closes the connection.
    case cut(String)
    /// Sends bytes that need not be HTTP, then closes the connection.
    case raw(String)

    static func json(_ body: String, status: Int = 200, headers: [(String, String)] = []) -> MockResponse {
        .respond(status, type: "application/json", headers: headers, body: body)
    }

    static func text(_ body: String, status: Int = 200, headers: [(String, String)] = []) -> MockResponse {
        .respond(status, type: "text/plain; charset=utf-8", headers: headers, body: body)
    }

    /// Returns an error response with a Kubernetes Status object.
    static func status(
        _ code: Int, _ reason: String, _ message: String, details: String = "{}", headers: [(String, String)] = []
    ) -> MockResponse {
        .json(
            """
            {"kind":"Status","apiVersion":"v1","metadata":{},"status":"Failure","message":"\(message)","reason":"\(reason)",\
            "details":\(details),"code":\(code)}

            """, status: code, headers: headers)
    }
}
