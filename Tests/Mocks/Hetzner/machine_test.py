"""Boots two of the mock's machines through Hetzner's own client, and checks their user data and networks. It needs root."""

import socket

from client_test import Mock, finished, until
from hcloud.firewalls import FirewallRule
from hcloud.locations import Location
from hcloud.networks import NetworkRoute, NetworkSubnet

# It serves the host's name on port 8000.
USER_DATA = """#cloud-config
runcmd:
  - [sh, -c, "mkdir /srv/www && hostname >/srv/www/name && systemd-run python3 -m http.server --directory /srv/www 8000"]
"""


def served(address: str) -> str | None:
    try:
        with socket.create_connection((address, 8000), timeout=2) as connection:
            connection.sendall(b"GET /name HTTP/1.0\r\n\r\n")
            return connection.makefile().read().split()[-1]
    except OSError:
        return None


def check(mock: Mock) -> None:
    def succeeds(name: str, script: str) -> bool:
        return mock.control("run", server=name, script=script)["status"] == 0

    def passed(text: str) -> None:
        print(f"passed: {text}", flush=True)

    client = mock.client
    mock.control("set", actionSeconds=0.1, createSeconds=0.1, attachSeconds=0.1)
    network = client.networks.create("net", "10.240.0.0/13", [NetworkSubnet("10.240.0.0/24", "cloud", "eu-central")])
    firewall = client.firewalls.create("wall", [FirewallRule("in", "tcp", ["0.0.0.0/0"], "22")]).firewall
    one = finished(mock.create("one", user_data=USER_DATA, networks=[network], firewalls=[firewall]))
    two = finished(mock.create("two", location="hel1", user_data=USER_DATA))
    mock.control("settle")
    until(lambda: served(two.public_net.ipv4.ip) == "two", 180)
    until(lambda: succeeds("one", "curl -sf http://127.0.0.1:8000/name"), 180)
    passed("user data")

    assert not succeeds("two", "ip link show enp7s0")
    two.attach_to_network(network).wait_until_finished()
    mock.control("settle")
    ping = "ping -c 1 -W 2"
    assert succeeds("two", f"{ping} -M do -s 1422 10.240.0.2") and not succeeds("two", f"{ping} -M do -s 1423 10.240.0.2")
    passed("a late private interface with MTU 1450")

    assert served(one.public_net.ipv4.ip) is None and succeeds("two", "curl -sfm 9 http://10.240.0.2:8000/name")
    firewall.set_rules([FirewallRule("in", "tcp", ["198.19.255.1/32"], "7999-8000")])
    mock.control("settle")
    assert served(one.public_net.ipv4.ip) == "one" and not succeeds("two", f"curl -sfm 2 http://{one.public_net.ipv4.ip}:8000/name")
    passed("a firewall filters only the public interface")

    assert succeeds("one", "ip address add 10.244.1.1/32 dev lo") and not succeeds("two", f"{ping} 10.244.1.1")
    network.add_route(NetworkRoute("10.244.1.0/24", "10.240.0.2"))
    mock.control("settle")
    assert succeeds("two", f"{ping} 10.244.1.1")
    passed("routes")

    floating = client.floating_ips.create("ipv4", home_location=Location(name="nbg1")).floating_ip
    for server in (two, one):
        floating.assign(server)
        mock.control("settle")
        assert served(floating.ip) is None
        assert succeeds(server.name, f"ip address add {floating.ip}/32 dev lo") and served(floating.ip) == server.name
    passed("a floating IP moves")

    one.shutdown()
    until(lambda: client.servers.get_by_id(one.id).status == "off", 120)
    one.power_on()
    mock.control("settle")
    assert succeeds("one", f"grep one /srv/www/name && {ping} 10.240.0.3 && ! ip address | grep {floating.ip}")
    assert succeeds("two", "systemctl poweroff --no-block")
    until(lambda: client.servers.get_by_id(two.id).status == "off", 120)
    one.delete()
    mock.control("settle")
    assert mock.control("problems") == []
    passed("a stop keeps the disk, and not the addresses")


if __name__ == "__main__":
    running = Mock("--machines")
    try:
        check(running)
    finally:
        running.close()
