import ClusterModel
import Foundation
import HostFiles
import SpecFormat

/// A Terraform configuration folder, in which Slipway owns one file.
struct TerraformFolder {
    let path: String

    private static let file = "main.tf"

    /// - Throws: `.refused` if the file exists and wasn't generated for this cluster.
    func write(_ text: String, cluster: String, console: Console) throws {
        let file = "\(path)/\(Self.file)"
        do {
            try Folders.create(path)
            try OutputPath.check(file)
            if FileManager.default.fileExists(atPath: file) {
                let old = String(decoding: try UserFile.read(file), as: UTF8.self)
                guard old.hasPrefix(TerraformNetwork.title(cluster)) else {
                    throw SlipwayError(
                        .refused, doing: "writing the network to \(file)", cause: "the file exists and was not generated for this cluster",
                        hint: "choose another folder with --out")
                }
            }
            try UserFile.write([UInt8](text.utf8), to: file)
        } catch let error as SlipwayError {
            throw error
        } catch {
            throw SlipwayError(
                .failed, doing: "writing the network to \(file)",
                cause: (error as? UserFile.Problem)?.writeMessage ?? SystemErrorText.of(error), hint: "choose another folder with --out")
        }
        let terraform: ShellCommand = "terraform -chdir=\(path)"
        console.say(
            """
            wrote the network to \(file); to create it, and the cluster in it:
              \(terraform) init
              \(terraform) apply
              \(terraform) output -json cluster | slipway apply -f - --yes
            """)
    }
}
