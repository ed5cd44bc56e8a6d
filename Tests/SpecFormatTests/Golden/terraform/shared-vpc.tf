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

data "aws_vpc" "cluster" {
  id = "vpc-0123456789abcdef0"
}

data "aws_internet_gateway" "cluster" {
  filter {
    name   = "attachment.vpc-id"
    values = [data.aws_vpc.cluster.id]
  }
}

resource "aws_subnet" "machines" {
  for_each = {
    us-east-1a = "10.9.0.0/20"
    us-east-1b = "10.9.16.0/20"
  }

  vpc_id            = data.aws_vpc.cluster.id
  availability_zone = each.key
  cidr_block        = each.value
  tags              = { Name = "demo-${each.key}", "kubernetes.io/role/elb" = "1" }
}

resource "aws_route_table" "public" {
  vpc_id = data.aws_vpc.cluster.id
  tags   = { Name = "demo-public" }
}

# Slipway adds routes to pods: leave each route a resource of its own.
resource "aws_route" "public" {
  route_table_id         = aws_route_table.public.id
  destination_cidr_block = "0.0.0.0/0"
  gateway_id             = data.aws_internet_gateway.cluster.id
}

resource "aws_route_table_association" "public" {
  for_each = aws_subnet.machines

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
          region      = "us-east-1"
          vpcID       = data.aws_vpc.cluster.id
          vpcCIDR     = "10.9.0.0/16"
          volumeSize  = 20
          apiExposure = "internetFacing"
          subnets     = { for zone, subnet in aws_subnet.machines : zone => subnet.id }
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
  depends_on = [aws_route.public, aws_route_table_association.public]
}
