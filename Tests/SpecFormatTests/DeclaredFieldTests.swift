import ClusterModel
import Foundation
import SpecFormat
import TestSupport
import Testing

/// Sends values of all declared fields through everything that writes a spec. `TerraformTests` repeats the last part with Terraform itself.
@Suite struct DeclaredFieldTests {
    @Test func validSpecsSurviveEveryWriter() throws {
        let specs = try DeclaredSpecs(schema: SpecJSONSchema.document, seed: 1) { (try? Specs.decode($0).get()) != nil }
        let expected = ["pools.[].setupScript", "pools.[].files.[].content", "controlPlane.kubelet", "components.apiServer.flags"]
        #expect(specs.covered.isSuperset(of: expected) && specs.covered.count > 50, "\(specs.covered.sorted())")
        for document in specs.documents {
            var cluster = try Specs.decode(document).get().cluster
            func expectUnchanged(_ other: Cluster, by writer: String) {
                // Swift's strings can be equal without having the same bytes.
                let (before, after) = (SpecEncoder.yaml(cluster), SpecEncoder.yaml(other))
                #expect(other == cluster && after.utf8.elementsEqual(before.utf8), "\(writer): \(document)\n\(after)")
            }
            expectUnchanged(try Specs.decode(SpecEncoder.yaml(cluster)).get().cluster, by: "get spec")
            expectUnchanged(try Specs.decode(SpecEdit.apply(["metadata.name=demo"], to: cluster)).get().cluster, by: "set")
            expectUnchanged(try JSONDecoder().decode(Cluster.self, from: JSONEncoder().encode(cluster)), by: "a state or saved plan")
            guard cluster.spec.cloud.provider == .aws else { continue }
            let output = try Specs.decode(Self.evaluate(TerraformNetwork.configuration(for: cluster))).get().cluster
            // Terraform takes over the gateways.
            cluster.spec.cloud.aws?.natGateways = output.spec.cloud.aws?.natGateways
            expectUnchanged(output, by: "Terraform")
        }
    }

    /// Turns the output's value into YAML's flow style, whose strings have the same escapes apart from those of templates.
    private static func evaluate(_ configuration: String) -> String {
        let lines = DeclaredSpecs.terraformValue(in: configuration).map { line in
            let member = line.replacing(" = ", with: " : ", maxReplacements: 1)
            let isOpen = line.hasSuffix("{") || line.hasSuffix("[") || line.hasSuffix(",")
            return member.replacing("$${", with: "${").replacing("%%{", with: "%{") + (isOpen ? "" : ",")
        }
        return String(lines.joined(separator: "\n").drop { $0 != "{" }.dropLast())
    }
}
