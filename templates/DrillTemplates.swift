/// The embedded script of a restore drill, which runs on the operator's computer.
public enum DrillTemplates {
    public static var script: String { Embedded.local_restore_drill_sh }
}
