import ArgumentParser

/// The option of every command that reads a spec. `Invocation.isStrict` has its value, so that no command has to pass it on.
struct StrictFilesOption: ParsableArguments {
    @Flag(name: .long, help: "Refuse a spec that reads anything outside its Git repository, instead of warning.")
    var strictFiles = false
}
