"""An SSH agent that holds one FIDO key, with OpenSSL in place of the token. It follows OpenSSH's PROTOCOL.u2f.

    security_key_agent.py FOLDER    listens on FOLDER/agent, prints the key's authorized_keys line, and ends with its standard input
"""

import base64
import hashlib
import os
import socketserver
import struct
import subprocess
import sys
import threading

TYPE, APPLICATION, USER_PRESENT = b"sk-ssh-ed25519@openssh.com", b"ssh:", b"\x01"
folder = sys.argv[1]


def openssl(*arguments: str) -> bytes:
    return subprocess.run(["openssl", *arguments], cwd=folder, check=True, capture_output=True).stdout


def string(data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + data


def sign(data: bytes) -> bytes:
    flags = USER_PRESENT + struct.pack(">I", 7)
    with open(f"{folder}/message", "wb") as file:
        file.write(hashlib.sha256(APPLICATION).digest() + flags + hashlib.sha256(data).digest())
    return string(TYPE) + string(openssl("pkeyutl", "-sign", "-rawin", "-inkey", "token.pem", "-in", "message")) + flags


class Agent(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        while size := self.rfile.read(4):
            request = self.rfile.read(struct.unpack(">I", size)[0])
            if request[0] == 11:
                answer = b"\x0c" + struct.pack(">I", 1) + string(key) + string(b"token")
            elif request.startswith(b"\x0d" + string(key)):
                answer = b"\x0e" + string(sign(request[1 + len(string(key)) + 4:-4]))
            else:
                answer = b"\x05"
            self.wfile.write(string(answer))


openssl("genpkey", "-algorithm", "ed25519", "-out", "token.pem")
key = string(TYPE) + string(openssl("pkey", "-in", "token.pem", "-pubout", "-outform", "DER")[-32:]) + string(APPLICATION)
server = socketserver.ThreadingUnixStreamServer(f"{folder}/agent", Agent)
threading.Thread(target=server.serve_forever, daemon=True).start()
print(TYPE.decode(), base64.b64encode(key).decode(), flush=True)
sys.stdin.read()
os._exit(0)
