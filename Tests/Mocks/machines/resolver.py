"""A DNS server in a network namespace."""

import ipaddress
import socket
import struct
import threading
from collections.abc import Callable

from . import host

# Returns a name's IPv4 address, or None if there is no such name.
Lookup = Callable[[str], str | None]


class Resolver:
    def __init__(self, namespace: str, address: str, resolve: Lookup) -> None:
        self.resolve = resolve
        self.socket = host.in_namespace(namespace, lambda: socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        self.socket.bind((address, 53))
        threading.Thread(target=self._serve, daemon=True).start()

    def close(self) -> None:
        # Wakes the thread, which a mere close would not.
        try:
            self.socket.shutdown(socket.SHUT_RDWR)
        except OSError:
            pass
        self.socket.close()

    def _serve(self) -> None:
        while True:
            try:
                question, sender = self.socket.recvfrom(1500)
            except OSError:
                return
            if not question:
                return
            try:
                self.socket.sendto(answer(question, self.resolve), sender)
            except (OSError, ValueError, IndexError, struct.error):
                continue


def answer(question: bytes, resolve: Lookup) -> bytes:
    """The answer to a DNS message with one question."""
    identity, flags, count = struct.unpack("!HHH", question[:6])
    if flags & 0x8000 or count != 1:
        raise ValueError("no question")
    labels, at = [], 12
    while question[at]:
        labels.append(question[at + 1:at + 1 + question[at]].decode("ascii"))
        at += 1 + question[at]
    end = at + 5
    kind = struct.unpack("!H", question[at + 1:at + 3])[0]
    address = resolve(".".join(labels))
    records = b""
    if address and kind == 1:
        # Name (by reference), type, class, seconds to live, length.
        records = struct.pack("!HHHIH", 0xC00C, 1, 1, 1, 4) + ipaddress.IPv4Address(address).packed
    code = 0 if address else 3
    return struct.pack("!HHHHHH", identity, 0x8580 | flags & 0x0100 | code, 1, 1 if records else 0, 0, 0) + question[12:end] + records
