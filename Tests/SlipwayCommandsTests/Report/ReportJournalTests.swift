import ClusterModel
import Foundation
import Testing

@testable import Operations

@Suite struct ReportJournalTests {
    private func machine(_ name: String, _ health: ReportedMachine.Health) -> ReportedMachine {
        ReportedMachine(
            name: name, pool: "", zone: "", role: name.hasPrefix("control") ? .controlPlane : .worker, instanceType: "", health: health,
            problems: [])
    }

    @Test func ordersMachinesByHowMuchTheyCanExplain() {
        let machines = [machine("a", .healthy), machine("control", .healthy), machine("dead", .unhealthy), machine("sick", .unhealthy)]
        let selected = JournalCollector.select(from: machines, unreachable: ["dead"], limit: 20)
        #expect(selected.map(\.name) == ["sick", "dead", "control", "a"])
    }

    @Test func manyUnhealthyWorkersDoNotCrowdOutTheControlPlane() {
        let machines = (1...9).map { machine("w\($0)", .unhealthy) } + (1...3).map { machine("control\($0)", .healthy) }
        #expect(JournalCollector.select(from: machines, unreachable: [], limit: 4).map(\.name) == ["w1", "w2", "w3", "control1"])
        #expect(JournalCollector.select(from: machines, unreachable: [], limit: 0).isEmpty)
    }

    @Test func scriptLimitsEachUnitToWholeLines() async throws {
        try await Program.with { program in
            let journalctl = """
                #!/bin/sh
                case "$*" in
                *=kubelet) seq -f 'kubelet line %0200g' 1000 ;;
                *=etcd) printf 'etcd first\\netcd last\\n' ;;
                *'=slipway-*') echo 'cannot open a journal file' >&2; exit 1 ;;
                esac
                """
            // Another test's child may inherit the open file, and Linux doesn't run a file that is open for writing.
            try Data(journalctl.utf8).write(to: URL(filePath: "\(program.folder)/stand-in"))
            let run = try await program.run("install stand-in journalctl; PATH=$PWD:$PATH sh -c \(JournalScript.text.shellWord)")
            #expect(run.code == 0 && run.messages.isEmpty)
            let sections = run.output.components(separatedBy: "\n\n")
            try #require(sections.count == 4)
            let kubelet = sections[0].split(separator: "\n").dropFirst()
            #expect(kubelet.count == JournalScript.bytesPerSection / 214 && kubelet.allSatisfy { $0.hasPrefix("kubelet line ") })
            #expect(kubelet.last?.hasSuffix("1000") == true)
            #expect(sections.dropFirst() == ["==> etcd <==\netcd first\netcd last", "==> slipway-* <==\ncannot open a journal file", ""])
        }
    }

    @Test func oversizedOutputIsTruncatedAndFailuresAreExplained() async throws {
        try await Shell.withCluster { shell in
            let line =
                "2027-01-15T08:00:00.000000+0000 node kubelet[412]: I0115 pod_workers.go:1301] \"Error syncing pod\" pod=\"shop/web\"\n"
            let broken = shell.answeringJournals { machine, _ in
                machine == "demo-nodes-a-1"
                    ? HostResult(printing: String(repeating: line, count: 15_000) + "last")
                    : HostResult(exitStatus: 127, output: [], errorOutput: Array("journalctl is not installed\n".utf8))
            }
            let report = try await broken.report()
            let journal = try report.text("journals/demo-nodes-a-1.log")
            #expect(journal.utf8.count <= JournalScript.maximumBytes && journal.hasPrefix(line) && journal.hasSuffix("last"))
            #expect(report.run.messages.contains("exited with status 127: journalctl is not installed"))
        }
    }
}
