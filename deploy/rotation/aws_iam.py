#!/usr/bin/env python3
"""Rotate the access key of an AWS IAM user for "warder agent rotate". It needs boto3.

    warder rotation source shop/aws --program --field access_key_id,secret_access_key
    warder agent rotate shop/aws -- ./aws_iam.py USER

The program's own AWS credentials need iam:ListAccessKeys, iam:CreateAccessKey and iam:DeleteAccessKey for USER. A user can have only
two keys, so the program deletes one that Warder does not know: USER must belong to this secret alone.

AWS's services learn of a new key at different times, and no call tells when all have. So a key passes its test only at the age of
IAM_KEY_DELAY seconds: by default 60, and at most 100, because Warder gives up after two minutes.
"""

import json
import os
import sys
import time
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

# A repeated CreateAccessKey would leave an orphan. Warder repeats the whole step instead.
CONFIG = Config(retries={"total_max_attempts": 1}, connect_timeout=5, read_timeout=10)
KEY_DELAY = int(os.environ.get("IAM_KEY_DELAY", "60"))


def delete_key(user: str, key_id: str) -> None:
    iam = boto3.client("iam", config=CONFIG)
    try:
        iam.delete_access_key(UserName=user, AccessKeyId=key_id)
    except iam.exceptions.NoSuchEntityException:
        pass  # the step is repeated


def create(request: dict[str, Any], user: str) -> dict[str, Any]:
    iam = boto3.client("iam", config=CONFIG)
    keys = {key["AccessKeyId"] for key in iam.list_access_keys(UserName=user)["AccessKeyMetadata"]}
    # A list from before the deadline has no key of a later step, so even a late deletion is safe.
    if time.time() >= request["deadline"]:
        sys.exit("the step is late")
    active = request["active"]["access_key_id"]
    if request["remove_orphans"] and keys:
        if active not in keys:
            sys.exit("the user lacks the active key, and has others: check the user's name, or delete them")
        for orphan in keys - {active}:
            delete_key(user, orphan)
    elif len(keys) > 1:
        sys.exit("IAM allows no third key, and programs may use both: delete the one that they do not use")
    key = iam.create_access_key(UserName=user)["AccessKey"]
    return {"value": {"access_key_id": key["AccessKeyId"], "secret_access_key": key["SecretAccessKey"]}}


def test(request: dict[str, Any], user: str) -> dict[str, Any]:
    value = request["value"]
    sts = boto3.client("sts", config=CONFIG, aws_access_key_id=value["access_key_id"], aws_secret_access_key=value["secret_access_key"])
    try:
        sts.get_caller_identity()  # needs no permission
    except ClientError as error:
        if error.response["Error"]["Code"] == "InvalidClientTokenId":
            return {"accepted": False}
        raise
    if value["access_key_id"] != request["active"]["access_key_id"]:
        keys = boto3.client("iam", config=CONFIG).list_access_keys(UserName=user)["AccessKeyMetadata"]
        settled = {key["AccessKeyId"] for key in keys if time.time() - key["CreateDate"].timestamp() >= KEY_DELAY}
        if value["access_key_id"] not in settled:
            sys.exit("other services may not have the last change of this key yet")
    return {"accepted": True}


def revoke(request: dict[str, Any], user: str) -> dict[str, Any]:
    delete_key(user, request["value"]["access_key_id"])
    return {}


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("usage: aws_iam.py USER")
    request = json.load(sys.stdin)
    step = {"create": create, "test": test, "revoke": revoke}[request["step"]]
    try:
        print(json.dumps(step(request, sys.argv[1])))
    except (BotoCoreError, ClientError) as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
