"""Runs a mock in process and mount namespaces that end with it, and removes what it or a killed predecessor left on the host."""

import fcntl
import os
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from typing import IO

from . import host, image


def image_root() -> str:
    return image.ensure(os.environ.get("SLIPWAY_CACHE") or "/var/cache/slipway")


def supervise(script: Callable[[str], list[str]], logs: str | None, variables: dict[str, str] | None = None) -> int:
    """Runs the Python script that `script` returns for the machines' image, and returns its status. The script must call `enter`."""
    try:
        root = image_root()
        take_host()
        try:
            clean()
            os.makedirs(host.FOLDER + "/consoles", mode=0o700, exist_ok=True)
            return live(script(root), logs, variables or {})
        finally:
            clean()
    except host.Failure as failure:
        print(failure, file=sys.stderr)
        return 1


def enter() -> None:
    """Prepares the new namespaces. It returns in a child, because process 1 has to collect the machines' orphans."""
    child = os.fork()
    # A terminal's Ctrl-C is for the supervisor, which then closes the input.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    if child:
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        os.close(0)
        while True:
            pid, status = os.wait()
            if pid == child:
                os._exit(os.waitstatus_to_exitcode(status) & 0xFF)
    # The names of network namespaces are visible only in this mount namespace.
    os.makedirs(host.NAMESPACES, exist_ok=True)
    host.run("mount", "-n", "-t", "tmpfs", "-o", "mode=755", host.PREFIX, host.NAMESPACES)
    host.run("mount", "-n", "--make-rshared", "/")


def take_host(limit: float = 120) -> int:
    """One world at a time: addresses and names on the host are the same for all. The lock ends with this process."""
    os.makedirs(host.FOLDER, mode=0o700, exist_ok=True)
    deadline = time.monotonic() + limit
    while True:
        lock = os.open(host.FOLDER, os.O_RDONLY)
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            # It may have been removed by its last holder meanwhile.
            if os.path.exists(host.FOLDER) and os.path.samestat(os.fstat(lock), os.stat(host.FOLDER)):
                return lock
            os.makedirs(host.FOLDER, mode=0o700, exist_ok=True)
        except BlockingIOError:
            if time.monotonic() > deadline:
                raise host.Failure(f"another world is on this host ({host.FOLDER} is locked)") from None
            time.sleep(0.2)
        os.close(lock)


def live(script: list[str], logs: str | None, variables: dict[str, str]) -> int:
    """Runs the world until standard input, or the process that started this, ends."""
    # Killed together with this process, and all that lives in its namespace of processes with it.
    command = ["setpriv", "--pdeathsig", "KILL", "unshare", "--mount", "--propagation", "slave", "--pid", "--fork", "--kill-child=KILL",
               "--mount-proc", "--", sys.executable, "-B", *script]
    environment = {"PATH": host.PATH, "LC_ALL": "C.UTF-8", "HOME": "/nonexistent"} | variables
    world = subprocess.Popen(command, stdin=subprocess.PIPE, env=environment, start_new_session=True)
    threading.Thread(target=close_with, args=(world.stdin, os.getppid()), daemon=True).start()
    # Asked to end, it ends as with its input.
    signal.signal(signal.SIGTERM, lambda *_: close(world.stdin))
    status = None
    while status is None:
        try:
            status = world.wait()
        except KeyboardInterrupt:
            close(world.stdin)
    if logs:
        os.makedirs(logs, exist_ok=True)
        shutil.copytree(f"{host.FOLDER}/consoles", logs, dirs_exist_ok=True)
    return status


def close_with(pipe: IO[bytes], parent: int) -> None:
    """Closes the pipe when standard input ends, or the parent."""
    def watch_parent() -> None:
        while os.getppid() == parent:
            time.sleep(0.5)
        close(pipe)

    threading.Thread(target=watch_parent, daemon=True).start()
    while os.read(0, 4096):
        pass
    close(pipe)


def close(pipe: IO[bytes]) -> None:
    try:
        pipe.close()
    except OSError:
        pass


def clean() -> None:
    """Removes all that is ours on the host. Whoever calls holds the host."""
    for name in host.own_cgroups():
        host.remove_cgroup(name)
    host.run("ip", "link", "del", f"{host.PREFIX}0", check=False)
    if os.path.exists(host.FOLDER):
        shutil.rmtree(host.FOLDER)
