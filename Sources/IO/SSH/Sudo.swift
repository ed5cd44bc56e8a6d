internal import ClusterModel

extension PersonalLogin.Sudo {
    /// What stands before a command. `-k` makes sudo read the password even if it remembers one, so that it is never left to the script.
    var commandPrefix: String {
        switch self {
        case .withoutPassword: "sudo -n "
        case .password: "sudo -k -S -p '' "
        }
    }

    /// What standard input begins with.
    var input: [UInt8] {
        switch self {
        case .withoutPassword: []
        case .password(let password): password.reveal() + [UInt8(ascii: "\n")]
        }
    }
}
