"""Debian's own images, as everybody finds them."""

import moto.ec2.models.amis


def publish():
    """A new region begins with all that are listed. Once, before the first request."""
    moto.ec2.models.amis.AMIS.extend(debian(release, architecture) for release in (12, 13) for architecture in ("amd64", "arm64"))


def debian(release, architecture):
    name = f"debian-{release}-{architecture}-20261101-2280"
    return {
        "ami_id": f"ami-0deb{release}" + {"amd64": "64", "arm64": "a6"}[architecture] * 5 + "0", "name": name,
        "description": f"Debian {release} ({architecture})", "owner_id": "136693071363", "public": True, "virtualization_type": "hvm",
        "architecture": {"amd64": "x86_64", "arm64": "arm64"}[architecture], "state": "available", "image_type": "machine",
        "image_location": f"amazon/{name}", "hypervisor": "xen", "root_device_type": "ebs",
        "root_device_name": "/dev/xvda", "sriov": "simple", "creation_date": "2026-11-01T00:00:00.000Z"}
