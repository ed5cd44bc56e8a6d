public import ClusterModel

/// Renders the network of an AWS cluster as a Terraform configuration, whose output is the cluster's spec for that network. It omits
/// security groups, roles, load balancers and machines: Slipway keeps changing those, and Terraform would undo the changes.
public enum TerraformNetwork {
    /// Returns the file's first line, by which Slipway recognizes the file later.
    public static func title(_ cluster: String) -> String { "# The network of the cluster \(cluster), written by Slipway." }

    /// - Throws: `.usage` if Slipway wouldn't create an AWS network for the cluster.
    public static func configuration(for cluster: Cluster) throws -> String {
        guard let aws = cluster.spec.cloud.aws else {
            throw refusal(cluster, "Terraform output is only available for clusters on AWS", hint: "leave out --target")
        }
        guard aws.subnets == nil else {
            throw refusal(cluster, "its spec names subnets that exist: Slipway creates no network for it", hint: "leave out aws.subnets")
        }
        let network = try DesiredAWSNetwork(cluster.spec)
        let text = [
            head(cluster.name, region: aws.region), vpc(network, name: cluster.name), subnets(network, name: cluster.name),
            network.isPrivate ? privateRoutes(network, name: cluster.name) : "", publicRoutes(network, name: cluster.name),
            output(cluster, network),
        ]
        return text.filter { !$0.isEmpty }.joined(separator: "\n")
    }

    private static func refusal(_ cluster: Cluster, _ cause: String, hint: Advice) -> SlipwayError {
        SlipwayError(.usage, at: Address(.cluster, cluster.name), doing: "writing its network for Terraform", cause: cause, hint: hint)
    }

    private static func head(_ name: String, region: String) -> String {
        """
        \(title(name))
        # The next plan overwrites this file. What you add is safe in other files of this folder.

        terraform {
          required_providers {
            aws = {
              source  = "hashicorp/aws"
              version = ">= 5.0"
            }
          }
        }

        provider "aws" {
          region = \(HCLValue.quoted(region))
        }

        """
    }

    private static func vpc(_ network: DesiredAWSNetwork, name: String) -> String {
        if let shared = network.sharedVPC {
            return """
                data "aws_vpc" "cluster" {
                  id = \(HCLValue.quoted(shared))
                }

                data "aws_internet_gateway" "cluster" {
                  filter {
                    name   = "attachment.vpc-id"
                    values = [data.aws_vpc.cluster.id]
                  }
                }

                """
        }
        return """
            resource "aws_vpc" "cluster" {
              cidr_block           = "\(network.vpcCIDR)"
              enable_dns_hostnames = true
              tags                 = { Name = "\(name)" }
            }

            resource "aws_internet_gateway" "cluster" {
              vpc_id = aws_vpc.cluster.id
              tags   = { Name = "\(name)" }
            }

            """
    }

    /// Returns the prefix for a reference to the VPC or its gateway.
    private static func owner(_ network: DesiredAWSNetwork) -> String { network.sharedVPC == nil ? "" : "data." }

    private static func subnets(_ network: DesiredAWSNetwork, name: String) -> String {
        AWSSubnetUse.allCases.map { use in
            let subnets = network.subnets.filter { $0.use == use }
            guard !subnets.isEmpty else { return "" }
            let suffix = use == .edge ? "-public" : ""
            let role = network.isPrivate && use == .machines ? "internal-elb" : "elb"
            return """
                resource "aws_subnet" "\(resource(use))" {
                  for_each = \(HCLValue.object(subnets.map { ($0.zone, .text($0.text)) }).text(depth: 1))

                  vpc_id            = \(owner(network))aws_vpc.cluster.id
                  availability_zone = each.key
                  cidr_block        = each.value
                  tags              = { Name = "\(name)-${each.key}\(suffix)", "kubernetes.io/role/\(role)" = "1" }
                }

                """
        }.filter { !$0.isEmpty }.joined(separator: "\n")
    }

    private static func resource(_ use: AWSSubnetUse) -> String { use == .edge ? "public" : "machines" }

    /// Renders a route table for each zone, which points to the zone's NAT gateway or to the shared one.
    private static func privateRoutes(_ network: DesiredAWSNetwork, name: String) -> String {
        let zones = HCLValue.list(network.natZones.map { .text($0) }).text(depth: 1)
        let gateway = network.natZones.count == 1 ? HCLValue.quoted(network.natZones[0]) : "each.key"
        return """
            resource "aws_eip" "nat" {
              for_each = toset(\(zones))

              domain = "vpc"
              tags   = { Name = "\(name)-${each.key}" }
            }

            resource "aws_nat_gateway" "cluster" {
              for_each = aws_eip.nat

              allocation_id = each.value.id
              subnet_id     = aws_subnet.public[each.key].id
              tags          = { Name = "\(name)-${each.key}" }
              depends_on    = [\(owner(network))aws_internet_gateway.cluster]
            }

            resource "aws_route_table" "machines" {
              for_each = aws_subnet.machines

              vpc_id = \(owner(network))aws_vpc.cluster.id
              tags   = { Name = "\(name)-${each.key}" }
            }

            # Slipway adds routes to pods: leave each route a resource of its own.
            resource "aws_route" "machines" {
              for_each = aws_route_table.machines

              route_table_id         = each.value.id
              destination_cidr_block = "0.0.0.0/0"
              nat_gateway_id         = aws_nat_gateway.cluster[\(gateway)].id
            }

            resource "aws_route_table_association" "machines" {
              for_each = aws_subnet.machines

              subnet_id      = each.value.id
              route_table_id = aws_route_table.machines[each.key].id
            }

            """
    }

    private static func publicRoutes(_ network: DesiredAWSNetwork, name: String) -> String {
        let subnets = resource(network.isPrivate ? .edge : .machines)
        let note = network.isPrivate ? "" : "# Slipway adds routes to pods: leave each route a resource of its own.\n"
        return """
            resource "aws_route_table" "public" {
              vpc_id = \(owner(network))aws_vpc.cluster.id
              tags   = { Name = "\(name)-public" }
            }

            \(note)resource "aws_route" "public" {
              route_table_id         = aws_route_table.public.id
              destination_cidr_block = "0.0.0.0/0"
              gateway_id             = \(owner(network))aws_internet_gateway.cluster.id
            }

            resource "aws_route_table_association" "public" {
              for_each = aws_subnet.\(subnets)

              subnet_id      = each.value.id
              route_table_id = aws_route_table.public.id
            }

            """
    }

    private static func output(_ cluster: Cluster, _ network: DesiredAWSNetwork) -> String {
        func ids(_ use: AWSSubnetUse) -> HCLValue {
            .expression("{ for zone, subnet in aws_subnet.\(resource(use)) : zone => subnet.id }")
        }
        // Terraform now manages the NAT gateways.
        let changes: [(String, HCLValue?)] = [
            ("vpcID", .expression("\(owner(network))aws_vpc.cluster.id")), ("subnets", ids(.machines)),
            ("publicSubnets", network.isPrivate ? ids(.edge) : nil), ("natGateways", nil),
        ]
        let spec = changes.reduce(HCLValue(cluster.written)) { $0.setting(["spec", "cloud", "aws", $1.0], to: $1.1) }
        let routes = ["public"] + (network.isPrivate ? ["machines"] : [])
        let dependencies = routes.flatMap { ["aws_route.\($0)", "aws_route_table_association.\($0)"] }.joined(separator: ", ")
        return """
            # terraform output -json cluster | slipway apply -f -
            output "cluster" {
              value = \(spec.text(depth: 1))
              depends_on = [\(dependencies)]
            }

            """
    }
}
