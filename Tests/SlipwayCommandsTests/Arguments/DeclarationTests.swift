import Testing

@testable import ArgumentParser
@testable import SlipwayCommands

/// ArgumentParser checks declarations on every parse in a debug build. `scripts/build` turns that off, so these tests check them once.
@Suite struct DeclarationTests {
    @Test func everyCommandIsValid() {
        let all = DeclaredCommand.all.map(\.command)
        #expect(all.count > 40)
        for command in all { #expect(throws: Never.self, "\(command)") { try command._validate(parent: nil) } }
    }

    @Test func nameThatAGroupRepeatsIsFound() {
        struct Group: ParsableArguments {
            @Flag var yes = false
        }
        struct Command: ParsableCommand {
            @Flag var yes = false
            @OptionGroup var group: Group
        }
        #expect(throws: (any Error).self) { try Command._validate(parent: nil) }
    }
}
