# Each client logs in by itself, with an AppRole or with a token of Kubernetes.
unset VAULT_TOKEN
printf %s "$ROLE_ID" >role-id
printf %s "$SECRET_ID" >secret-id
printf %s "$POD_TOKEN" >pod-token
fails vault write auth/approle/login role_id=@role-id secret_id=2b1f0f0e-6a52-4c0f-9a3d-7a1f4c6f2e11
fails vault write auth/kubernetes/login role=admin jwt=@pod-token
for login in "approle/login role_id=@role-id secret_id=@secret-id" "kubernetes/login role=web jwt=@pod-token"; do (
  export VAULT_TOKEN=$(vault write -field=token auth/$login)
  vault token lookup -format=json | jq -c '.data | {type, renewable, path, alive: (.ttl > 60 and .ttl <= 600)}'
  vault token renew -format=json | jq -c '.auth | {renewable, same: (.client_token == env.VAULT_TOKEN)}'
  vault kv get -format=json secret/prod/db | jq -c '.data | {data, version: .metadata.version}'
  vault kv list -format=json secret/prod | jq -c
  fails vault kv get secret/other
  vault token revoke -self
  fails vault kv get secret/prod/db
) done

for method in 'approle" { config = { role_id_file_path = "role-id", secret_id_file_path = "secret-id", remove_secret_id_file_after_reading = false }' \
  'kubernetes" { config = { role = "web", token_path = "pod-token" }'; do
  cat >agent.hcl <<HCL
exit_after_auth = true
auto_auth {
  method "$method }
}
template_config { exit_on_retry_failure = true }
template {
  destination = "rendered"
  contents = "{{ with secret \"secret/prod/db\" }}{{ .Data.data.password }}{{ end }}\n"
}
HCL
  timeout 120 vault agent -config=agent.hcl >&2
  cat rendered && rm rendered
done

/usr/bin/python3 - <<'PYTHON'
import os, hvac, requests
env = os.environ
client = hvac.Client(env["VAULT_ADDR"], verify=env["VAULT_CACERT"])
client.auth.approle.login(env["ROLE_ID"], env["SECRET_ID"])
kv = client.secrets.kv.v2
print(client.is_authenticated(), kv.read_secret_version("prod/db")["data"]["data"])
for path in "prod/missing", "other":
    try:
        print("no failure", kv.read_secret_version(path))
    except hvac.exceptions.VaultError as error:
        print(path, type(error).__name__)
print(kv.create_or_update_secret("web/hvac", {"a": 1}, cas=0)["data"]["version"], kv.patch("web/hvac", {"b": [True]})["data"]["version"])
print(kv.read_secret_version("web/hvac")["data"]["data"], kv.delete_metadata_and_all_versions("web/hvac").status_code)

# These are the calls of External Secrets for one refresh.
def call(method, path, token="", **body):
    return requests.request(method, env["VAULT_ADDR"] + "/v1/" + path, headers={"X-Vault-Token": token}, json=body or None, verify=env["VAULT_CACERT"])
token = call("PUT", "auth/kubernetes/login", role="web", jwt=env["POD_TOKEN"]).json()["auth"]["client_token"]
print(call("GET", "secret/data/prod/db", token).json()["data"]["data"])
own = call("GET", "auth/token/lookup-self", token).json()["data"]
print(own["type"], own["ttl"] > 60, own["expire_time"] is not None)
print(call("PUT", "auth/token/revoke-self", token).status_code, call("GET", "auth/token/lookup-self", token).status_code)
PYTHON

cd "$CLIENTS" && NODE_EXTRA_CA_CERTS=$VAULT_CACERT node --input-type=module - <<'JS'
import nodeVault from 'node-vault'
const client = nodeVault()
await client.approleLogin({ role_id: process.env.ROLE_ID, secret_id: process.env.SECRET_ID })
console.log((await client.write('secret/data/web/node', { data: { a: 'ü' } })).data.version, (await client.read('secret/data/web/node')).data.data)
await client.delete('secret/metadata/web/node')
for (const path of ['web/node', 'other']) console.log(await client.read(`secret/data/${path}`).catch((error) => error.response.statusCode))
JS
