import ClusterModel
import Testing

@Suite struct PodPlacementTests {
    private let taint = Taint(key: "dedicated", value: "x", effect: .noExecute)

    @Test(arguments: [
        (PodPlacement.Toleration(operator: "Exists"), true), (.init(key: "dedicated", operator: "Exists"), true),
        (.init(key: "dedicated", value: "x", effect: "NoExecute"), true), (.init(key: "dedicated", value: "y"), false),
        (.init(key: "dedicated"), false), (.init(key: "other", operator: "Exists"), false),
        (.init(key: "dedicated", value: "x", effect: "NoSchedule"), false),
        (.init(key: "dedicated", value: "x", effect: "NoExecute", tolerationSeconds: 60), false),
    ])
    func podStaysOnlyWithLastingToleration(toleration: PodPlacement.Toleration, stays: Bool) {
        let placement = PodPlacement(tolerations: [toleration])
        #expect(placement.isEvicted(by: taint) == !stays)
        #expect(placement.allows(labels: [:], taints: [taint]) == stays)
    }

    @Test func otherEffectsEvictNothing() {
        let (hard, soft) = (Taint(key: "a", effect: .noSchedule), Taint(key: "a", effect: .preferNoSchedule))
        #expect(!PodPlacement().isEvicted(by: hard) && !PodPlacement().allows(labels: [:], taints: [hard]))
        #expect(PodPlacement().allows(labels: [:], taints: [soft]))
    }
}
