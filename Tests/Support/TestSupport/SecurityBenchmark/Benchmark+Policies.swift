/// 5: what is inside the cluster, all of it manual. Slipway's own part of it is two role bindings and one ConfigMap.
extension Benchmark {
    static let policies: [BenchmarkCheck] = [
        BenchmarkCheck(
            "5.1.1", "cluster-admin where needed",
            "bound to Kubernetes' own group `system:masters`, and to the people and groups that the spec calls `admin`"),
        BenchmarkCheck("5.1.2", "little access to Secrets", "who is only logged in reads none; roles are yours"),
        BenchmarkCheck("5.1.3", "no wildcards in roles", "add-ons have none, but for `load-balancer` on local machines, as MetalLB does"),
        BenchmarkCheck("5.1.4", "few may create pods", "who is only logged in may not; roles are yours"),
        BenchmarkCheck("5.1.5", "default service accounts aren't used", "Slipway uses none", .users),
        BenchmarkCheck("5.1.6", "service account tokens only where needed", "of what Slipway installs, only add-ons have one", .users),
        BenchmarkCheck(
            "5.1.7", "system:masters is avoided",
            "the admin kubeconfig is in this group, for 18 hours; give other users roles", .deviates),
        BenchmarkCheck("5.1.8", "few may bind, impersonate or escalate", "Slipway gives nobody these rights", .users),
        BenchmarkCheck("5.1.9", "few may create persistent volumes", "of what Slipway installs, only the add-on `storage` may", .users),
        BenchmarkCheck("5.1.10", "who may go through nodes' proxy", "the API server's own user and `system:masters`"),
        BenchmarkCheck("5.1.11", "who approves certificates", "nodes get their own client certificate renewed, nothing else"),
        BenchmarkCheck("5.1.12", "few may configure webhooks", "Slipway gives nobody this right", .users),
        BenchmarkCheck("5.1.13", "few may create tokens", "Slipway gives nobody this right", .users),
        BenchmarkCheck(
            "5.2.1", "a policy for pods", "label your namespaces for Pod Security, which Kubernetes has from 1.23 on", .users),
        BenchmarkCheck("5.2.2", "privileged containers", "Pod Security", .users),
        BenchmarkCheck("5.2.3", "the host's processes", "Pod Security", .users),
        BenchmarkCheck("5.2.4", "the host's IPC", "Pod Security", .users),
        BenchmarkCheck("5.2.5", "the host's network", "Pod Security", .users),
        BenchmarkCheck("5.2.6", "privilege escalation", "Pod Security", .users),
        BenchmarkCheck("5.2.7", "root containers", "Pod Security", .users),
        BenchmarkCheck("5.2.8", "NET_RAW", "Pod Security", .users),
        BenchmarkCheck("5.2.9", "capabilities", "Pod Security", .users),
        BenchmarkCheck("5.2.10", "Windows host processes", "there are no Windows nodes", .users),
        BenchmarkCheck("5.2.11", "host paths", "Pod Security", .users),
        BenchmarkCheck("5.2.12", "host ports", "Pod Security", .users),
        BenchmarkCheck(
            "5.3.1", "network policies are supported", "from 1.33 on, the add-on `network-policy-enforcer` enforces them", .users),
        BenchmarkCheck("5.3.2", "every namespace has network policies", "see 5.3.1", .users),
        BenchmarkCheck("5.4.1", "Secrets as files, not as variables", "depends on your pods", .users),
        BenchmarkCheck("5.4.2", "an external store for Secrets", "consider one", .users),
        BenchmarkCheck("5.5.1", "images only from trusted places", "use `registries` and an admission controller", .users),
        BenchmarkCheck("5.6.1", "namespaces separate applications", "depends on your objects", .users),
        BenchmarkCheck("5.6.2", "seccomp in pods", "from 1.25 on by default, see 4.2.14", .users),
        BenchmarkCheck("5.6.3", "pods have security contexts", "depends on your pods", .users),
        BenchmarkCheck("5.6.4", "the default namespace isn't used", "Slipway puts nothing there", .users),
    ]
}
