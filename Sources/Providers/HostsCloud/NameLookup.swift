import ClusterModel
import Foundation
import Glibc

/// Resolves the name of a host or jump host.
struct NameLookup: Sendable {
    /// The resolver. It blocks while name servers don't respond.
    var resolve: @Sendable (String) -> Result<IPv4Address, SlipwayError> = { NameLookup.systemResolve($0) }

    /// Resolves the name on a separate thread, which is abandoned on cancellation.
    /// - Returns: nil if the task is cancelled.
    func answer(for name: String) async -> Result<IPv4Address, SlipwayError>? {
        guard !Task.isCancelled else { return nil }
        let (answers, sink) = AsyncStream<Result<IPv4Address, SlipwayError>>.makeStream()
        Thread.detachNewThread { [resolve] in _ = sink.yield(resolve(name)) }
        for await answer in answers { return answer }
        return nil
    }

    static func systemResolve(_ name: String) -> Result<IPv4Address, SlipwayError> {
        var hints = addrinfo()
        hints.ai_family = AF_INET
        var found: UnsafeMutablePointer<addrinfo>?
        let status = getaddrinfo(name, nil, &hints, &found)
        defer { freeaddrinfo(found) }
        guard status == 0, let address = found?.pointee.ai_addr else {
            let cause = "\(name) has no IPv4 address: \(String(cString: gai_strerror(status)))"
            return .failure(
                SlipwayError(
                    .unreachable, doing: "looking up a name", cause: cause, hint: "check the name in the spec or your SSH configuration"))
        }
        let raw: UInt32 = address.withMemoryRebound(to: sockaddr_in.self, capacity: 1) { $0.pointee.sin_addr.s_addr }
        return .success(IPv4Address(rawValue: UInt32(bigEndian: raw)))
    }
}
