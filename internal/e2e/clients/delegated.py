"""Verifies a delegated CWT with cbor2. Arguments: the trust file, and the file of "warder feed token"."""

import base64
import json
import pathlib
import sys

import cbor2
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils


def decode(text):
    return base64.urlsafe_b64decode(text + "==")


def point(x, y):
    return ec.EllipticCurvePublicNumbers(int.from_bytes(x, "big"), int.from_bytes(y, "big"), ec.SECP256R1())


trust, file = (json.loads(pathlib.Path(path).read_text()) for path in sys.argv[1:])
message = cbor2.loads(decode(file["token"]))
protected, _, payload, raw = message.value
header, claims = cbor2.loads(protected), cbor2.loads(payload)
assert message.tag == 18 and header[1] == -7 and claims[1] == trust["issuer"]
assert cbor2.dumps(claims, canonical=True) == payload
jwk = next(key for key in trust["keys"] if key["kid"].encode() == header[4])
signature = utils.encode_dss_signature(int.from_bytes(raw[:32], "big"), int.from_bytes(raw[32:], "big"))
signed = cbor2.dumps(["Signature1", protected, b"", payload])
point(decode(jwk["x"]), decode(jwk["y"])).public_key().verify(signature, signed, ec.ECDSA(hashes.SHA256()))
own = serialization.load_pem_private_key(file["key"].encode(), None).public_key().public_numbers()
assert own == point(claims[8][1][-2], claims[8][1][-3])
print("CWT", claims[2], claims["purpose"], claims["uses"])
