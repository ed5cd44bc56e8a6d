"""Starts the world and takes it away, also what a world that was killed has left: see README.md, and start."""

import argparse
import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.append(os.path.dirname(HERE))
from machines import host, lifetime  # noqa: E402


def main():
    options = argparse.ArgumentParser(prog="start", description="A test world of AWS.")
    options.add_argument("--host-address", default="10.255.255.1",
                         help="the host's own in the world; it and its neighbours in a /30 must be free")
    options.add_argument("--health-scale", type=float, default=10, help="how much faster than told targets are checked")
    options.add_argument("--logs", help="a folder for consoles and the calls that were made")
    options.add_argument("--image-only", action="store_true", help="make the image of instances, print its path, and end")
    told = options.parse_args()
    if told.image_only:
        print(lifetime.image_root())
        return 0
    host.use_prefix("slipaws")
    return lifetime.supervise(
        lambda root: [f"{HERE}/inside.py", host.PREFIX, root, told.host_address, str(told.health_scale)], told.logs,
        {"AWS_ACCESS_KEY_ID": "x", "AWS_SECRET_ACCESS_KEY": "x"})


if __name__ == "__main__":
    sys.exit(main())
