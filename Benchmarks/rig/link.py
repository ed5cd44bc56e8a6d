"""A TCP relay on loopback that counts the traffic of the API's clients, and can slow it down."""

import contextlib
import socket
import threading
import time
from selectors import EVENT_READ, DefaultSelector


class Link:
    def __init__(self, target: int) -> None:
        self.target = target
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port: int = self.listener.getsockname()[1]
        self.bytes = 0
        # With HTTP/1.1, each turn of the client after its handshake is one request.
        self.requests = 0
        self.bits_per_second = float("inf")
        self.busy_until = 0.0
        self.lock = threading.Lock()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            threading.Thread(target=self.relay, args=(self.listener.accept()[0],), daemon=True).start()

    def relay(self, client: socket.socket) -> None:
        server = socket.create_connection(("127.0.0.1", self.target))
        with client, server, DefaultSelector() as selector, contextlib.suppress(ConnectionError):
            for source, sink in ((client, server), (server, client)):
                source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                selector.register(source, EVENT_READ, (source, sink))
            last = client
            while True:
                for source, sink in (key.data for key, _ in selector.select()):
                    if not (data := source.recv(65536)):
                        return
                    self.carry(len(data), is_request=source is client and last is server)
                    last = source
                    sink.sendall(data)

    def carry(self, size: int, is_request: bool) -> None:
        with self.lock:
            self.bytes += size
            self.requests += is_request
            now = time.monotonic()
            self.busy_until = max(self.busy_until, now) + size * 8 / self.bits_per_second
            delay = self.busy_until - now
        if delay > 0:
            time.sleep(delay)
