import ArgumentParser
import ClusterModel

/// The root command, which only lists the subcommands.
struct Slipway: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "slipway",
        abstract: "Creates, upgrades and repairs Kubernetes clusters.",
        discussion: """
            A YAML spec describes a cluster. Slipway compares it with what is running, shows a plan, and applies the plan if you pass \
            --yes. Without --yes, no cloud resource or machine is changed. If a command is interrupted, run the same command again. It \
            picks up where it left off.

            A first cluster on this machine (as root):

              slipway init
              slipway apply -f cluster.yaml --yes
              slipway validate demo --wait 10m
              kubectl get nodes
              slipway delete demo --yes

            Offline? Run slipway get assets --mirror DIR on a connected host, then set SLIPWAY_ASSETS=DIR.

            Exit codes: 0 done; 1 the work failed; 2 unhealthy, or changes pending; 64 usage; 65 invalid spec; 66 no such cluster or \
            file; 69 unreachable; 70 a bug; 73 exists already; 75 locked or interrupted, run it again; 77 refused for safety.
            """,
        version: SlipwayVersion.text,
        groupedSubcommands: [
            CommandGroup(
                name: "Clusters",
                subcommands: [
                    InitCommand.self, Apply.self, Create.self, Replace.self, SetCommand.self, Edit.self, Update.self, RollingUpdate.self,
                    Upgrade.self, Patch.self,
                    Rotate.self,
                    Reconcile.self, Serve.self,
                    Stop.self, Start.self, Backup.self, Restore.self, Delete.self, Clean.self, Import.self,
                ]),
            CommandGroup(
                name: "Inspect",
                subcommands: [
                    StatusCommand.self, LogsCommand.self, Get.self, Validate.self, Doctor.self, PlanCommand.self, Rehearse.self,
                    ReportCommand.self,
                ]),
            CommandGroup(
                name: "Access", subcommands: [Export.self, SSHCommand.self, Load.self, Login.self, StateCommand.self, Unlock.self]),
            CommandGroup(name: "Shells and editors", subcommands: [Explain.self, Completion.self, Schema.self, ManPages.self]),
            CommandGroup(name: "Other", subcommands: [VersionCommand.self]),
        ])
}
