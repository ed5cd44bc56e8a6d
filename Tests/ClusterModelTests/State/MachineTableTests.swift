import ClusterModel
import Foundation
import TestSupport
import Testing

@Suite struct MachineTableTests {
    @Test func behavesAndIsStoredLikeADictionary() throws {
        var generator = SeededGenerator(seed: 1)
        var (table, model) = (MachineTable([:]), [String: MachineEntry]())
        for _ in 0..<500 {
            let ordinal = Int.random(in: 1...100, using: &generator)
            let entry = [MachineRole.worker, .controlPlane, .bastion, nil].randomElement(using: &generator)?.map { role in
                let definition = DesiredMachine(
                    name: "m-\(ordinal)", pool: "p", zone: "a", role: role, ordinal: ordinal, instanceType: "t",
                    podCIDR: Fixtures.cidr("10.0.\(ordinal).0/24"))
                return MachineEntry(definition, make: nil, token: "t", hostKeyFingerprint: nil)
            }
            (table["m-\(ordinal)"], model["m-\(ordinal)"]) = (entry, entry)
            #expect(table.controlPlane == model.values.filter { $0.role == .controlPlane }.sorted { $0.name < $1.name })
        }
        #expect(table == MachineTable(model) && table.count == model.count && Set(table.keys) == Set(model.keys))
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        #expect(try encoder.encode(table) == encoder.encode(model))
        #expect(try JSONDecoder().decode(MachineTable.self, from: encoder.encode(model)) == table)
    }
}
