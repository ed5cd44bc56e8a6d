import Foundation
import TestSupport

/// Helpers for a cluster in private subnets of an existing VPC, with a bastion, a NAT gateway, a DNS record and a spot pool.
extension AWSCluster {
    static let bastion = "\(name)-bastion-1a-1"
    static let dnsName = "api.\(name).example.com"

    /// Creates a VPC with a gateway and a subnet, and a hosted zone, that Slipway doesn't own. Returns the VPC's ID.
    func createForeignVPC() async throws -> String {
        try await python(
            """
            vpc = ec2.create_vpc(CidrBlock="10.9.0.0/16")["Vpc"]["VpcId"]
            ec2.create_subnet(VpcId=vpc, CidrBlock="10.9.0.0/24", AvailabilityZone="us-east-1a")
            gateway = ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
            ec2.attach_internet_gateway(InternetGatewayId=gateway, VpcId=vpc)
            boto3.client("route53").create_hosted_zone(Name="example.com", CallerReference="test")
            print(vpc)
            """
        ).trimmingCharacters(in: .whitespacesAndNewlines)
    }

    /// Creates a VPC with a public and a private subnet in each of two zones. Returns a spec for a cluster in them, in the form of the
    /// Terraform output in docs/reference/aws.md.
    func createForeignSubnets() async throws -> String {
        try await python(
            """
            import json
            vpc = ec2.create_vpc(CidrBlock="10.9.0.0/16")["Vpc"]["VpcId"]
            gateway = ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
            ec2.attach_internet_gateway(InternetGatewayId=gateway, VpcId=vpc)
            def table(subnets, **door):
                id = ec2.create_route_table(VpcId=vpc)["RouteTable"]["RouteTableId"]
                ec2.create_route(RouteTableId=id, DestinationCidrBlock="0.0.0.0/0", **door)
                for subnet in subnets:
                    ec2.associate_route_table(RouteTableId=id, SubnetId=subnet)
            def subnet(zone, number):
                made = ec2.create_subnet(VpcId=vpc, CidrBlock=f"10.9.{number}.0/24", AvailabilityZone=zone)
                return made["Subnet"]["SubnetId"]
            zones = ["us-east-1a", "us-east-1b"]
            outside = {zone: subnet(zone, number) for number, zone in enumerate(zones)}
            inside = {zone: subnet(zone, 10 + number) for number, zone in enumerate(zones)}
            table(outside.values(), GatewayId=gateway)
            address = ec2.allocate_address(Domain="vpc")["AllocationId"]
            nat = ec2.create_nat_gateway(SubnetId=outside[zones[0]], AllocationId=address)["NatGateway"]["NatGatewayId"]
            for id in inside.values():
                table([id], NatGatewayId=nat)
            settings = {
                "vpcID": vpc, "vpcCIDR": "10.9.0.0/16", "topology": "private", "bastionType": "t3.micro", "subnets": inside,
                "publicSubnets": outside}
            access = ["10.0.0.0/8"]
            print(json.dumps({"apiVersion": "slipway.dev/v1alpha1", "kind": "Cluster", "metadata": {"name": "\(Self.name)"}, "spec": {
                "cloud": {"provider": "aws", "aws": settings}, "access": {"api": access, "ssh": access},
                "controlPlane": {"zones": zones[:1], "count": 1}, "pools": [{"name": "nodes", "zones": zones[1:], "count": 1}],
                "assets": {"source": "\(harness.mirror)"}}}))
            """)
    }

