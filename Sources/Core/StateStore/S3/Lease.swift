import AWSAPI
import ClusterModel
import Foundation
import Synchronization

/// A lock held by this process. It is renewed periodically, and is known to expire if renewal fails.
///
/// The holder measures expiry from just before it sent the renewal, on a clock that keeps running during suspend. Other processes wait
/// longer, measuring on the service's clock from when the renewal took effect. So no two clocks are ever compared.
final class Lease: Sendable {
    let cluster: String
    let owner: LockInfo
    /// How long the lock stays valid after its last renewal.
    let length: Duration
    private let objects: any ObjectStore
    private let key: String
    private let clock: @Sendable () -> Duration
    private let context: RunContext
    private let status: Mutex<Status>
    /// Serializes all access to the lock object, so that no check sees an ETag before it is recorded.
    private let queue = WorkQueue()
    private let renewalTask = Mutex<Task<Void, Never>?>(nil)

    private struct Status {
        var document: LockDocument
        var etag: String
        var heldUntil: Duration
        var loss: SlipwayError?
        var isReleased = false
    }

    init(
        _ document: LockDocument, etag: String, sentAt: Duration, cluster: String, objects: any ObjectStore, key: String,
        clock: @escaping @Sendable () -> Duration, context: RunContext
    ) {
        self.cluster = cluster
        owner = document.holder
        length = .seconds(document.lease)
        self.objects = objects
        self.key = key
        self.clock = clock
        self.context = context
        status = Mutex(Status(document: document, etag: etag, heldUntil: sentAt + .seconds(document.lease)))
    }

    /// Starts renewing the lock, six times per lease length.
    func beginRenewals() {
        let task = Task { [weak self, context, length] in
            while !Task.isCancelled {
                do { try await context.sleep(length / 6) } catch { return }
                guard let self, (try? await self.renew()) != nil || !self.isOver else { return }
            }
        }
        renewalTask.withLock { $0 = task }
    }

    /// Whether the lock was lost or released.
    private var isOver: Bool { status.withLock { $0.loss != nil || $0.isReleased } }

    deinit { renewalTask.withLock { $0?.cancel() } }

    // MARK: Holding

    /// Ensures that the lock is held for at least the duration of `call`, or half the lease if that is shorter.
    /// - Throws: `.tryAgain` if it isn't.
    func ensure(for call: Duration) async throws {
        let needed = min(call, length / 2)
        if try left() >= needed { return }
        // Even after a suspend the lock may still be ours, which only the service can tell.
        do {
            try await renew()
        } catch {
            if let loss = status.withLock({ $0.loss }) { throw loss }
            throw lose("the lock could not be renewed and will expire: \(SlipwayError(wrapping: error, doing: "renewing").cause)")
        }
        guard try left() >= needed else { throw lose("its renewal took too long") }
    }

    private func left() throws -> Duration { try statusUnlessLost().heldUntil - clock() }

    private func statusUnlessLost() throws -> Status {
        let known = status.withLock { $0 }
        if let loss = known.loss { throw loss }
        return known
    }

    /// Checks with the service that the lock is still ours. A new holder replaces the lock before it reads anything, so it sees everything
    /// that was written before a successful check.
    func verify() async throws {
        try await queue.run { [self] in
            let known = try statusUnlessLost().etag
            guard try await objects.head(key)?.etag != known else { return }
            try await examine()
        }
    }

    /// Extends the lease with a conditional write.
    func renew() async throws {
        try await queue.run { [self] in
            while true {
                let known = try statusUnlessLost()
                let next = known.document.renewed(context)
                guard !status.withLock({ $0.isReleased }) else { return }
                let sentAt = clock()
                if let etag = try await objects.putUnique(key, next.bytes(), if: .matches(etag: known.etag)) {
                    status.withLock { status in
                        status.document = next
                        status.etag = etag
                        status.heldUntil = sentAt + length
                    }
                    return
                }
                // The mismatch may be an earlier renewal whose response was lost. That doesn't extend the lease, so try again.
                try await examine()
            }
        }
    }

    /// Reads the lock after an ETag mismatch, and throws if it was lost. A renewal whose response was lost still counts as ours.
    private func examine() async throws {
        guard let found = try await objects.get(key) else { throw lose("its object is gone") }
        let document = try LockDocument(found.bytes, cluster: cluster, key: key)
        guard document.holder.id == owner.id, document.status == .held else {
            throw lose(
                document.removedBy.map { "the lock was removed by \($0)" }
                    ?? "the lock expired while this process was suspended, and went to \(document.holder)")
        }
        status.withLock { status in
            status.document = document
            status.etag = found.etag
        }
    }

    private func lose(_ cause: String) -> SlipwayError {
        status.withLock { status in
            let loss =
                status.loss
                ?? SlipwayError(
                    .tryAgain, at: Address(.state, cluster), doing: "holding the lock \(owner.id)", cause: cause,
                    hint: "nothing more was started; run the same command again to resume")
            status.loss = loss
            return loss
        }
    }

    // MARK: Release

    /// Frees the lock, so that other processes can take it immediately.
    func release() async {
        stop()
        await queue.run { [self] in
            let isFirst = status.withLock { status in
                defer { status.isReleased = true }
                return !status.isReleased
            }
            // If this fails, the lock expires by itself.
            if isFirst { try? await free() }
        }
    }

    private func free() async throws {
        while true {
            let known = try statusUnlessLost()
            var next = known.document.renewed(context)
            next.status = .free
            if try await objects.putUnique(key, next.bytes(), if: .matches(etag: known.etag)) != nil { return }
            // A renewal that the release cancelled may have taken effect.
            try await examine()
        }
    }

    /// Stops renewing the lock without freeing it.
    func stop() {
        renewalTask.withLock { renewalTask in
            renewalTask?.cancel()
            renewalTask = nil
        }
    }
}
