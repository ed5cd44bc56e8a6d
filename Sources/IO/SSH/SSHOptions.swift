/// Timeouts and limits for SSH connections.
public struct SSHOptions: Sendable {
    /// The total time that one call may spend connecting, including retries and pauses. The call's own timeout can shorten it. Callers that
    /// wait for a machine to boot must call again.
    public var connectBudget: Duration
    /// The TCP connect timeout of one attempt. For a user-provided host that has never accepted a connection and isn't a jump host, it is
    /// also roughly the limit for all attempts together.
    public var connectTimeout: Duration
    /// The timeout for the banner, key exchange, host key check and login together. An open connection that takes longer than this to start
    /// a command is considered dead.
    public var handshakeTimeout: Duration
    /// The interval between keep-alives on an idle connection.
    public var keepAliveInterval: Duration
    /// The time without acknowledgements after which a connection is considered dead.
    public var deadPeerTimeout: Duration
    /// The time after which an unused connection is closed.
    public var idleLimit: Duration
    /// The maximum number of bytes that a script may write to each of stdout and stderr.
    public var outputLimit: Int

    public init(
        connectBudget: Duration = .seconds(15), connectTimeout: Duration = .seconds(5), handshakeTimeout: Duration = .seconds(10),
        keepAliveInterval: Duration = .seconds(15), deadPeerTimeout: Duration = .seconds(30), idleLimit: Duration = .seconds(300),
        outputLimit: Int = 16 << 20
    ) {
        self.connectBudget = connectBudget
        self.connectTimeout = connectTimeout
        self.handshakeTimeout = handshakeTimeout
        self.keepAliveInterval = keepAliveInterval
        self.deadPeerTimeout = deadPeerTimeout
        self.idleLimit = idleLimit
        self.outputLimit = outputLimit
    }
}
