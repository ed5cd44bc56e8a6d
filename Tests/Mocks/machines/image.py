"""The root filesystem of instances: that of local machines, as an AMI baked for Kubernetes nodes, and cloud-init."""

import fcntl
import hashlib
import os
import re
import shutil
import subprocess
import sys

from . import host

# What the local cloud's recipe lacks.
# Debian's cloud images have unattended-upgrades, which limits how long kubelet can delay a shutdown, and systemd-resolved,
# whose address pods can't reach.
MORE_PACKAGES = ["cloud-init", "python3", "systemd-resolved", "unattended-upgrades"]


def _swift_list(source, name):
    """The string literals of `static let NAME = [...]`, so that there is one list for both clouds."""
    body = re.search(rf"static let {name} = \[(.*?)\]", source, re.S)
    return re.findall(r'"([^"]+)"', body.group(1))


def local_recipe() -> tuple[str, list[str], dict[str, str], str]:
    source = host.read(f"{host.REPOSITORY}/Sources/Providers/LocalCloud/LocalImage.swift")
    release = re.search(r'static let release = "([^"]+)"', source).group(1)
    files = {
        "/etc/ssh/sshd_config.d/slipway.conf": host.template("local/sshd.conf"),
        "/etc/systemd/journald.conf.d/slipway.conf": host.template("local/journald.conf"),
        "/etc/systemd/system.conf.d/slipway.conf": host.template("local/system.conf"),
        "/etc/systemd/system/slipway-local-setup.service": host.template("local/setup.service"),
        "/usr/lib/slipway/local-setup": host.template("local/setup.sh"),
    }
    return release, _swift_list(source, "packages"), files, host.template("local/image.sh")


def recipe():
    release, packages, files, script = local_recipe()
    packages += MORE_PACKAGES
    files |= {
        "/etc/cloud/cloud.cfg": host.read(f"{os.path.dirname(__file__)}/cloud.cfg"),
        # Spot instances ask their own loopback address for AWS' notice. A story that gives one listens there.
        "/etc/systemd/system/slipway-spot-notice.service.d/world.conf":
            "[Service]\nEnvironment=AWS_EC2_METADATA_SERVICE_ENDPOINT=http://127.0.0.1:8169\n",
    }
    assert all(files.values()), "a file of the recipe is missing"
    # An instance has a kernel of its own, and kube-proxy sets up its table of connections. Here both files are the machine's own, as
    # those are that kubelet writes.
    setup, last = files["/usr/lib/slipway/local-setup"], "vm/panic_on_oom; do"
    assert last in setup, "the setup of machines has changed"
    table = "/sys/module/nf_conntrack/parameters"
    files["/usr/lib/slipway/local-setup"] = setup.replace(last, "vm/panic_on_oom net/netfilter/nf_conntrack_max; do") + (
        f"mount -o remount,rw /sys\nmkdir -p {table}\necho 262144 >{table}/hashsize\nmount -o remount,ro /sys\n")
    # An empty unit is a masked one. The first waits for what never comes here; the second finds only what needs no network,
    # which a seed does not promise.
    for unit in ("cloud-init-hotplugd.socket", "cloud-init-local.service"):
        files[f"/etc/systemd/system/{unit}"] = ""
    # Its daemon only waits for an upgrade at shutdown, and no timer starts one here.
    files["/etc/systemd/system/unattended-upgrades.service"] = ""
    # Kubelet needs logind to delay a shutdown. Local machines mask it.
    assert " systemd-logind.service " in script, "the recipe no longer masks logind"
    # systemd-resolved links this file to one in /run, which doesn't exist until it starts.
    emptied = ': >"$root/etc/resolv.conf"\n'
    assert emptied in script, "the recipe no longer empties resolv.conf"
    script = script.replace(emptied, 'ln -sf ../run/systemd/resolve/stub-resolv.conf "$root/etc/resolv.conf"\n')
    return release, packages, files, script.replace(" systemd-logind.service ", " ")


def recipe_digest(release: str, packages: list[str], files: dict[str, str], script: str) -> str:
    """The same digest as LocalImage.recipeDigest."""
    parts = [release, ",".join(packages), script] + [part for item in files.items() for part in item]
    return hashlib.sha256("\0".join(parts).encode()).hexdigest()[:16]


def for_hosts(cache: str) -> str:
    """The root folder of this release's local image, or else that of instances. The cache may also hold older releases' images."""
    root = f"{cache}/images/{recipe_digest(*local_recipe())}/root"
    return root if os.path.exists(root) else ensure(cache)


def ensure(cache):
    """The image's root folder in the cache, made at first use (two minutes). Of several processes one makes it."""
    release, packages, files, script = recipe()
    digest = recipe_digest(release, packages, files, script)
    images = f"{cache}/aws-images"
    root = f"{images}/{digest}/root"
    if os.path.exists(root):
        return root
    os.makedirs(images, exist_ok=True)
    folder = os.open(images, os.O_RDONLY)
    try:
        fcntl.flock(folder, fcntl.LOCK_EX)
        if not os.path.exists(root):
            _build(images, digest, release, packages, files, script)
    finally:
        os.close(folder)
    return root


def _build(images, digest, release, packages, files, script):
    print("making the image of instances: once, about two minutes", file=sys.stderr, flush=True)
    for name in os.listdir(images):
        if name.startswith(".building-"):
            shutil.rmtree(f"{images}/{name}")
    work = f"{images}/.building-{digest}"
    for path, content in files.items():
        host.write(f"{work}/files{path}", content)
    log = f"{images}/{digest}.log"
    with open(log, "w") as output:
        # Its own session: what a terminal says to the tests is not said to apt.
        done = subprocess.run(
            ["sh", "-c", script, "local-image", work, release, ",".join(packages)], stdin=subprocess.DEVNULL, stdout=output,
            stderr=output, start_new_session=True, env={**os.environ, "PATH": host.PATH, "LC_ALL": "C"})
    if done.returncode != 0:
        lines = host.read(log).splitlines()[-20:]
        raise host.Failure("the image of instances could not be made:\n" + "\n".join(lines))
    os.makedirs(f"{work}/done")
    os.rename(f"{work}/root", f"{work}/done/root")
    os.sync()
    os.rename(f"{work}/done", f"{images}/{digest}")
    shutil.rmtree(work)
    os.remove(log)
