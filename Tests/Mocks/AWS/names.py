"""A hosts file for programs on the host."""

import os

import desired
from machines import host


class HostsFile:
    """The host's /etc/hosts and the world's public names, to be bound over /etc/hosts. Always the same file: a bind would
    not see another one of its name."""

    def __init__(self, path):
        self.path = path
        self.text = None

    def update(self, world):
        own = host.read("/etc/hosts")
        lines = [f"{address} {name}" for name in sorted(world.names) if (address := desired.resolve(world, name))]
        text = own + "".join(f"{line}\n" for line in lines)
        if text == self.text:
            return
        os.makedirs(os.path.dirname(self.path), exist_ok=True)
        data = text.encode()
        file = os.open(self.path, os.O_WRONLY | os.O_CREAT, 0o644)
        os.pwrite(file, data, 0)
        os.ftruncate(file, len(data))
        os.close(file)
        self.text = text
