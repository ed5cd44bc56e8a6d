# The network of the cluster demo, written by Slipway.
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
  region = "us-east-1"
}

resource "aws_vpc" "cluster" {
  cidr_block           = "172.20.0.0/16"
  enable_dns_hostnames = true
  tags                 = { Name = "demo" }
}

resource "aws_internet_gateway" "cluster" {
  vpc_id = aws_vpc.cluster.id
  tags   = { Name = "demo" }
}

resource "aws_subnet" "machines" {
  for_each = {
    us-east-1a = "172.20.0.0/20"
    us-east-1b = "172.20.16.0/20"
  }

  vpc_id            = aws_vpc.cluster.id
  availability_zone = each.key
  cidr_block        = each.value
  tags              = { Name = "demo-${each.key}", "kubernetes.io/role/internal-elb" = "1" }
}

resource "aws_subnet" "public" {
  for_each = {
    us-east-1a = "172.20.240.0/24"
    us-east-1b = "172.20.241.0/24"
  }

  vpc_id            = aws_vpc.cluster.id
  availability_zone = each.key
  cidr_block        = each.value
  tags              = { Name = "demo-${each.key}-public", "kubernetes.io/role/elb" = "1" }
}

resource "aws_eip" "nat" {
  for_each = toset(["us-east-1a", "us-east-1b"])

  domain = "vpc"
  tags   = { Name = "demo-${each.key}" }
}

resource "aws_nat_gateway" "cluster" {
  for_each = aws_eip.nat

  allocation_id = each.value.id
  subnet_id     = aws_subnet.public[each.key].id
  tags          = { Name = "demo-${each.key}" }
  depends_on    = [aws_internet_gateway.cluster]
}

resource "aws_route_table" "machines" {
  for_each = aws_subnet.machines

  vpc_id = aws_vpc.cluster.id
  tags   = { Name = "demo-${each.key}" }
}

# Slipway adds routes to pods: leave each route a resource of its own.
resource "aws_route" "machines" {
  for_each = aws_route_table.machines

  route_table_id         = each.value.id
  destination_cidr_block = "0.0.0.0/0"
  nat_gateway_id         = aws_nat_gateway.cluster[each.key].id
}

resource "aws_route_table_association" "machines" {
  for_each = aws_subnet.machines

  subnet_id      = each.value.id
  route_table_id = aws_route_table.machines[each.key].id
}

resource "aws_route_table" "public" {
  vpc_id = aws_vpc.cluster.id
  tags   = { Name = "demo-public" }
}

resource "aws_route" "public" {
  route_table_id         = aws_route_table.public.id
  destination_cidr_block = "0.0.0.0/0"
  gateway_id             = aws_internet_gateway.cluster.id
}

resource "aws_route_table_association" "public" {
  for_each = aws_subnet.public

  subnet_id      = each.value.id
  route_table_id = aws_route_table.public.id
}

# terraform output -json cluster | slipway apply -f -
output "cluster" {
  value = {
    apiVersion = "slipway.dev/v1alpha1"
    kind       = "Cluster"
    metadata = {
      name = "demo"
    }
    spec = {
      kubernetesVersion = "1.36.3"
      cloud = {
        provider = "aws"
        aws = {
          region        = "us-east-1"
          vpcCIDR       = "172.20.0.0/16"
          topology      = "private"
          bastionType   = "t3.micro"
          volumeSize    = 20
          apiExposure   = "internetFacing"
          vpcID         = aws_vpc.cluster.id
          subnets       = { for zone, subnet in aws_subnet.machines : zone => subnet.id }
          publicSubnets = { for zone, subnet in aws_subnet.public : zone => subnet.id }
        }
      }
      access = {
        api           = ["203.0.113.7/32"]
        ssh           = ["203.0.113.7/32"]
        sshPublicKeys = []
      }
      controlPlane = {
        count        = 1
        zones        = ["us-east-1a"]
        instanceType = "t3.medium"
      }
      pools = [
        {
          name         = "nodes"
          zones        = ["us-east-1a", "us-east-1b"]
          count        = 2
          instanceType = "t3.medium"
          labels       = {}
          taints       = []
          spot         = false
          update = {
            strategy       = "replace"
            maxSurge       = 1
            maxUnavailable = 0
            drainTimeout   = "15m"
          }
        },
      ]
      network = {
        podCIDR     = "10.244.0.0/16"
        serviceCIDR = "10.96.0.0/16"
      }
      assets = {
        source = "official"
      }
      deletionProtection = false
    }
  }
  depends_on = [aws_route.public, aws_route_table_association.public, aws_route.machines, aws_route_table_association.machines]
}
