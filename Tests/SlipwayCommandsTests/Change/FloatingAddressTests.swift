import ClusterModel
import Testing

@Suite struct FloatingAddressTests {
    @Test func updateThatAddsTheAddressAsksForANewKubeconfig() async throws {
        let cluster = MatrixCluster(provider: .hosts, controlPlaneCount: 1)
        try await cluster.withCopy { shell in
            let spec = cluster.spec().replacing("{provider: hosts}", with: "{provider: hosts, hosts: {floatingAddress: 192.0.2.100}}")
            let file = try shell.write(spec, to: "floating.yaml")
            let advice = "the API's address is now https://192.0.2.100:6443; export the kubeconfig again"
            for isNew in [true, false] {
                let run = await shell.run(Shell.arguments("update --yes -f") + [file])
                #expect(run.code == 0 && run.messages.replacing(/\s+/, with: " ").contains(advice) == isNew, "\(run.messages)")
            }
        }
    }
}