    /// Runs the Terraform integration commands from docs/reference/aws.md. A shell function stands in for Terraform.
    func createBesideTerraform(_ output: String) async throws {
        let commands = try Manual.examples("sh", in: "docs/reference/aws.md", under: "Terraform for the network").joined()
        let folder = "\(harness.folder)/terraform"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        let programs = """
            cd "$0"
            slipway() { '\(harness.binary)' "$@"; }
            terraform() { [ "$2" != output ] || echo "$spec"; }
            spec=$(cat)

            """
        try await store.run(
            "bash", ["-euo", "pipefail", "-c", programs + commands, folder], input: Array(output.utf8)
        ).expect(0)
        try await store.expectHealthy(Self.name, wait: "8m")

        struct Shown: Decodable {
            struct Network: Decodable { var ids: [String: String] }
            var network: Network
        }
        let shown = try JSONDecoder().decode(Shown.self, from: Data(contentsOf: URL(filePath: "\(folder)/cluster.json")))
        let group = try await python(
            """
            print(next(g["GroupId"] for g in ec2.describe_security_groups()["SecurityGroups"] if g["GroupName"].endswith("-nodes")))
            """)
        try check(
            shown.network.ids["security group nodes"] == group.trimmingCharacters(in: .whitespacesAndNewlines),
            "Terraform would read: \(shown.network.ids)")
    }

    /// Returns a spec that only allows access from this host.
    func privateSpecification(in vpc: String) -> String {
        """
        apiVersion: slipway.dev/v1alpha1
        kind: Cluster
        metadata: {name: \(Self.name)}
        spec:
          cloud:
            provider: aws
            aws:
              vpcID: \(vpc)
              vpcCIDR: 10.9.128.0/17
              topology: private
              natGateways: one
              bastionType: t3.micro
              dnsName: \(Self.dnsName)
          access: {api: [10.255.255.0/24], ssh: [10.255.255.0/24]}
          controlPlane: {zones: [us-east-1a], count: 1, update: {strategy: replace}}
          pools:
            - {name: nodes, zones: [us-east-1b], count: 1}
            - {name: spare, zones: [us-east-1a], count: 1, spot: true}
          assets: {source: "\(harness.mirror)"}

        """
    }

    /// Checks that only the bastion has a public address, that logins go through it, and that the API has its DNS name.
    func expectPrivate() async throws {
        let machines = try await store.machines(Self.name)
        let shown = machines.filter { $0.accessAddress != nil }.map(\.name)
        try check(shown == [Self.bastion], "\(shown) have a public address")
        for machine in machines {
            let name = try await store.on(machine.name, of: Self.name, "hostname").trimmingCharacters(in: .whitespacesAndNewlines)
            try check(name == machine.name, "a login to \(machine.name) led to \(name)")
        }
        let url = try await store.kubectl(Self.name, "config", "view", "--minify", "-o", "jsonpath={.clusters[0].cluster.server}")
        try check(url == "https://\(Self.dnsName):6443", "the kubeconfig uses \(url)")
        let market = try await python(
            """
            for r in ec2.describe_instances()["Reservations"]:
                for i in (i for i in r["Instances"] if i.get("InstanceLifecycle") == "spot"):
                    print(next(t["Value"] for t in i["Tags"] if t["Key"] == "slipway.dev/machine"))
            """)
        try check(market.split(separator: "\n").map(String.init) == ["\(Self.name)-spare-1a-1"], "spot instances: \(market)")
    }

    /// Checks that a worker in another zone reaches the internet, and only through the NAT gateway.
    func expectEgressThroughNAT() async throws {
        let worker = "\(Self.name)-nodes-1b-1"
        // The bastion serves as a server with a public address in the mock.
        let bastion = try unwrap(
            try await store.machines(Self.name).first { $0.name == Self.bastion }?.accessAddress, "the bastion has no address")
        // Only `access` ranges may connect there, so a rule for the NAT gateway's address shows where the packet came from.
        let address = try await python("print(ec2.describe_nat_gateways()['NatGateways'][-1]['NatGatewayAddresses'][0]['PublicIp'])")
            .trimmingCharacters(in: .whitespacesAndNewlines)
        try await python(
            """
            group = next(g for g in ec2.describe_security_groups()["SecurityGroups"] if g["GroupName"].endswith("-bastion"))
            ec2.authorize_security_group_ingress(GroupId=group["GroupId"], IpPermissions=[{
                "IpProtocol": "tcp", "FromPort": 22, "ToPort": 22, "IpRanges": [{"CidrIp": "\(address)/32"}]}])
            """)
        let probe = "timeout 10 bash -c 'exec 3<>/dev/tcp/\(bastion)/22; head -c 4 <&3'"
        let printed = try await store.on(worker, of: Self.name, probe)
        try check(printed.hasPrefix("SSH-"), "\(worker) does not reach the outside: \(printed)")
        try await python(
            """
            group = next(g for g in ec2.describe_security_groups()["SecurityGroups"] if g["GroupName"].endswith("-bastion"))
            ec2.revoke_security_group_ingress(GroupId=group["GroupId"], IpPermissions=[{
                "IpProtocol": "tcp", "FromPort": 22, "ToPort": 22, "IpRanges": [{"CidrIp": "\(address)/32"}]}])
            """)
        let refused = try await store.on(worker, of: Self.name, "\(probe) || echo closed")
        try check(refused.contains("closed"), "an address that no rule allows can connect")
    }

