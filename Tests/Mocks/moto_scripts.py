"""Runs the boto3 scripts of AWSCloudTests, each in a fork of the S3 server. A new interpreter needs a second to load boto3 and its models.

A request is a line of JSON: the script's file name, followed by its arguments. The response is a line of JSON with `succeeded`, `output`
and `errors`. The scripts still reach the mock over HTTP.
"""

import contextlib
import io
import json
import os
import pathlib
import runpy
import socket
import sys
import traceback

import boto3

SCRIPTS = {path.name: str(path) for path in (pathlib.Path(__file__).resolve().parents[1] / "AWSCloudTests").glob("*.py")}


def load_models() -> None:
    """Fills the caches of boto3's default session. It sends no request."""
    for service in ("ec2", "elb", "elbv2", "iam"):
        boto3.client(service, region_name="us-east-1", aws_access_key_id="test", aws_secret_access_key="test")


def serve(connection: socket.socket) -> None:
    """Responds to requests until the connection closes."""
    with contextlib.suppress(ConnectionError):
        for request in connection.makefile():
            if os.fork() == 0:
                try:
                    connection.sendall(f"{json.dumps(run(*json.loads(request)))}\n".encode())
                finally:
                    os._exit(0)


def run(name: str, *arguments: str) -> dict[str, bool | str]:
    output, errors = io.StringIO(), io.StringIO()
    succeeded = True
    try:
        sys.argv = [SCRIPTS[name], *arguments]
        with contextlib.redirect_stdout(output), contextlib.redirect_stderr(errors):
            runpy.run_path(sys.argv[0], run_name="__main__")
    except (Exception, SystemExit):
        succeeded = False
        traceback.print_exc(file=errors)
    return {"succeeded": succeeded, "output": output.getvalue(), "errors": errors.getvalue()}
