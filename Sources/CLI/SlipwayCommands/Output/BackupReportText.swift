import ClusterModel
import Operations

/// Formats the result of a restore drill.
enum BackupReportText {
    static func text(_ report: BackupReport) -> String {
        var text =
            report.durable.map {
                "backup \($0.backup), from \($0.source), is the newest that would survive the machines\n"
                    + "  started with \(counted($0.objects, "object")), and decrypted \(counted($0.secrets, "Secret"))\n\n"
            } ?? ""
        text += """
            backup \(report.backup) of cluster \(report.cluster), from \(report.source)
              started on Kubernetes \(report.kubernetesVersion), with \(counted(report.objects, "object"))
              decrypted \(counted(report.secrets, "Secret"))
              took \(report.seconds) s


            """
        if let reason = report.notCompared {
            var table = Table("NAMESPACE", "KIND", "BROUGHT BACK")
            for row in report.differences { table.add(row.namespace ?? "-", row.kind, "\(row.broughtBack.count)") }
            text += "Not compared with the cluster: \(reason)\n\n\(table.text)"
        } else if report.differences.isEmpty {
            text += "A restore would change no object.\n"
        } else {
            var table = Table("NAMESPACE", "KIND", "LOST", "BROUGHT BACK", "REVERTED")
            for row in report.differences {
                table.add(row.namespace ?? "-", row.kind, "\(row.lost.count)", "\(row.broughtBack.count)", "\(row.reverted.count)")
            }
            text += "A restore would change these objects (-o json has their names):\n\n\(table.text)"
        }
        for (kind, reason) in report.skippedKinds.sorted(by: { $0.key < $1.key }) { text += "skipped \(kind): \(reason)\n" }
        return text
    }
}
