"""Verifies a feed with PyJWT, by the steps in docs/guides/devices.md and nothing else, and prints the number of its readings.

Arguments: a node's address, ca.pem, the namespace and the feed.
"""
import base64
import collections
import datetime
import json
import ssl
import sys
import urllib.request

import jwt
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec

node, ca_file, namespace, feed = sys.argv[1:]
tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=ca_file))
trust = json.load(urllib.request.build_opener(urllib.request.ProxyHandler({}), tls).open(f"{node}/delegation/{namespace}"))
tokens, uses, positions = {}, collections.Counter(), collections.Counter()


def require(condition, problem):
    if not condition:
        sys.exit(problem)


def accept_token(text):
    header = jwt.get_unverified_header(text)
    key = jwt.PyJWKSet.from_dict(trust)[header["kid"]].key
    claims = jwt.decode(text, key, algorithms=["ES256"], issuer=trust["issuer"], options={"verify_exp": False})
    require(header["typ"] == "delegation+jwt" and claims["purpose"] == "telemetry", "wrong type or purpose")
    require(claims["sub"].startswith(f"device:{trust['namespace']}/"), "wrong subject")
    require(claims["jti"] not in trust["revoked"] and claims["series"] not in trust["revoked"], "revoked token")
    tokens[claims["jti"]] = claims


def accept_reading(line):
    claims = tokens[line["jti"]]
    fields = [str(line[name]) for name in ("jti", "stream", "seq", "time", "data")]
    signed, signature = "\n".join(["warder-feed-v1", *fields]).encode(), base64.b64decode(line["sig"])
    key = jwt.PyJWK(claims["cnf"]["jwk"]).key
    if isinstance(key, ec.EllipticCurvePublicKey):
        key.verify(signature, signed, ec.ECDSA(hashes.SHA256()))
    else:
        key.verify(signature, signed)
    require(claims["iat"] - 60 <= line["time"] / 1000 <= claims["exp"], "the token does not cover this time")
    stream = (claims["sub"], line["stream"])
    require(line["seq"] > positions[stream], "repeated reading")
    require("uses" not in claims or uses[line["jti"]] < claims["uses"], "the token is used up")
    positions[stream] = line["seq"]
    uses[line["jti"]] += 1


age = datetime.datetime.now(datetime.timezone.utc) - datetime.datetime.strptime(trust["time"], "%Y-%m-%dT%H:%M:%S%z")
require(age < datetime.timedelta(days=1), "the trust file is too old")
with open(feed, encoding="utf-8") as lines:
    for line in map(json.loads, lines):
        if "token" in line:
            accept_token(line["token"])
        else:
            accept_reading(line)
print(sum(uses.values()))
