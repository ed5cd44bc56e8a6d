"""A mock's internet: a network namespace between its machines and the host, with no route to anywhere else."""

import functools
import ipaddress
import threading
from collections.abc import Callable
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

from . import host

EDGE = "edge"
ROUTER_SETTINGS = ["net/ipv4/conf/all/rp_filter=0", "net/ipv4/conf/default/rp_filter=0", "net/ipv4/conf/all/send_redirects=0",
                   "net/ipv4/conf/default/send_redirects=0", "net/ipv4/ip_forward=1"]
# The host may begin connections, and so may a machine to another network's public address; none to the host.
EDGE_FILTER = """\
table ip world
delete table ip world
table ip world {
  chain forward {
    type filter hook forward priority 0; policy accept;
    ct state established,related accept
    oifname "host" drop
  }
}
"""


class QuietFiles(SimpleHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_: object) -> None:
        pass


class Edge:
    def __init__(self, host_address: str, public_range: str, publisher: str) -> None:
        """`publisher` is the address in `public_range` of the mock's own servers."""
        self.host_address, self.public_range, self.publisher = host_address, public_range, publisher
        self.link = f"{host.PREFIX}0"
        network = ipaddress.ip_network(f"{host_address}/30", strict=False)
        self.address = next(str(a) for a in network.hosts() if str(a) != host_address)

    def up(self) -> None:
        host.make_namespace(EDGE)
        host.set_in(EDGE, ROUTER_SETTINGS)
        host.run("nft", "-f", "-", text=EDGE_FILTER, namespace=EDGE)
        host.run("ip", "link", "add", self.link, "type", "veth", "peer", "name", "host", "netns", f"{host.NAMESPACES}/{EDGE}")
        host.ip_batch(EDGE, [
            "link set lo up", f"address add {self.publisher}/32 dev lo", f"address add {self.address}/30 dev host", "link set host up"])
        host.ip_batch(None, [
            f"address add {self.host_address}/30 dev {self.link}", f"link set {self.link} up",
            f"route add {self.public_range} via {self.address} dev {self.link} src {self.host_address}"])

    def publish(self, folder: str) -> str:
        handler = functools.partial(QuietFiles, directory=folder)
        return self.serve(lambda address: ThreadingHTTPServer((address, 0), handler))

    def serve(self, make: Callable[[str], ThreadingHTTPServer]) -> str:
        """Runs the server that `make` gives for an address of the internet, which no machine gets. Gives its URL."""
        server = host.in_namespace(EDGE, lambda: make(self.publisher))
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return f"http://{self.publisher}:{server.server_port}"
