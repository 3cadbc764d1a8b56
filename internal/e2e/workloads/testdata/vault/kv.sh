# Reads, versions, lists and metadata of listed paths.
secret='.data | {data, version: .metadata.version, destroyed: .metadata.destroyed}'
vault kv get -format=json secret/app | jq -cS "$secret"
vault kv get -format=json -version=2 -mount=secret prod/eu/app | jq -cS "$secret"
vault kv get -format=json -mount=teams/a/kv app | jq -cS "$secret"
vault kv get -format=json teams/a/kv/app | jq -cS "$secret"
vault kv get -format=json old/prod/app | jq -cS '{data, lease_duration}'
vault kv get secret/app | tail -n 2
vault kv metadata get -format=json secret/app | jq -cS '.data | {current_version, oldest_version, versions: (.versions | map_values(.destroyed))}'
vault kv metadata get secret/app | grep -c '= Version'
for folder in secret secret/prod secret/prod/eu/ teams/a/kv old old/prod; do vault kv list -format=json $folder | jq -c; done
fails vault kv get secret/missing
fails vault kv get -field=password -version=9 secret/app
fails vault kv get other/app
fails vault kv list secret/missing
fails vault read -field=user secret/app

/usr/bin/python3 - <<'PYTHON'
import os, hvac
kv = hvac.Client(os.environ["VAULT_ADDR"], os.environ["VAULT_TOKEN"]).secrets.kv
print(kv.v2.read_secret_version("app", version=2)["data"]["data"], kv.v2.read_secret_version("app", mount_point="teams/a/kv")["data"]["data"])
print(kv.v2.list_secrets("prod")["data"], kv.v2.read_secret_metadata("app")["data"]["current_version"], kv.v2.read_configuration()["data"])
print(kv.v1.read_secret("prod/app", mount_point="old")["data"], kv.v1.list_secrets("prod", mount_point="old")["data"])
for path, version in ("missing", None), ("app", 1):
    try:
        print("no failure", kv.v2.read_secret_version(path, version=version))
    except hvac.exceptions.InvalidPath:
        print("no", path, version)
PYTHON
