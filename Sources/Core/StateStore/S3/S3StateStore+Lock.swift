import AWSAPI
import ClusterModel
import Foundation

extension S3StateStore {
    private static let pollInterval = Duration.milliseconds(500)

    public func lock(
        _ cluster: String, as owner: LockInfo, timeout: Duration, waiting: @Sendable (LockInfo?) -> Void
    ) async throws -> any StateSession {
        let keys = try keys(cluster)
        let lease = try await waitForLock(keys, cluster: cluster, as: owner, timeout: timeout, waiting: waiting)
        lease.beginRenewals()
        let session = S3StateSession(store: self, cluster: cluster, keys: keys, lease: lease)
        do {
            try await session.open()
        } catch {
            await session.release()
            throw error
        }
        return session
    }

    public func lockHolder(_ cluster: String) async throws -> LockInfo? {
        let keys = try keys(cluster)
        guard let found = try await objects.get(keys.lock) else { return nil }
        let document = try LockDocument(found.bytes, cluster: cluster, key: url(keys.lock))
        return timeStillHeld(found, document, cluster: cluster) == nil ? nil : document.holder
    }

    /// Returns the lock's remaining time, or nil if it is free, has expired, or belongs to a dead process.
    private func timeStillHeld(_ found: S3Object, _ document: LockDocument, cluster: String) -> Duration? {
        guard document.status == .held, document.process?.isDead != true else { return nil }
        let age: Duration = sightings.age(of: found.etag, cluster: cluster, now: clock())
        let left: Duration = timeLeft(found, document) ?? Self.leeway(.seconds(document.lease)) - age
        return left > .zero ? left : nil
    }

    private enum Attempt {
        case taken(Lease)
        case held(LockDocument, endsIn: Duration?)
    }

    private func waitForLock(
        _ keys: ClusterKeys, cluster: String, as owner: LockInfo, timeout: Duration, waiting: @Sendable (LockInfo?) -> Void
    ) async throws -> Lease {
        let began = clock()
        var hasNotified = false
        while true {
            let attempt = try await attempt(keys, cluster: cluster, as: owner)
            guard case .held(let document, let endsIn) = attempt else {
                if case .taken(let lease) = attempt { return lease }
                continue
            }
            let left = timeout - (clock() - began)
            // Report the holder even if the first attempt used up the timeout, because callers depend on knowing it.
            if !hasNotified, timeout > .zero {
                hasNotified = true
                waiting(document.holder)
            }
            guard left > .zero else { throw held(document, endsIn: endsIn, cluster: cluster) }
            // Back off as the wait grows, with jitter so that waiters don't poll in step.
            let leeway = min(4, 1 + (clock() - began) / .seconds(20))
            let pause = Self.pollInterval * (leeway * Double.random(in: 0.5..<1.5))
            try await context.pause(min(pause, left))
        }
    }

    /// Makes one attempt to take the lock.
    private func attempt(_ keys: ClusterKeys, cluster: String, as owner: LockInfo) async throws -> Attempt {
        var conditionFailures = ConditionFailures(cluster: cluster)
        // After a lost race, the next read shows the winner.
        while true {
            try Task.checkCancellation()
            guard let found = try await objects.get(keys.lock) else {
                try await createLock(keys, cluster: cluster, as: owner)
                continue
            }
            let document = try LockDocument(found.bytes, cluster: cluster, key: url(keys.lock))
            if let left = timeStillHeld(found, document, cluster: cluster) { return .held(document, endsIn: left) }
            let mine = LockDocument(holder: owner, lease: lease).renewed(context)
            let sentAt = clock()
            guard let etag = try await objects.putUnique(keys.lock, mine.bytes(), if: .matches(etag: found.etag)) else {
                try conditionFailures.record(found.etag)
                continue
            }
            return .taken(
                Lease(
                    mine, etag: etag, sentAt: sentAt, cluster: cluster, objects: objects, key: keys.lock, clock: clock, context: context))
        }
    }

