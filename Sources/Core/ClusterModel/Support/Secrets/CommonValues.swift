import Foundation

/// Values that Slipway and Kubernetes print anyway. Hiding one would garble ordinary output, and the gaps would give it away.
public enum CommonValues {
    public static func contains(_ value: String) -> Bool {
        // The patterns are slow, and only short values can match them.
        guard value.utf8.count <= 64 else { return false }
        let text = value.trimmingCharacters(in: .whitespacesAndNewlines)
        return text.utf8.count < 4 || words.contains(text.lowercased()) || terms.contains(text) || isNumeric(text) || isSystemName(text)
    }

    /// A port, quantity, duration, version or address.
    private static func isNumeric(_ text: String) -> Bool {
        guard text.utf8.prefix(2).contains(where: { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }) else { return false }
        return text.wholeMatch(of: /v?[0-9]{1,5}([.:\/][0-9]{1,5}){0,4}([KMGT]i?|ms|[mshd%])?/) != nil
    }

    /// A path without digits, or a label of Kubernetes or Slipway.
    private static func isSystemName(_ text: String) -> Bool {
        guard text.utf8.contains(UInt8(ascii: "/")) else { return false }
        return text.wholeMatch(of: /(([a-z.\-]+\.)?(kubernetes\.io|k8s\.io|slipway\.dev))?\/[a-z._\/\-]*/) != nil
    }

    /// Kubernetes' kinds and reasons, and the phrases of its errors.
    private static let terms = Set(
        """
        BackOff BestEffort Burstable ClusterFirst ClusterRole ClusterRoleBinding Completed ContainerCreating CrashLoopBackOff
        CreateContainerConfigError CustomResourceDefinition DoNotSchedule ErrImagePull Forbidden Guaranteed HorizontalPodAutoscaler
        ImagePullBackOff IngressClass NetworkPolicy NotReady OOMKilled Opaque OrderedReady Parallel PersistentVolume PersistentVolumeClaim
        PodDisruptionBudget PriorityClass ReadWriteMany ReplicaSet RoleBinding RuntimeDefault ScheduleAnyway ServiceAccount ServiceMonitor
        StorageClass Terminating Unschedulable addons exec killed stderr stdin stdout
        """.split(whereSeparator: \.isWhitespace).map(String.init) + ["not found", "not ready", "timed out"])

    /// The words that are frequent in Slipway's messages, and Kubernetes' usual choices.
    private static let words: Set<String> = Set(
        """
        absent accept access account active add-on add-ons addon address addresses admin after again agent allow already also
        always amd64 annotations another answer apis apiserver application applications applied apply apps archive arm64
        authorities auto available back backup backups balancer balancers baseline bastion batch because been before belongs
        between binaries both bring bucket bundle cache cannot cause certificate certificates change changed changes changing
        characters chart check checking choose cidr claim client cloud cluster cluster-autoscaler clusterip clusters command
        config configmap configuration container containerd containers content control control-plane controller copy coredns could
        count create created creating critical cronjob current daemonset damaged data database debug default delete deleted
        deleting deployment describe description differ digest disabled disk docker does done down downtime drain duration each
        earlier edit effect empty enabled encrypted endpoint entry equal error etcd even event events every evicted example
        existing exists expected export external failed false field fields file files finish firewall first flags folder force
        format free from gets give given gone group have health healthy helm here hetzner hint holds hook host hosts http https
        ifnotpresent image images inactive info ingress input install installed instance instead internal interrupted into ipv4
        ipv6 issuer items itself joined journal json keep keeper keeps keys kind known kube-apiserver kube-controller-manager
        kube-dns kube-proxy kube-scheduler kube-system kubeconfig kubectl kubelet kubernetes label labels last later latest least
        leave left level limit line linux list lists load loadbalancer local localhost lock login logs long longer loss lost
        machine machines main make manager manifests master match member members memory message metadata metrics mirror missing
        monitoring more most move moved moving must name named names namespace namespaces need needed needs network never newer
        newest next node nodeport nodes noexecute none normal noschedule nothing notice null number object objects once onfailure
        only open operator options other others outcome output outside over package part pass passphrase password patch path pause
        pending place plan plane planned planning pods policy pool pools port prefix preview print private privileged problem
        production provider proxy public quorum range ranges reach reachable read reading readwriteonce ready reason reboot
        reconcile record recover recovery recreate region registry release releases remaining remedy remove removed removing
        repair replace replaced replicas report repository request requests resource resources restart restore restricted result
        retain retry role roll rollback rolling rolling-update rollingupdate root rotate route running runs same save scheduler
        second secret secrets security serve server servers service services settings show since size skipped slipway snapshot
        source spec spot spread stable staging standard start started starting starts state statefulset status stay stays step
        steps still stop stopped storage store stored strategy subnet subnets succeeded such summary supported system systemctl
        table tags taint taints take template test text than that their them then there these they this those time timeout token
        tokens total true tunnel type unchanged unfinished unhealthy uninstall unknown unreachable until update upgrade used user
        users uses valid validate value values version view volume volumes wait waiting waits warn warning warnings webhook were
        what when where whether which while will with within without worker workers would write written yaml your zone zones
        """.split(whereSeparator: \.isWhitespace).map(String.init))
}
