"""Runs etcd, the API server, the scheduler and the controller manager of a mirror as plain processes on loopback."""

import json
import multiprocessing
import os
import shutil
import socket
import subprocess
import tempfile
import threading
import time
from pathlib import Path

from api import API, wait_until

# A prefix for commands that must end with this process, even if it is killed.
TIED = [shutil.which("setpriv") or "setpriv", "--pdeathsig", "KILL"]
CONTROLLERS = "deployment,replicaset,statefulset,daemonset,job,disruption,nodelifecycle,podgc,resourcequota"


def end_with_parent() -> None:
    """Makes a worker process exit when its parent does, even if that is killed."""
    def wait() -> None:
        if parent := multiprocessing.parent_process():
            parent.join()
            os._exit(1)

    threading.Thread(target=wait, daemon=True).start()


class ControlPlane:
    def __init__(self, mirror: Path, has_controllers: bool = True, collects_garbage: bool = False, evicts: bool = False) -> None:
        """With `evicts`, the pods of a node that stops responding are evicted without the usual pauses."""
        controllers = CONTROLLERS + ",garbagecollector" * collects_garbage + ",taint-eviction-controller" * evicts
        self.controller_flags = [f"--controllers={controllers}"] + ["--node-monitor-period=300ms", "--node-eviction-rate=100"] * evicts
        self.folder = Path(tempfile.mkdtemp(prefix="slipway-rig-"))
        # Its input closes when this process ends.
        self.janitor = subprocess.Popen(
            ["sh", "-c", 'read -r _; rm -rf "$0" || { sleep 1; rm -rf "$0"; }', self.folder],
            stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        programs = next((mirror / (mirror / "stable.txt").read_text().strip()).glob("bin/linux/*"))
        self.run("tar", "xzf", str(max(mirror.glob("etcd/*/*.tar.gz"))), "--strip-components=1")
        # One certificate is the authority, the server and the client.
        self.run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "key",
                 "-out", "certificate", "-subj", "/O=system:masters/CN=rig", "-addext", "subjectAltName=IP:127.0.0.1")
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        self.api = API(port, self.folder / "certificate", self.folder / "key")
        self.start_api_server(programs)
        if has_controllers:
            self.start_controllers(programs)

    def start_api_server(self, programs: Path) -> None:
        client, peer = "unix://client:0", "unix://peer:0"
        self.start(
            self.folder / "etcd", "--unsafe-no-fsync", f"--listen-client-urls={client}", f"--advertise-client-urls={client}",
            f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}",
            "--enable-grpc-gateway=false")
        self.start(
            programs / "kube-apiserver", f"--etcd-servers=unix://{self.folder}/client:0", f"--secure-port={self.api.port}",
            "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--anonymous-auth=false",
            "--tls-cert-file=certificate", "--tls-private-key-file=key", "--client-ca-file=certificate",
            "--service-account-issuer=rig", "--service-account-key-file=certificate", "--service-account-signing-key-file=key",
            "--service-cluster-ip-range=127.96.0.0/24", "--disable-admission-plugins=ServiceAccount,StorageObjectInUseProtection",
            "--enable-priority-and-fairness=false")
        wait_until("the API server responds", self.responds)

    def write_kubeconfig(self, name: str, port: int) -> None:
        server = {"server": f"https://127.0.0.1:{port}", "certificate-authority": "certificate"}
        (self.folder / name).write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "rig", "clusters": [{"name": "rig", "cluster": server}],
            "users": [{"name": "rig", "user": {"client-certificate": "certificate", "client-key": "key"}}],
            "contexts": [{"name": "rig", "context": {"cluster": "rig", "user": "rig"}}]}))

    def description(self, port: int, speed: int, has_objects: bool = False) -> str:
        """Returns the file from which `slipway-simulated` learns of this API server."""
        return json.dumps({
            "url": f"https://127.0.0.1:{port}", "authority": self.api.certificate.read_text(), "key": self.api.key.read_text(),
            "certificate": self.api.certificate.read_text(), "epoch": int(time.time()), "speed": speed, "hasObjects": has_objects})

    def start_controllers(self, programs: Path) -> None:
        self.write_kubeconfig("kubeconfig", self.api.port)
        # The back-off is short, because Slipway's clock runs fast.
        (self.folder / "scheduler.json").write_text(json.dumps({
            "apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration", "podMaxBackoffSeconds": 1,
            "leaderElection": {"leaderElect": False}, "clientConnection": {"kubeconfig": "kubeconfig"}}))
        self.start(programs / "kube-scheduler", "--config=scheduler.json", "--secure-port=0")
        # With such a grace period, the nodes need no heartbeats.
        self.start(
            programs / "kube-controller-manager", "--kubeconfig=kubeconfig", "--secure-port=0", "--leader-elect=false",
            *self.controller_flags, "--node-monitor-grace-period=24h", "--kube-api-qps=200", "--kube-api-burst=200")

    def responds(self) -> bool:
        for name, process in self.processes.items():
            if process.poll() is not None:
                raise RuntimeError(f"{name} has exited:\n" + (self.folder / f"{name}.log").read_text()[-2000:])
        try:
            return bool(self.api.send("GET", "/api/v1/namespaces/default"))
        except OSError:
            return False

    def run(self, *command: str) -> None:
        subprocess.run(command, cwd=self.folder, check=True, capture_output=True)

    def start(self, program: Path, *flags: str) -> None:
        with (self.folder / f"{program.name}.log").open("w") as log:
            self.processes[program.name] = subprocess.Popen(
                [*TIED, program, *flags], cwd=self.folder, stdout=log, stderr=log, env={"PATH": "/usr/bin:/bin", "GOGC": "300"})
