/// Something that goes wrong in a real cluster, and what `validate` has to make of it.
struct Incident: Sendable {
    enum Place { case api, controlPlane, worker }

    var title: String
    /// Where the scripts run. In them, `$NODE` and `$OTHER` are the workers' names, and `$RANGE` is the first one's pod range.
    var place: Place
    var cause: String
    /// Part of the first root problem's line, or of a warning's if the cluster stays healthy.
    var line: String
    var isWarning = false
    /// Part of the remedy's commands that are run as printed.
    var command: String
    /// The repair of an incident whose remedy only shows what to change.
    var manualRepair: String?

    private static func frozen(_ unit: String, on place: Place, line: String) -> Incident {
        Incident(
            title: "a hung \(unit)", place: place, cause: "systemctl kill --kill-whom main --signal STOP \(unit)", line: line,
            command: "restart \(unit)")
    }

    private static func taints(_ title: String, _ cause: String, line: String, isWarning: Bool = false) -> Incident {
        Incident(title: title, place: .api, cause: cause, line: line, isWarning: isWarning, command: "taint nodes")
    }

    private static let certificate = "/var/lib/kubelet/pki/kubelet-client-current.pem"
    private static let outOfService = "node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"
    private static let autoscaler = "ToBeDeletedByClusterAutoscaler=$(date +%s):NoSchedule"
    private static let nodePortRule = "PREROUTING -p tcp --dport 30000:32767 -j DROP"

    static let all: [Incident] = [
        Incident(
            title: "a firewall on the node ports", place: .worker, cause: "iptables -w -t raw -I \(nodePortRule)",
            line: "node/$NODE: its node port 30080", command: "iptables-save", manualRepair: "iptables -w -t raw -D \(nodePortRule)"),
        Incident(
            title: "a crashing application", place: .api, cause: "k set env deployment/web CRASH=yes; k delete replicasets -l app=web",
            line: "the published Service default/web has no ready pod", isWarning: true, command: "get pods",
            manualRepair: "k set env deployment/web CRASH-"),
        Incident(
            title: "a wrong target port", place: .api, cause: "k get service web -o yaml | sed s/8080/8081/ | k replace -f -",
            line: "leads to port 8081, on which its ready pod", isWarning: true, command: "describe service",
            manualRepair: "k get service web -o yaml | sed s/8081/8080/ | k replace -f -"),
        taints("ordinary taints", "k taint node $NODE $OTHER hold=yes:NoSchedule", line: "no node of pool nodes takes pods"),
        taints("the autoscaler's taints", "k taint node $NODE $OTHER \(autoscaler)", line: "ToBeDeletedByClusterAutoscaler"),
        taints("two kinds of taint", "k taint node $NODE \(autoscaler); k taint node $OTHER hold=yes:NoSchedule", line: "no node of pool"),
        taints("all workers out of service", "k taint node $NODE $OTHER \(outOfService); sleep 5", line: "out-of-service"),
        taints("a worker out of service", "k taint node $NODE \(outOfService)", line: "$NODE is ready, but takes no pods", isWarning: true),
        Incident(title: "a cordon", place: .api, cause: "k cordon $NODE", line: "node/$NODE: the node is cordoned", command: "uncordon"),
        Incident(
            title: "four controllers' bindings", place: .api,
            cause: "for c in node-controller generic-garbage-collector service-account-controller cronjob-controller; do "
                + "k delete clusterrolebinding system:controller:$c; done",
            line: "system:controller:cronjob-controller, system:controller:generic-garbage-collector", command: "restart kube-apiserver"),
        Incident(
            title: "the EndpointSlice controller's binding", place: .api,
            cause: "k delete clusterrolebinding system:controller:endpointslice-controller", line: "endpointslice-controller",
            command: "restart kube-apiserver"),
        Incident(
            title: "Slipway's own binding", place: .api, cause: "k delete clusterrolebinding slipway:kubelet-certificate-rotation",
            line: "slipway:kubelet-certificate-rotation was deleted", command: "create clusterrolebinding"),
        Incident(
            title: "a foreign kubelet certificate", place: .worker,
            cause: "cd /var/lib/kubelet/pki; openssl req -x509 -newkey rsa:2048 -nodes -days 300 -keyout key -out foreign.pem "
                + "-subj /O=system:nodes/CN=system:node:$NODE; cat key >>foreign.pem; ln -sf foreign.pem \(certificate); systemctl restart kubelet",
            line: "host/$NODE: kubelet's client certificate", command: "update cluster"),
        Incident(
            title: "an empty kubelet certificate", place: .worker, cause: ": >\(certificate); systemctl restart kubelet",
            line: "host/$NODE: kubelet's client certificate", command: "update cluster"),
        frozen("containerd", on: .worker, line: "node/$NODE: containerd runs, but doesn't respond"),
        frozen("kube-proxy", on: .worker, line: "node/$NODE: kube-proxy fails its health check"),
        frozen("kube-controller-manager", on: .controlPlane, line: "kube-controller-manager: it runs, but fails its health check"),
        Incident(
            title: "a typo in the Corefile", place: .api, cause: #"k -n kube-system patch cm coredns -p '{"data":{"Corefile":"typo"}}'"#,
            line: "kube-system/coredns was edited", isWarning: true, command: "--reset-addon"),
        Incident(
            title: "DNS scaled to 0", place: .api, cause: "k -n kube-system scale deployment coredns --replicas 0", line: "addon/dns: ",
            command: "dns"),
        Incident(
            title: "a deleted DNS Service", place: .api, cause: "k -n kube-system delete service kube-dns; sleep 2",
            line: "addon/dns: objects were deleted", command: "update cluster"),
        Incident(
            title: "leaked pod addresses", place: .worker,
            cause: "cd /var/lib/cni/networks/slipway; for n in $(seq 2 254); do f=${RANGE%.*}.$n; [ -e $f ] || echo gone$n >$f; done; "
                + "touch -d '1 hour ago' *", line: "host/$NODE: all pod addresses", command: "slipway ssh"),
        Incident(
            title: "a small MTU", place: .worker,
            cause: "ip link show host0 | awk '{print $5; exit}' >/tmp/mtu; ip link set host0 mtu 1300",
            line: "node/$NODE: full-size packets", command: "ip link", manualRepair: "ip link set host0 mtu $(cat /tmp/mtu)"),
        Incident(
            title: "a policy without an enforcer", place: .api,
            cause: "echo '{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny}, spec: {podSelector: {}}}' "
                + "| sed '1i ---' | k apply -f -",
            line: "nothing enforces the network policies of default", isWarning: true, command: "nothing",
            manualRepair: "k delete networkpolicy deny"),
        Incident(
            title: "a full etcd", place: .controlPlane,
            cause: """
                script=/opt/slipway/libexec/slipway-etcd-start; cp -p $script /tmp/start
                sed -i 's/quota-backend-bytes=$quota/quota-backend-bytes=100000/' $script; systemctl restart etcd
                timeout 60 sh -c 'until etcdctl alarm list | grep -q NOSPACE; do sleep 1; done'
                cp -p /tmp/start $script; systemctl restart etcd; sleep 35
                """, line: "NOSPACE", command: "slipway ssh"),
    ]
}