    /// Checks that a request from a pod range reaches the API and gets a response.
    func expectPodsReachAPI() async throws {
        let machines = try await store.machines(Self.name)
        let controlPlaneNode = try unwrap(machines.control.address, "the control plane node has no address")
        let worker = "\(Self.name)-nodes-1b-1"
        let range = try unwrap(machines.first { $0.name == worker }?.podCIDR, "\(worker) has no pod range")
        let bridge = "\(range.split(separator: ".").prefix(3).joined(separator: ".")).1"
        let status = try await store.on(
            worker, of: Self.name,
            "curl --silent --insecure --max-time 60 --interface \(bridge) --output /dev/null --write-out '%{http_code}' "
                + "https://\(controlPlaneNode):6443/readyz || true")
        try check(status != "000" && !status.isEmpty, "a pod does not reach the API: \(status)")
    }

    /// Checks that a terminated bastion and spot instance are detected and replaced in one run.
    func expectBastionReplaced() async throws {
        let lost = try await store.machines(Self.name).filter { [Self.bastion, "\(Self.name)-spare-1a-1"].contains($0.name) }
        let ids = lost.compactMap { $0.providerID?.split(separator: "/").last.map { "\"\($0)\"" } }.joined(separator: ", ")
        try await python("ec2.terminate_instances(InstanceIds=[\(ids)])")
        try await store.expectProblem(Self.name, at: "machine/\(Self.bastion)")
        try await store.slipway("reconcile", "cluster", Self.name, "--yes").expect(0)
        try await store.expectHealthy(Self.name, wait: "8m")
        let now = try await store.machines(Self.name).filter { $0.status == "running" }.map(\.name)
        try check(now.contains("\(Self.name)-bastion-1a-2") && now.contains("\(Self.name)-spare-1a-2"), "the machines are \(now)")
    }

    /// Rolls the only control plane node, the bastion and the pool `nodes` to new machines.
    func expectAllRolled() async throws {
        let old = Set(try await store.machines(Self.name).filter { $0.status == "running" }.map(\.name))
        for field in ["spec.controlPlane.instanceType", "spec.cloud.aws.bastionType", "spec.pools[nodes].instanceType"] {
            try await store.slipway("set", "cluster", Self.name, "\(field)=t3.large").expect(0)
        }
        try await store.slipway("rolling-update", "cluster", Self.name, "--yes").expect(0)
        try await store.expectHealthy(Self.name, wait: "8m")
        let new = Set(try await store.machines(Self.name).filter { $0.status == "running" }.map(\.name))
        try check(new.count == old.count && new.intersection(old) == ["\(Self.name)-spare-1a-2"], "from \(old) to \(new)")
    }

    /// Returns the hosted zone's records, which the account listing omits.
    func records() async throws -> String {
        try await python(
            """
            dns = boto3.client("route53")
            for zone in dns.list_hosted_zones()["HostedZones"]:
                for r in dns.list_resource_record_sets(HostedZoneId=zone["Id"])["ResourceRecordSets"]:
                    print(r["Type"], r["Name"])
            """)
    }
}
