/// Section 5: in-cluster policies, all of them manual checks. Slipway itself only adds two role bindings and one ConfigMap.
extension Benchmark {
    static let policies: [BenchmarkCheck] = [
        BenchmarkCheck(
            "5.1.1", "cluster-admin only where needed",
            "bound to Kubernetes' own group `system:masters`, and to users and groups with the role `admin` in the spec"),
        BenchmarkCheck("5.1.2", "limit access to Secrets", "users without a role can't read any; you define the roles"),
        BenchmarkCheck("5.1.3", "no wildcards in roles", "only `load-balancer` (MetalLB) on local machines has any"),
        BenchmarkCheck("5.1.4", "limit who can create pods", "users without a role can't; you define the roles"),
        BenchmarkCheck("5.1.5", "default service accounts aren't used", "Slipway uses none", .users),
        BenchmarkCheck("5.1.6", "service account tokens only where needed", "Slipway only mounts them in add-ons", .users),
        BenchmarkCheck(
            "5.1.7", "system:masters is avoided",
            "the admin kubeconfig is in this group and is valid for 18 hours; give other users roles", .deviates),
        BenchmarkCheck("5.1.8", "limit who can bind, impersonate or escalate", "Slipway doesn't grant these permissions", .users),
        BenchmarkCheck("5.1.9", "limit who can create persistent volumes", "Slipway only grants this to the `storage` add-on", .users),
        BenchmarkCheck("5.1.10", "limit access to the node proxy", "the API server's own user and `system:masters`"),
        BenchmarkCheck("5.1.11", "limit who can approve certificates", "nodes can only renew their own client certificate"),
        BenchmarkCheck("5.1.12", "limit who can configure webhooks", "Slipway doesn't grant this permission", .users),
        BenchmarkCheck("5.1.13", "limit who can create tokens", "Slipway doesn't grant this permission", .users),
        BenchmarkCheck(
            "5.2.1", "a pod security policy is enforced", "label your namespaces for Pod Security admission",
            .users),
        BenchmarkCheck("5.2.2", "limit privileged containers", "use Pod Security admission", .users),
        BenchmarkCheck("5.2.3", "limit use of `hostPID`", "use Pod Security admission", .users),
        BenchmarkCheck("5.2.4", "limit use of `hostIPC`", "use Pod Security admission", .users),
        BenchmarkCheck("5.2.5", "limit use of `hostNetwork`", "use Pod Security admission", .users),
        BenchmarkCheck("5.2.6", "limit privilege escalation", "use Pod Security admission", .users),
        BenchmarkCheck("5.2.7", "limit root containers", "use Pod Security admission", .users),
        BenchmarkCheck("5.2.8", "limit use of `NET_RAW`", "use Pod Security admission", .users),
        BenchmarkCheck("5.2.9", "limit capabilities", "use Pod Security admission", .users),
        BenchmarkCheck("5.2.10", "limit Windows HostProcess containers", "there are no Windows nodes", .users),
        BenchmarkCheck("5.2.11", "limit `hostPath` volumes", "use Pod Security admission", .users),
        BenchmarkCheck("5.2.12", "limit host ports", "use Pod Security admission", .users),
        BenchmarkCheck(
            "5.3.1", "network policies are supported", "the `network-policy-enforcer` add-on enforces them", .users),
        BenchmarkCheck("5.3.2", "every namespace has network policies", "see 5.3.1", .users),
        BenchmarkCheck("5.4.1", "Secrets are mounted as files, not environment variables", "depends on your pods", .users),
        BenchmarkCheck("5.4.2", "Secrets are kept in an external store", "consider using one", .users),
        BenchmarkCheck("5.5.1", "images come only from trusted registries", "use `registries` and an admission controller", .users),
        BenchmarkCheck("5.6.1", "namespaces separate applications", "depends on your objects", .users),
        BenchmarkCheck("5.6.2", "pods use seccomp", "on by default", .users),
        BenchmarkCheck("5.6.3", "pods have security contexts", "depends on your pods", .users),
        BenchmarkCheck("5.6.4", "the default namespace isn't used", "Slipway puts nothing there", .users),
    ]
}
