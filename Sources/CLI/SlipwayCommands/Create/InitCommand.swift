import AWSAPI
import ArgumentParser
import ClusterModel
import HostFiles
import Planning
import SpecFormat

struct InitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init", abstract: "Write a short spec for a new cluster.",
        usage: "slipway init [<name>] [--cloud <cloud>] [options]",
        discussion: """
            Writes only the file, and never overwrites one. If $SLIPWAY_STATE is a bucket, the spec sends backups there.

            Examples:
              slipway init
              slipway init shop --cloud aws --access 203.0.113.7/32
              slipway init house --cloud hosts --hosts 10.0.0.11,10.0.0.12,10.0.0.13
            """)

    @Argument(help: "The cluster's name.") var name = "demo"
    @Option(help: "The cloud provider. Default: local.") var cloud: OfferedCloud?
    @Option(help: ArgumentHelp("Comma-separated CIDRs allowed to reach the API and SSH.", valueName: "cidr,...")) var access: String?
    @Option(help: ArgumentHelp("Comma-separated zones. Default on AWS: three of your region's.", valueName: "a,b,c")) var zones: String?
    @Option(help: "The AWS region. Default: the one that the AWS CLI uses, or us-east-1.") var region: String?
    @Option(help: ArgumentHelp("Comma-separated hosts of the control plane.", valueName: "host,...")) var hosts: String?
    @Option(help: ArgumentHelp("The file to write, or - for standard output.", valueName: "file"), completion: .file())
    var out = "cluster.yaml"

    private var spec: StarterSpec {
        var spec = StarterSpec(name: name, provider: cloud?.provider ?? .byDefault)
        spec.access = access?.list ?? []
        spec.hosts = hosts?.list ?? []
        spec.zones = zones?.list ?? chosenRegion.flatMap(spec.zones(in:)) ?? spec.zones
        return spec
    }

    /// Returns the bucket of the state store, or nil if the store is a folder.
    private func bucket() throws -> StarterSpec.Bucket? {
        _ = try UserPaths.current.store(nil)
        guard let folder = UserPaths.current.chosenStore(nil).flatMap({ try? S3Folder($0) }) else { return nil }
        let settings = try AWSSettings(CommandEnvironment.current.environment)
        return StarterSpec.Bucket(folder: folder, region: settings.region, endpoint: try settings.endpoint(of: "s3"))
    }

    private var chosenRegion: String? { region ?? (try? AWSSettings(CommandEnvironment.current.environment))?.region }

    func validate() throws {
        if access != nil, !spec.needsAccess, !spec.needsHosts { throw ValidationError("--access needs another cloud, such as --cloud aws") }
        if zones != nil, spec.needsHosts { throw ValidationError("Hosts get their zones in the file; leave out --zones") }
        if region != nil, !spec.hasRegions { throw ValidationError("--region needs --cloud aws") }
        if region != nil, zones != nil { throw ValidationError("The zones select the region; leave out --region") }
        if zones == nil, spec.hasRegions, let chosenRegion, spec.zones(in: chosenRegion) == nil {
            throw ValidationError("The zones of the region \(TerminalText.quoted(chosenRegion)) aren't known; name them with --zones")
        }
        if hosts != nil, !spec.needsHosts { throw ValidationError("--hosts needs --cloud hosts") }
        if name == "cluster" { throw ValidationError("Leave out the word cluster: slipway init NAME") }
        if cloud == nil, OfferedCloud(argument: name) != nil { throw ValidationError("To choose the cloud, write --cloud \(name)") }
    }

    func run() async throws {
        let console = Console.current
        var spec = spec
        do {
            spec.bucket = try bucket()
        } catch let error as SlipwayError {
            console.say("the spec sends no backups to the state store: \(error.cause)")
        }
        let cluster = try spec.sample()
        try EvenControlPlane.check(cluster, existing: 0)
        if let problem = spec.bucketProblem { console.say("the spec sends no backups to the state store's bucket, because \(problem)") }
        if spec.hasRegions, zones == nil, chosenRegion == nil {
            let used = spec.zones.joined(separator: ", ")
            console.say("no AWS region is configured, so the spec uses \(used); --region chooses another region")
        }
        guard out != "-" else { return console.printUnfiltered(spec.text) }
        try write(Array(spec.text.utf8))
        let edit = spec.missingField.map { "fill in \($0), then" } ?? "next"
        let file = out.hasPrefix("-") ? "./\(out)" : out
        let consent = cluster.fieldsOpenToWorld.isEmpty ? [] : ["--open-to-world"]
        console.say("wrote \(out); \(edit): \(slipway: "apply -f \(file) \(words: consent)")")
        guard spec.needsBackupLogin else { return }
        console.say("afterwards, let the machines upload snapshots: \(slipway: "login backups \(name) --access-key-id ID --yes")")
    }

    private func write(_ bytes: [UInt8]) throws {
        let doing = "writing the spec to \(out)"
        if FileSystem().status(out, followsLinks: true)?.kind == .file, (try? UserFile.read(out, limit: .spec)) != bytes {
            throw SlipwayError(.exists, doing: doing, cause: "the file exists", hint: "remove it, or choose another file with --out")
        }
        do {
            try UserFile.write(bytes, to: out)
        } catch let problem as UserFile.Problem {
            throw SlipwayError(.failed, doing: doing, cause: problem.writeMessage, hint: "choose another file with --out")
        }
    }
}
