import AWSAPI
import ClusterModel
import Synchronization

/// A run's log on S3. Objects can't be appended to, so events are buffered and periodically written as a new part.
final class S3RunLog: RunLog {
    private let objects: any ObjectStore
    private let keys: ClusterKeys
    private let id: String
    private let status: Mutex<Status>
    private let queue = WorkQueue()

    /// A part is written once it reaches `partSize` bytes, or `pause` after its first event.
    private static let partSize = 256 << 10
    private static let pause = Duration.seconds(5)

    private struct Status {
        var bytes: [UInt8] = []
        var parts = 0
        var isWaiting = false
        var failure: SlipwayError?
        /// The run's owner, until it has been written with the first line.
        var owner: RunOwner?
    }

    init(objects: any ObjectStore, keys: ClusterKeys, id: String, owner: RunOwner) {
        self.objects = objects
        self.keys = keys
        self.id = id
        status = Mutex(Status(owner: owner))
    }

    func append(_ event: RunEvent) {
        let line: [UInt8]
        do {
            line = try StateCoding.line(of: event, owner: status.withLock { $0.owner.take() })
        } catch {
            return status.withLock { $0.failure = $0.failure ?? SlipwayError(wrapping: error, doing: "writing the run's log") }
        }
        let pause: Duration? = status.withLock { status in
            status.bytes += line
            if status.bytes.count >= Self.partSize { return .zero }
            guard !status.isWaiting else { return nil }
            status.isWaiting = true
            return Self.pause
        }
        guard let pause else { return }
        Task {
            if pause > .zero { try? await Task.sleep(for: pause) }
            await self.put()
        }
    }

    @discardableResult
    func close() async -> SlipwayError? {
        await put()
        return status.withLock { $0.failure }
    }

    private func put() async {
        await queue.run { [self] in
            let (bytes, number) = status.withLock { status in
                defer { status.bytes = [] }
                status.isWaiting = false
                if !status.bytes.isEmpty { status.parts += 1 }
                return (status.bytes, status.parts)
            }
            guard !bytes.isEmpty else { return }
            do {
                _ = try await objects.put(keys.runPart(id, number), bytes, if: .none)
            } catch {
                let found = SlipwayError(wrapping: error, doing: "writing the log of run \(id)")
                status.withLock { $0.failure = $0.failure ?? found }
            }
        }
    }
}
