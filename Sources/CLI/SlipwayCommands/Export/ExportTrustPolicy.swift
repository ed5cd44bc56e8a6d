import Addons
import ArgumentParser
import ClusterModel
import Operations

struct ExportTrustPolicy: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "trust-policy", abstract: "Print the trust policy that gives an IAM role to the pods of a service account.",
        usage: "slipway export trust-policy <name> <namespace/account> [options]",
        discussion: """
            Prints the JSON policy to standard output, and the pod settings to standard error.

              slipway export trust-policy demo shop/web > trust.json
              aws iam create-role --role-name web \\
                --assume-role-policy-document file://trust.json
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Argument(help: ArgumentHelp("The service account, with its namespace.", valueName: "namespace/account")) var account: String
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let console = Console.current
        let subject = try Self.subject(account)
        let trust = try await CommandContext.with(store) {
            try await PodRoles($0).trustPolicy(name, namespace: subject.namespace, serviceAccount: subject.name)
        }
        console.printUnfiltered(try Render.json(trust.policy))
        guard !trust.hasWebhook else {
            return console.say(
                """
                annotate the service account with the role's ARN, then restart its pods:
                  kubectl annotate serviceaccount \(subject.name) --namespace \(subject.namespace) \(Addon.roleAnnotation)=ROLE
                """)
        }
        console.say(
            """
            without the add-on \(AddonSpec.podIdentityWebhook), pods in the namespace \(subject.namespace) need this in their spec, \
            with the role's ARN:
              serviceAccountName: \(subject.name)
              volumes:
              - name: aws
                projected:
                  sources:
                  - serviceAccountToken: {audience: \(TokenIssuer.audience), path: token}
              containers:
              - volumeMounts:
                - {name: aws, mountPath: /var/run/secrets/aws, readOnly: true}
                env:
                - {name: AWS_ROLE_ARN, value: ROLE}
                - {name: AWS_WEB_IDENTITY_TOKEN_FILE, value: /var/run/secrets/aws/token}
                - {name: AWS_REGION, value: \(trust.region)}
            """)
    }

    /// - Throws: `.usage` if the text isn't a valid NAMESPACE/NAME.
    static func subject(_ text: String) throws -> (namespace: String, name: String) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        func isName(_ part: Substring) -> Bool {
            !part.isEmpty && part.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-" || $0 == ".") }
        }
        guard parts.count == 2, parts.allSatisfy(isName) else {
            throw SlipwayError(
                .usage, doing: "exporting the trust policy", cause: "\(TerminalText.quoted(text)) is not a valid service account name",
                hint: "use NAMESPACE/NAME in lower case, for example shop/web")
        }
        return (String(parts[0]), String(parts[1]))
    }
}
