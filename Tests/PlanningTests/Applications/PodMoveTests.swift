import Planning
import Testing

@Suite struct PodMoveTests {
    private static func facts(
        _ health: PodMove.Health, needed: Bool = false, only: PodMove.OnlyPod? = nil, othersMove: Bool = false
    ) -> PodMove.Facts {
        var facts = PodMove.Facts(health, onlyPod: only)
        facts.isNeeded = needed
        facts.areOthersMoving = othersMove
        return facts
    }

    private static func only(_ obstacle: RolloutPolicy.Obstacle?, _ promise: PodMove.Promise, pull: Bool = false) -> PodMove.OnlyPod {
        PodMove.OnlyPod(obstacle: obstacle, promise: promise, needsPull: pull)
    }

    private static let table: [(String, PodMove.Facts, PodMove)] = [
        ("one of several", facts(.ready, othersMove: true), .evict),
        ("the last of several", facts(.ready, needed: true), .hold(.needed)),
        ("one of several whose database is down", facts(.interrupted), .hold(.interrupted)),
        ("one that never worked", facts(.down, othersMove: true), .evict),
        ("one that turned unready just before the plan", facts(.undecided), .hold(.undecided)),
        ("the new pod of a rollout", facts(.takingOver), .hold(.takingOver)),
        ("a single replica", facts(.ready, only: only(nil, .startsFirst, pull: true)), .startFirst),
        ("a single replica whose database is down", facts(.interrupted, only: only(nil, .startsFirst)), .startFirst),
        ("a rollout that was fixed since the plan", facts(.ready, only: only(nil, .downtime)), .startFirst),
        ("a rollout that is stuck, as announced", facts(.ready, only: only(.stuck, .downtime)), .evict),
        ("a rollout that got stuck since the plan", facts(.ready, only: only(.stuck, .startsFirst)), .hold(.promised(.stuck))),
        ("a stuck rollout that the plan didn't know", facts(.ready, only: only(.stuck, .nothing)), .hold(.promised(.stuck))),
        ("paused since the plan", facts(.ready, only: only(.paused, .startsFirst, pull: true)), .hold(.promised(.paused))),
        ("opted out since the plan", facts(.ready, only: only(.optedOut, .startsFirst, pull: true)), .pullFirst),
        ("a database before its pull", facts(.ready, only: only(.kind, .downtime, pull: true), othersMove: true), .pullFirst),
        ("a database while others move", facts(.ready, only: only(.kind, .downtime), othersMove: true), .hold(.goesLast)),
        ("a database that others may be waiting for", facts(.interrupted, only: only(.kind, .downtime), othersMove: true), .evict),
        ("a database at the end", facts(.ready, only: only(.kind, .downtime)), .evict),
        ("a database that arrived since the plan", facts(.ready, only: only(.kind, .nothing)), .evict),
    ]

    @Test func eachSituationHasItsMove() {
        for (situation, facts, expected) in Self.table { #expect(PodMove(facts) == expected, "\(situation)") }
    }

    @Test func promisedPodIsNeverEvictedWithoutConsent() {
        for health in [PodMove.Health.ready, .interrupted] {
            for obstacle in [nil] + RolloutPolicy.Obstacle.allCases.filter({ $0 != .optedOut }) {
                for (pull, othersMove) in [(false, false), (false, true), (true, false), (true, true)] {
                    let move = PodMove(Self.facts(health, only: Self.only(obstacle, .startsFirst, pull: pull), othersMove: othersMove))
                    #expect(move == obstacle.map { .hold(.promised($0)) } ?? .startFirst)
                }
            }
        }
    }
}
