# What clients ask at their start.
VAULT_TOKEN= vault status -format=json | jq -c '{initialized, sealed, ha_enabled}'
vault status | grep Sealed | tr -s ' '
vault token lookup -format=json | jq -c '.data | {type, renewable, period, num_uses, alive: (.ttl > 0)}'
vault token renew -format=json | jq -c '.auth | {renewable, lease_duration, same: (.client_token == env.VAULT_TOKEN)}'
vault secrets list -format=json | jq -c '."secret/" | {type, options}'
child=$(vault token create -ttl=20m -explicit-max-ttl=20m -renewable=false -field=token)
VAULT_TOKEN=$child vault token lookup -format=json | jq -c '.data | {renewable, orphan, period, creation_ttl, own: (.id == "'$child'")}'
VAULT_TOKEN=$child fails vault token renew
VAULT_TOKEN=wrong fails vault token lookup
VAULT_TOKEN= fails vault login wrong
(token=$VAULT_TOKEN && unset VAULT_TOKEN && vault login -no-print "$token" && vault kv get -field=user secret/app && echo)

/usr/bin/python3 - <<'PYTHON'
import os, hvac, requests
address, token = os.environ["VAULT_ADDR"], os.environ["VAULT_TOKEN"]
client = hvac.Client(address, token)
print(client.is_authenticated(), hvac.Client(address, "wrong").is_authenticated(), client.sys.is_initialized(), client.sys.is_sealed())
print(client.sys.read_health_status().status_code, client.sys.read_health_status(method="GET")["sealed"], client.sys.read_leader_status()["ha_enabled"])
print(client.auth.token.renew_self(increment="1h")["auth"]["renewable"], client.sys.list_mounted_secrets_engines()["secret/"]["type"])
for bearer in token, "wrong":
    response = requests.get(address + "/v1/secret/data/app", headers={"Authorization": "Bearer " + bearer})
    print(response.status_code, response.json().get("data", {}).get("data"))
PYTHON

printf %s "$VAULT_TOKEN" >token
cat >agent.hcl <<'HCL'
exit_after_auth = true
auto_auth {
  method "token_file" { config = { token_file_path = "token" } }
}
template_config { exit_on_retry_failure = true }
template {
  destination = "rendered"
  contents = <<TEMPLATE
{{ with secret "secret/data/app" }}{{ .Data.data.password }} {{ .Data.metadata.version }}{{ end }}
{{ with secret "secret/prod/eu/app" }}{{ .Data.data.user }}{{ end }} {{ with secret "teams/a/kv/data/app" }}{{ .Data.data.user }}{{ end }}
{{ with secret "old/prod/app" }}{{ .Data.user }}{{ end }} {{ secrets "secret/prod" }}
TEMPLATE
}
HCL
VAULT_TOKEN= timeout 120 vault agent -config=agent.hcl >&2
cat rendered
