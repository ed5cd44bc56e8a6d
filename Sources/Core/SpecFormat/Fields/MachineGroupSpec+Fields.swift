import ClusterModel

/// The fields that `controlPlane` and each pool have in common.
extension MachineGroupSpec {
    static var groupFields: [SpecField<Self>] {
        let own: [SpecField<Self>] = [
            SpecField("image", \Self.image, .image, "On AWS: the image of these machines. Default: cloud.aws.image."),
            SpecField(
                "volumeSize", \Self.volumeSize, .integer(from: 8),
                "On AWS: the size of these machines' root volumes, in GiB. Default: cloud.aws.volumeSize."),
            SpecField("volumeIOPS", \Self.volumeIOPS, .integer(from: 3000), "On AWS: the IOPS of the root volumes. Default: 3000."),
            SpecField(
                "volumeThroughput", \Self.volumeThroughput, .integer(from: 125),
                "On AWS: the throughput of the root volumes, in MiB/s. Default: 125."),
            SpecField(
                "metadataHopLimit", \Self.metadataHopLimit, .integer(from: 1),
                "On AWS: with 2 or more, every pod on these machines can use their IAM role. Default: 1."),
            SpecField("tags", \Self.tags, .labels, "On AWS: tags for these machines, in addition to cloud.aws.tags."),
            SpecField(
                "runtimes", listOf: \Self.runtimes, blank: RuntimeSpec(name: ""), RuntimeSpec.fields, name: \.name,
                summary: { $0.summary }, example: "{name: crun, binary: /usr/bin/crun}", without: nil),
        ]
        return own + settingsFields
    }
}

extension NodeSettingsSpec {
    static var settingsFields: [SpecField<Self>] {
        [
            SpecField("kubelet", \Self.kubelet, .object, "Fields of KubeletConfiguration, for example maxPods."),
            SpecField(
                "files", listOf: \Self.files, blank: FileSpec(path: "", content: ""), FileSpec.fields, name: \.path,
                summary: { $0.isSecret ? "secret" : YAMLText.lineCount($0.content) }, example: "{path: /etc/motd, content: hello}",
                without: nil),
            SpecField(
                "setupScript", \Self.setupScript, .nonEmptyText,
                "A script that runs as root before the node joins, and again when it or one of the files changes."),
        ]
    }
}

extension FileSpec {
    fileprivate static let fields: [SpecField<FileSpec>] = [
        SpecField("path", \.path, .text, required: "path: /etc/motd", "The file's absolute path on the machines."),
        SpecField("mode", \.mode, .text, "The file's permissions, in octal. Default: \(defaultMode), or \(secretMode) for a secret file."),
        SpecField("content", \.publicContent, .text, "The file's text."),
        SpecField(
            "source", \.source, .text, "Instead of content: a file in the spec's folder or below it. Read once and kept as `content`."),
        SpecField(
            "secret", \.isSecret, .flag, where: { isSecret, _ in isSecret },
            "Whether the content is stored with the cluster's encrypted secrets instead of in the spec. Default: false."),
        SpecField(
            "secretVersion", \.secretVersion,
            .text(
                like: "^[0-9a-f]{\(versionDigits)}$",
                accepted: { $0.utf8.count == FileSpec.versionDigits && $0.utf8.allSatisfy("0123456789abcdef".utf8.contains) },
                explain: { _ in SpecTextProblem("this is not a version that Slipway has assigned", "leave secretVersion out") }),
            "The stored content of a secret file. Slipway sets it. Absent, and without source or content: as before."),
    ]

    private var publicContent: String? {
        get { isSecret ? nil : content }
        set { content = newValue ?? "" }
    }
}
