import ClusterModel

extension RuntimeSpec {
    static let fields: [SpecField<RuntimeSpec>] = [
        SpecField("name", \.name, .name, required: "name: crun", "The name of the runtime and of its RuntimeClass."),
        SpecField("type", \.type, .text, "containerd's runtime type, for example io.containerd.runsc.v1. Default: \(defaultType)."),
        SpecField("binary", \.binary, .text, "The absolute path of the program that replaces runc. With another type: that of the shim."),
        SpecField("configPath", \.configPath, .text, "With another type: the absolute path of the shim's configuration file."),
        SpecField("default", \.default, .flag, "Whether pods without a RuntimeClass use this runtime. Default: false."),
    ]
}
