"""The world itself, in namespaces of processes and mounts that end with it: `inside.py PREFIX IMAGE HOST-ADDRESS SCALE`.
Started by main.py; ends with its standard input."""

import json
import os
import sys
import threading

sys.path.append(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from machines import host, lifetime  # noqa: E402


def main(prefix, image, host_address, scale):
    host.use_prefix(prefix)
    lifetime.enter()

    import control
    import draining
    import refusals
    from api import API, QuietHandler, tell_truth
    from werkzeug.serving import make_server
    from world import RealWorld

    world = RealWorld(image, host_address, float(scale))
    api = API(world.wake)
    refusals.enforce()
    tell_truth(world.addresses, world.health, world.console, world.is_dead)
    draining.enforce(float(scale))
    world.start(api)
    server = make_server("127.0.0.1", 0, api, threaded=True, request_handler=QuietHandler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    ready = {"port": server.server_port, "control": control.serve(world, api), "folder": host.FOLDER, "hosts": world.hosts.path,
             "hostAddress": host_address}
    world.settle()
    print(json.dumps(ready), flush=True)
    while os.read(0, 4096):
        pass
    world.close()
    os._exit(0)


main(*sys.argv[1:])
