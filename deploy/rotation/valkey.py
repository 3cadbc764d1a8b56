#!/usr/bin/env python3
"""Rotate a user of Valkey or Redis for "warder agent rotate".

    warder rotation source shop/cache --program --field username,password
    warder agent rotate shop/cache -- ./valkey.py HOST:PORT [HOST:PORT ...]

Name the replicas too, because Valkey does not replicate users. VALKEY_ADMIN (default: default) and VALKEY_ADMIN_PASSWORD log in as a
user who may run ACL and CONFIG REWRITE. VALKEY_CA_FILE switches TLS on. Each server needs a writable ACL file or configuration file.

Each value is a user of its own, with the rules of the active one. A session outlives its password, but not its user.
"""

import hashlib
import json
import os
import socket
import ssl
import sys
import time
from typing import Any

ADMIN = os.environ.get("VALKEY_ADMIN", "default")
MARK = "-warder-"


class ServerError(Exception):
    """An error that the server has returned."""


class Connection:
    """A session in the protocol RESP2."""

    def __init__(self, address: str, user: str, password: str) -> None:
        host, _, port = address.rpartition(":")
        host = host.strip("[]")
        peer = socket.create_connection((host, int(port)), timeout=10)
        if ca := os.environ.get("VALKEY_CA_FILE"):
            peer = ssl.create_default_context(cafile=ca).wrap_socket(peer, server_hostname=host)
        self.stream = peer.makefile("rwb")
        self.call("AUTH", user, password)

    def call(self, *words: str) -> Any:
        self.stream.write(b"*%d\r\n" % len(words))
        for word in map(str.encode, words):
            self.stream.write(b"$%d\r\n%s\r\n" % (len(word), word))
        self.stream.flush()
        return self.read()

    def read(self) -> Any:
        line = self.stream.readline().decode()
        kind, rest = line[:1], line[1:].strip()
        if kind == "*":
            return [self.read() for _ in range(int(rest))]
        if kind == "$":
            return self.stream.read(int(rest) + 2)[:-2].decode()
        if kind in ("+", ":"):
            return rest
        raise ServerError(rest or "the server has closed the connection")

    def save_users(self) -> None:
        """Keep a restart from bringing the old user back."""
        for command, no_file in ((("ACL", "SAVE"), "ACL file"), (("CONFIG", "REWRITE"), "without a config file")):
            try:
                self.call(*command)
                return
            except ServerError as error:
                if no_file not in str(error):
                    raise ServerError(f"the server cannot save its users, so a restart would undo a rotation: {error}") from error
        raise ServerError("the server cannot save its users, so a restart would undo a rotation: give it an ACL file")


def administer(address: str) -> Connection:
    return Connection(address, ADMIN, os.environ.get("VALKEY_ADMIN_PASSWORD", ""))


def create(request: dict[str, Any], addresses: list[str]) -> dict[str, Any]:
    active = request["active"]["username"]
    if active in ("default", ADMIN):
        sys.exit("give the programs a user of their own: the default user and the administrator must stay")
    prefix = active.partition(MARK)[0] + MARK
    name = prefix + request["rotation"][:10].lower()  # the same if the step is repeated
    servers = [administer(address) for address in addresses]
    for server in servers:
        server.save_users()  # fails before anything has changed
    for server in servers:
        users = {line.split()[1]: line.split()[2:] for line in server.call("ACL", "LIST")}
        # A list from before the deadline has no user of a later step, so even a late deletion is safe.
        if time.time() >= request["deadline"]:
            sys.exit("the step is late")
        others = [user for user in users if user.startswith(prefix) and user not in (active, name)]
        if active not in users and not others:  # after a restore, another one is in use
            sys.exit("the server lacks the secret's user")
        rules = [rule for rule in users.get(active) or users[others[0]] if rule != "nopass" and not rule.startswith("#")]
        server.call("ACL", "SETUSER", name, "reset", *rules, "on", "#" + hashlib.sha256(request["password"].encode()).hexdigest())
        if others and active in users and request["remove_orphans"]:
            server.call("ACL", "DELUSER", *others)
        server.save_users()
    return {"value": {"username": name, "password": request["password"]}}


def accepts(address: str, value: dict[str, str]) -> bool:
    try:
        Connection(address, value["username"], value["password"])
    except ServerError as error:
        if str(error).startswith("WRONGPASS"):
            return False
        raise
    return True


def test(request: dict[str, Any], addresses: list[str]) -> dict[str, Any]:
    results = {accepts(address, request["value"]) for address in addresses}
    if len(results) > 1:
        sys.exit("only some of the servers accept the user")
    return {"accepted": results.pop()}


def revoke(request: dict[str, Any], addresses: list[str]) -> dict[str, Any]:
    for server in map(administer, addresses):
        server.call("ACL", "DELUSER", request["value"]["username"])  # a missing user is no error
        server.save_users()
    return {}


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit("usage: valkey.py HOST:PORT [HOST:PORT ...]")
    request = json.load(sys.stdin)
    step = {"create": create, "test": test, "revoke": revoke}[request["step"]]
    try:
        print(json.dumps(step(request, sys.argv[1:])))
    except (OSError, ServerError) as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
