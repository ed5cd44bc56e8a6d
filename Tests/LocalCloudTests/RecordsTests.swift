import ClusterModel
import Foundation
import HostFiles
import Testing

@testable import LocalCloud

@Suite struct RecordsTests {
    /// Format 1 as it was originally written. Every later version must be able to read it.
    static let network = """
        {
          "cidr" : "100.96.8.0/24",
          "formatVersion" : 1,
          "identity" : {
            "name" : "demo",
            "uid" : "0123abcd"
          },
          "podCIDR" : "10.244.0.0/16",
          "routes" : {
            "10.244.1.0/24" : {
              "machine" : "demo-nodes-a-1",
              "via" : "100.96.8.12"
            }
          },
          "serviceCIDR" : "10.96.0.0/16",
          "tags" : {
            "slipway.dev/store" : "file:///x"
          }
        }

        """
    static let machine = """
        {
          "address" : "100.96.8.12",
          "formatVersion" : 1,
          "image" : "00112233",
          "instanceType" : "local.small",
          "isTerminated" : false,
          "name" : "demo-nodes-a-1",
          "providerID" : "slipway-local://0123abcd/demo-nodes-a-1",
          "role" : "worker",
          "tags" : {

          },
          "token" : "t",
          "zone" : "local-a"
        }

        """

    @Test func formatOneIsReadAndWritten() async throws {
        try await withFolder { root in
            let records = Records(root: root)
            try disk.createFolder(records.machine("0123abcd", "demo-nodes-a-1"))
            try disk.create(records.networkPath("0123abcd"), Array(Self.network.utf8))
            try disk.create("\(records.machine("0123abcd", "demo-nodes-a-1"))/machine.json", Array(Self.machine.utf8))
            let network = try #require(try records.network("0123abcd"))
            let machine = try #require(try records.allMachines("0123abcd").first)
            #expect(network.routes["10.244.1.0/24"]?.via == machine.address)
            #expect(String(decoding: try Records.encode(network), as: UTF8.self) == Self.network)
            #expect(String(decoding: try Records.encode(machine), as: UTF8.self) == Self.machine)
            #expect(try network.record().apiAddress == "100.96.8.2")
            #expect(machine.record(.running).status == .running)
            var terminated = machine
            terminated.isTerminated = true
            try records.write(terminated, of: "0123abcd")
            #expect(try records.machine("0123abcd", named: machine.name)?.record(.running).status == .terminated)
            #expect(try records.networks() == [network])
            // A damaged record of another cluster does not affect this one.
            try disk.createFolder(records.cluster("feedbeef"))
            try disk.create(records.networkPath("feedbeef"), Array("{".utf8))
            #expect(try records.networks() == [network])
            #expect(throws: SlipwayError.self) { try records.network("feedbeef") }
        }
    }

    @Test func newerAndDamagedRecordsAreReported() async throws {
        try await withFolder { root in
            let records = Records(root: root)
            try disk.createFolder(records.cluster("a"))
            try disk.create(records.networkPath("a"), Array(#"{"formatVersion": 2}"#.utf8))
            #expect(#expect(throws: SlipwayError.self) { try records.network("a") }?.cause.contains("newer") == true)
            try disk.create(records.networkPath("a"), Array("{".utf8))
            let error = #expect(throws: SlipwayError.self) { try records.network("a") }
            #expect(error?.doing.contains(records.networkPath("a")) == true)
        }
    }
}

/// Runs `body` with a temporary folder, and removes the folder afterwards.
func withFolder<Result>(_ body: (String) async throws -> Result) async throws -> Result {
    let folder = "/var/tmp/slipway-test-\(UUID().uuidString.prefix(8).lowercased())"
    try disk.createFolder(folder)
    do {
        let result = try await body(folder)
        try await Tool.remove(folder)
        return result
    } catch {
        try? await Tool.remove(folder)
        throw error
    }
}
