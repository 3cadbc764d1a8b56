# Everything of two imported trees: paths, keys, JSON types and metadata.
vault kv get -format=json -mount=moved/kv 'Team A/why?' | jq -cS .data
vault kv get -format=json -version=3 moved/kv/types | jq -cS .data
vault kv metadata get -format=json moved/kv/types | jq -cS '.data | {current_version, custom_metadata, updated_time}'

/usr/bin/python3 - <<'PYTHON'
import os, urllib.parse, requests
def get(path, **query):
    url = os.environ["VAULT_ADDR"] + "/v1/" + urllib.parse.quote(path)
    response = requests.get(url, query, headers={"X-Vault-Token": os.environ["VAULT_TOKEN"]})
    response.raise_for_status()
    return response.json(parse_float=str)["data"]
def walk(lists, reads, folder=""):
    for key in get(lists + folder, list="true")["keys"]:
        if key.endswith("/"):
            walk(lists, reads, folder + key)
        else:
            print(folder + key, get(reads + folder + key))
walk("moved/kv/metadata/", "moved/kv/data/")
walk("moved/v1/", "moved/v1/")
print(get("moved/kv/subkeys/types")["subkeys"])
PYTHON
