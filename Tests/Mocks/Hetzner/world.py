"""Keeps a real machine for every running server, and links, routes and filters that match the project.

    host --- sliphcloud0 [edge] pN --- eth0 [machine] enp7s0 --- vN [the network's router]
"""

import os
import sys
import threading
import time
import traceback
from collections.abc import Callable
from dataclasses import dataclass

import filters
import firewalls
import networks
import servers
from api import API
from checks import PUBLIC_GATEWAY, Object, require
from machines import host
from machines.edge import EDGE, ROUTER_SETTINGS, Edge
from machines.machine import REBOOT_STATUS, RealMachine
from machines.resolver import Resolver
from project import PUBLIC_RANGE, PUBLISHER
from server import Server

# This address isn't private, so no network's range can contain it.
HOST_ADDRESS = "198.19.255.1"
MTU = 1450
# Hetzner's images have no other user than root. This sshd refuses a user whose password is locked.
CLOUD_CONFIG = "disable_root: false\nsystem_info: {default_user: {name: root, lock_passwd: false}}\n"


@dataclass
class Wanted:
    """A copy of what the project says about a server, so that the loop doesn't hold the lock while it runs programs."""

    server: Object
    status: str
    boots: int
    is_shutting_down: bool
    cpus: int
    memory: int
    # The primary IP, and then the floating IPs.
    addresses: list[str]
    rules: list[Object] | None
    # The ID and range of its network, and its address there.
    private: tuple[int, str, str] | None


class Machine(RealMachine):
    def __init__(self, number: int, image: str) -> None:
        super().__init__(f"s{number}", image)
        self.public_link, self.private_link = f"p{number}", f"v{number}"
        self.has_namespace = False
        self.private: tuple[int, str, str] | None = None
        self.worker: threading.Thread | None = None

    @property
    def is_busy(self) -> bool:
        return bool(self.worker and self.worker.is_alive())


def router(network: int) -> str:
    return f"net{network}"


