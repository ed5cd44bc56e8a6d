internal import ClusterModel

extension UserLogin.Sudo {
    /// The sudo prefix for a command. `-k` makes sudo read the password even if it is cached, so the script never receives it.
    var commandPrefix: String {
        switch self {
        case .withoutPassword: "sudo -n "
        case .password: "sudo -k -S -p '' "
        }
    }

    /// The bytes that must precede all other standard input.
    var input: [UInt8] {
        switch self {
        case .withoutPassword: []
        case .password(let password): password.reveal() + [UInt8(ascii: "\n")]
        }
    }
}