    /// Creates the lock object in the free state.
    /// - Throws: `.refused` if the service ignores write conditions, which would let two runs hold the lock.
    private func createLock(_ keys: ClusterKeys, cluster: String, as owner: LockInfo) async throws {
        var free = LockDocument(holder: owner, lease: lease).renewed(context)
        free.status = .free
        _ = try await objects.put(keys.lock, free.bytes(), if: .absent)
        guard case .stored = try await objects.put(keys.lock, free.renewed(context).bytes(), if: .absent) else { return }
        throw SlipwayError(
            .refused, at: Address(.state, cluster), doing: "creating the lock",
            cause: "this service writes an object even when the condition on the write is false, so it cannot keep two runs apart",
            hint: "keep the state in a bucket of a service with conditional writes, or in a folder")
    }

    /// Returns how long other processes wait for a lock that isn't renewed. It is longer than the holder's lease, because the service
    /// counts in whole seconds and on several machines.
    private static func leeway(_ lease: Duration) -> Duration { lease + lease / 10 + .seconds(2) }

    /// Returns the time until the lock expires, using only the service's timestamps.
    private func timeLeft(_ object: S3Object, _ document: LockDocument) -> Duration? {
        guard let modified = object.modified, let answered = object.answered else { return nil }
        return Self.leeway(.seconds(document.lease)) - .seconds(answered.timeIntervalSince(modified))
    }

    private func held(_ document: LockDocument, endsIn: Duration?, cluster: String) -> SlipwayError {
        let end = endsIn.map { "; if it is dead, its lock ends in \(max(1, Int(($0 / .seconds(1)).rounded(.up)))) s" } ?? ""
        return SlipwayError(
            .tryAgain, at: Address(.state, cluster), doing: "taking the lock", cause: "the lock is held by \(document.holder)",
            hint: "wait until it is done, or run again with --lock-timeout 10m\(end)", retry: .transient)
    }

    @discardableResult
    public func breakLock(_ cluster: String, id: String) async throws -> BrokenLock {
        let keys = try keys(cluster)
        func failure(_ code: SlipwayError.Code, _ cause: String, _ hint: Advice? = nil) -> SlipwayError {
            SlipwayError(code, at: Address(.state, cluster), doing: "removing the lock", cause: cause, hint: hint)
        }
        var conditionFailures = ConditionFailures(cluster: cluster)
        while true {
            guard let found = try await objects.get(keys.lock) else { throw failure(.notFound, "there is no lock") }
            let document = try LockDocument(found.bytes, cluster: cluster, key: url(keys.lock))
            guard document.status == .held else { throw failure(.notFound, "there is no lock") }
            guard document.holder.id == id else {
                throw failure(.refused, "its id is not \(id); it is held by \(document.holder)", "specify exactly that id")
            }
            let isDead = document.process?.isDead == true
            let left = isDead ? .zero : max(.zero, timeLeft(found, document) ?? Self.leeway(.seconds(document.lease)))
            var free = document.renewed(context)
            free.status = .free
            let remover = LockInfo.current(operation: "unlock cluster \(cluster)", version: SlipwayVersion.text, context: context)
            free.removedBy = "'slipway unlock' of \(remover.who), process \(remover.pid)"
            guard try await objects.putUnique(keys.lock, free.bytes(), if: .matches(etag: found.etag)) != nil else {
                try conditionFailures.record(found.etag)
                continue
            }
            return BrokenLock(holder: document.holder, mayActFor: left > .zero ? left : nil)
        }
    }
}

/// Stops retrying a conditional write once it is clear that the failures aren't caused by another process.
private struct ConditionFailures {
    let cluster: String
    var counts: [String: Int] = [:]

    mutating func record(_ etag: String) throws {
        counts[etag, default: 0] += 1
        guard counts[etag, default: 0] >= 5 else { return }
        throw SlipwayError(
            .refused, at: Address(.state, cluster), doing: "writing the lock",
            cause: "this service rejects If-Match with the object's current ETag, so Slipway can't update anything safely",
            hint: "keep the state in a bucket of a service with conditional writes, or in a folder")
    }
}
