import ClusterModel
import TerminalLayout
import Testing

@Suite struct WrapTests {
    private static let awkward = [
        "my files/a b.yaml", "o'brien/R&D", "keys (old); more, and  more", "", "$(id) `id` *", "a,", "s3:", "a,b", "it's 'x' \\",
        "a\u{A0}b",
    ]

    @Test(arguments: awkward) func commandIsNeverWrapped(_ value: String) {
        let commands: [ShellCommand] = [
            "slipway state move \(value) --to \(value) --yes", "aws sso login --profile \(value) --no-browser", "chmod 600 \(value)",
        ]
        for command in commands {
            #expect(
                wrap("if it doesn't work: \(command); then try again", width: 10) == "if it\ndoesn't\nwork:\n\(command);\nthen try\nagain")
        }
    }

    @Test func quotedValueStaysWithItsOption() {
        #expect(wrap("from now on: \(command: "--state \("my store")") is used", width: 12) == "from now on:\n--state 'my store'\nis used")
    }

    @Test func proseAboutAProgramIsWrapped() {
        #expect(
            wrap("this host has neither docker nor podman installed", width: 21) == "this host has neither\ndocker nor podman\ninstalled")
        let rule = "ufw allow proto tcp from 10.0.0.0/24 to any port 6443"
        #expect(wrap("for example: \(rule)", width: 20) == "for example:\n\(rule)")
        #expect(wrap("slipway doesn't run; it's old", width: 5) == "slipway doesn't run;\nit's\nold")
    }
}