class World:
    def __init__(self, api: API, image: str) -> None:
        self.project, self.image = api.project, image
        self.machines: dict[int, Machine] = {}
        self.routers: set[int] = set()
        # The routes that exist, by namespace and destination.
        self.routes: dict[tuple[str, str], str] = {}
        self.filter = ""
        self.problems: list[str] = []
        self.quiet_passes = 0
        self.ended = threading.Event()
        self.edge = Edge(HOST_ADDRESS, str(PUBLIC_RANGE), PUBLISHER)
        self.edge.up()
        Resolver(EDGE, PUBLISHER, lambda _: None)
        self.endpoint = self.edge.serve(lambda address: Server(address, api, None)) + "/v1"
        self.commands: dict[str, Callable[[Object], object]] = {
            "publish": lambda body: {"url": self.edge.publish(body["folder"])},
            "run": lambda body: self.machine(body).run(body["script"], body.get("limit", 60)),
            "kill": lambda body: host.kill(self.machine(body).leader),
            "settle": lambda _: self.settle(),
            "problems": lambda _: self.problems,
        }
        self.thread = threading.Thread(target=self.loop, daemon=True)
        self.thread.start()

    # Commands

    def machine(self, body: Object) -> Machine:
        with self.project.lock:
            machine = self.machines.get(self.project.named("servers", body["server"], "server")["id"])
        require(machine and machine.leader, "not_running", f"{body['server']} isn't running")
        return machine

    def settle(self) -> None:
        deadline, self.quiet_passes = time.monotonic() + 120, 0
        while self.quiet_passes < 2:
            require(time.monotonic() < deadline and not self.problems, "not_settled", "\n".join(self.problems) or "it doesn't settle")
            time.sleep(0.05)

    def close(self) -> None:
        """The machines end with this process's namespace, and the supervisor removes their cgroups."""
        self.ended.set()
        self.thread.join(timeout=30)

    # The loop

    def loop(self) -> None:
        while not self.ended.wait(0.1):
            self.attempt(self.make_pass)

    def attempt(self, work: Callable[[], object]) -> None:
        try:
            work()
        except Exception:
            if (text := traceback.format_exc()) not in self.problems:
                self.problems.append(text)
                print(text, file=sys.stderr, flush=True)

    def describe(self, server: Object) -> Wanted:
        project, kind = self.project, server["server_type"]
        guards = firewalls.guarding(project, server)
        places = [(net["id"], net["ip_range"], m["ip"]) for net, m in networks.memberships(project, server) if m["status"] == "ok"]
        return Wanted(
            server, server["status"], server["_boots"], server["_is_shutting_down"], kind["cores"], kind["memory"] << 30,
            [server["_primary"]["ip"], *(item["ip"] for item in servers.held(project, "floating_ips", server))],
            [rule for firewall in guards for rule in firewall["rules"]] if guards else None, places[0] if places else None)

    def make_pass(self) -> None:
        with self.project.lock:
            self.project.advance()
            wanted = {server["id"]: self.describe(server) for server in self.project.each("servers")}
            routes = [(network["id"], route) for network in self.project.each("networks") for route in network["routes"]]
            is_quiet = not self.project.pending
        for number in wanted.keys() - self.machines.keys():
            self.machines[number] = Machine(number, self.image)
        for number, machine in list(self.machines.items()):
            # A machine's worker may have removed it since the list was copied.
            if not machine.is_busy and number in self.machines:
                self.steer(number, machine, wanted.get(number))
            is_quiet &= not machine.is_busy
        linked = [(self.machines[number], told) for number, told in wanted.items() if self.machines[number].has_namespace]
        text = filters.render({machine.public_link: (told.addresses, told.rules) for machine, told in linked})
        if text != self.filter:
            host.run("nft", "-f", "-", text=text, namespace=EDGE)
            self.filter = text
        self.apply_routes(linked, routes)
        self.quiet_passes = self.quiet_passes + 1 if is_quiet else 0

    def steer(self, number: int, machine: Machine, told: Wanted | None) -> None:
        def in_background(work: Callable[[], object]) -> None:
            machine.worker = threading.Thread(target=self.attempt, args=[work], daemon=True)
            machine.worker.start()

        def report_off() -> None:
            with self.project.lock:
                told.server["_is_shutting_down"] = False
                if told.server["status"] == "running":
                    told.server["status"] = "off"

        if machine.look() and machine.exit_status in (0, REBOOT_STATUS):
            # A machine that was killed stays dead, and the API goes on calling it running.
            machine.state = "stopped"
            if told and machine.exit_status == 0:
                report_off()
            self.unplug(machine)
        elif not told:
            self.unplug(machine)
            in_background(lambda: (machine.kill(), machine.remove_disk(), self.machines.pop(number)))
        elif machine.state == "stopped":
            self.unplug(machine)
            if told.status == "running" and told.is_shutting_down:
                report_off()
            elif told.status == "running":
                machine.reboots = told.boots
                self.plug_public(machine, told)
                self.plug_private(machine, told)
                in_background(lambda: self.boot(machine, told))
        elif told.status == "off" or told.boots != machine.reboots:
            in_background(machine.kill)
        elif told.is_shutting_down and machine.state == "running":
            in_background(lambda: (machine.power_off(patience=90), report_off()))
        else:
            self.plug_private(machine, told)

    def boot(self, machine: Machine, told: Wanted) -> None:
        server = told.server
        if not os.path.exists(machine.folder):
            machine.lay_disk(
                server["name"], "127.0.1.1", PUBLISHER, server["_keys"], server["_user_data"], {"HCLOUD_ENDPOINT": self.endpoint},
                {"/etc/cloud/cloud.cfg.d/90-hetznercloud.cfg": CLOUD_CONFIG})
        machine.start(told)

    # Links and routes

    def plug_public(self, machine: Machine, told: Wanted) -> None:
        """Every boot gets a new namespace, so that addresses and rules don't outlast it."""
        host.make_namespace(machine.namespace)
        machine.has_namespace, link = True, machine.public_link
        host.ip_batch(EDGE, [
            f"link add {link} type veth peer name eth0 netns {host.NAMESPACES}/{machine.namespace}",
            f"address add {PUBLIC_GATEWAY}/32 dev {link}", f"link set {link} up"])
        host.ip_batch(machine.namespace, [
            "link set lo up", "link set eth0 up", f"address add {told.addresses[0]}/32 dev eth0",
            f"route add {PUBLIC_GATEWAY} dev eth0 scope link", f"route add default via {PUBLIC_GATEWAY} dev eth0"])

    def plug_private(self, machine: Machine, told: Wanted) -> None:
        """Adds the private interface as Hetzner's DHCP configures it: the only neighbor is the gateway."""
        if machine.private == told.private:
            return
        self.unplug_private(machine)
        if not told.private:
            return
        number, block, address = told.private
        gateway, link = networks.gateway({"ip_range": block}), machine.private_link
        if number not in self.routers:
            host.make_namespace(router(number))
            # A server may only send from addresses that are routed to it.
            host.set_in(router(number), [*ROUTER_SETTINGS, "net/ipv4/conf/all/rp_filter=1"])
            host.ip_batch(router(number), ["link set lo up", f"address add {gateway}/32 dev lo"])
            self.routers.add(number)
        peer = f"enp7s0 mtu {MTU} address {servers.hardware_address({'ip': address})} netns {host.NAMESPACES}/{machine.namespace}"
        host.ip_batch(router(number), [f"link add {link} mtu {MTU} type veth peer name {peer}", f"link set {link} up"])
        machine.private = told.private
        host.ip_batch(machine.namespace, [
            "link set enp7s0 up", f"address add {address}/32 dev enp7s0", f"route add {gateway} dev enp7s0 scope link",
            f"route add {block} via {gateway} dev enp7s0"])

    def remove_link(self, namespace: str, link: str) -> None:
        host.ip_batch(namespace, [f"link del {link}"], force=True)
        # The kernel has removed its routes.
        self.routes = {key: how for key, how in self.routes.items() if link not in how.split()}

    def unplug_private(self, machine: Machine) -> None:
        if machine.private:
            self.remove_link(router(machine.private[0]), machine.private_link)
            machine.private = None

    def unplug(self, machine: Machine) -> None:
        if machine.has_namespace:
            self.unplug_private(machine)
            self.remove_link(EDGE, machine.public_link)
            host.remove_namespace(machine.namespace)
            machine.has_namespace = False

    def apply_routes(self, linked: list[tuple[Machine, Wanted]], routes: list[tuple[int, Object]]) -> None:
        wanted, links = {}, {}
        for machine, told in linked:
            primary, *floating = told.addresses
            wanted[EDGE, primary] = f"dev {machine.public_link}"
            # A floating IP reaches its server whether or not the server has configured it.
            wanted |= {(EDGE, address): f"via {primary} dev {machine.public_link} onlink" for address in floating}
            if machine.private:
                number, _, address = machine.private
                wanted[router(number), address] = links[number, address] = f"dev {machine.private_link}"
        for number, route in routes:
            if link := links.get((number, route["gateway"])):
                wanted[router(number), route["destination"]] = f"via {route['gateway']} {link} onlink"
        for namespace in {key[0] for key in [*wanted, *self.routes]}:
            lines = [f"route del {key[1]}" for key in self.routes.keys() - wanted.keys() if key[0] == namespace]
            lines += [f"route replace {key[1]} {how}" for key, how in wanted.items() if key[0] == namespace and self.routes.get(key) != how]
            host.ip_batch(namespace, lines)
        self.routes = wanted
