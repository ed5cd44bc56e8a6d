import ClusterModel
import Foundation

/// Converts access rules, credentials and the API's DNS name.
extension Conversion {
    /// The maximum number of API and SSH ranges that fit in a security group together.
    private static let maxRanges = 48

    mutating func convertAccess() {
        let forSSH = min(max(old["sshAccess"].children.count, 1), Self.maxRanges / 2)
        if !input.isOnHetzner {
            aws.apiPrefixLists = convertPrefixLists(of: "kubernetesApiAccess", to: "aws.apiPrefixLists")
            aws.sshPrefixLists = convertPrefixLists(of: "sshAccess", to: "aws.sshPrefixLists")
        }
        let api = convertSources(of: "kubernetesApiAccess", to: "access.api", limit: Self.maxRanges - forSSH, beside: aws.apiPrefixLists)
        let ssh = convertSources(of: "sshAccess", to: "access.ssh", limit: Self.maxRanges - api.count, beside: aws.sshPrefixLists)
        cluster.spec.access = AccessSpec(api: api, ssh: ssh)
        if (api + ssh).contains(IPv4CIDR.everywhere) {
            notes.append("access allows 0.0.0.0/0, as the old cluster did: list your own ranges, or run create with --open-to-world")
        }
        convertKeys()
        convertIssuer()
        if !input.isOnHetzner { convertAPIName() }
    }

    private mutating func convertPrefixLists(of key: String, to place: String) -> [String]? {
        var ids: [String] = []
        for item in old[key].children {
            guard let id = item.text, AWSID.isPrefixList(id) else { continue }
            if !ids.contains(id) { ids.append(id) }
            ledger.record(item, .carried(place))
        }
        return ids.isEmpty ? nil : ids
    }

    private mutating func convertSources(of key: String, to place: String, limit: Int, beside prefixLists: [String]?) -> [IPv4CIDR] {
        var ranges: [IPv4CIDR] = []
        for item in old[key].children {
            guard let text = item.text, !AWSID.isPrefixList(text) else { continue }
            if text == "::/0" {
                ledger.record(item, .changed("dropped: the cluster has no IPv6 addresses"))
            } else if let range = item.range {
                if !ranges.contains(range), ranges.count < limit { ranges.append(range) }
                let firewall = input.isOnHetzner ? "the firewall" : "a security group"
                let full = Verdict.lost("\(firewall) has no room for more ranges: list fewer, wider ones in \(place)")
                ledger.record(item, ranges.contains(range) ? .carried(place) : full)
            } else {
                ledger.record(item, .lost("this is neither an IPv4 range nor the id of a prefix list: list ranges in \(place)"))
            }
        }
        guard ranges.isEmpty, prefixLists == nil else { return ranges }
        let own: IPv4CIDR = cluster.spec.cloud.hetzner?.cidr ?? aws.vpcCIDR
        choose("\(place) has only the cluster's own range, \(own): add the one that you run Slipway from", for: key)
        return [own]
    }

    private mutating func convertKeys() {
        for credential in input.all(.sshKey) {
            let field = credential.spec["publicKey"]
            let key = (field.text ?? "").trimmingCharacters(in: .whitespacesAndNewlines)
            if let validationError = Self.validationError(to: { $0.spec.access.sshPublicKeys = [key] }) {
                ledger.record(field, .lost(validationError))
                continue
            }
            if !cluster.spec.access.sshPublicKeys.contains(key) { cluster.spec.access.sshPublicKeys.append(key) }
            ledger.record(field, .carried("access.sshPublicKeys: it logs in as root"))
        }
    }

    private mutating func convertIssuer() {
        let server = old["kubeAPIServer"]
        guard let issuer = server["oidcIssuerURL"].text, let client = server["oidcClientID"].text else { return }
        // `sub` is the API server's default, which differs from Slipway's.
        var oidc = OIDCSpec(issuer: issuer, clientID: client, usernameClaim: server["oidcUsernameClaim"].text ?? "sub")
        if let claim = server["oidcGroupsClaim"].text { oidc.groupsClaim = claim }
        let fields = ["oidcIssuerURL", "oidcClientID", "oidcUsernameClaim", "oidcGroupsClaim"].map { server[$0] }
        guard Self.validationError(to: { $0.spec.access.oidc = oidc }) == nil else {
            // Don't use the validation message, which could repeat a URL that contains a password.
            for field in fields { ledger.record(field, .lost("the issuer, client or a claim is not valid: set access.oidc yourself")) }
            return
        }
        cluster.spec.access.oidc = oidc
        for field in fields { ledger.record(field, .carried("access.oidc")) }
        for (key, claim) in [("Username", oidc.usernameClaim), ("Groups", oidc.groupsClaim)] {
            if server["oidc\(key)Claim"].text == nil {
                choose("access.oidc.\(key.lowercased())Claim is \(claim)", for: "kubeAPIServer.oidc\(key)Claim")
            }
            let prefix = server["oidc\(key)Prefix"]
            ledger.list(prefix, of: input.cluster, prefix.text == "oidc:" ? .carried("access.oidc") : .changed("the prefix is oidc:"))
        }
        ledger.record(server["oidcCAFile"], .lost("the file is not in the spec: put its text into access.oidc.certificateAuthority"))
        notes.append("users and groups of the issuer have the prefix oidc: here. Change role bindings that use another prefix")
    }

    /// Never sets `aws.dnsName`, because the old cluster owns that record until it is deleted.
    private mutating func convertAPIName() {
        let field = old["masterPublicName"]
        guard let name = field.text else { return }
        var note = "the API has its load balancer's name, and port 6443 instead of 443"
        // Gossip names aren't in any DNS zone.
        if !name.hasSuffix(".k8s.local") {
            note += ". Set aws.dnsName to \(TerminalText.clean(name)) only once the old cluster is gone: kops deletes that record"
        }
        ledger.record(field, .changed(note))
    }
}
