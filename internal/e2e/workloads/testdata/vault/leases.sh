# Vault Agent logs in with a pod's default token, and keeps a database user, which ends with the agent's token.
# call prints a request's status, and what a filter selects from its response.
call() {
  : >body
  curl -s -o body -w "$1 %{http_code} " --cacert "$VAULT_CACERT" -X PUT -H "X-Vault-Token: $VAULT_TOKEN" -d "$2" "$VAULT_ADDR/v1/$1"
  jq -cS "if .errors then \"error\" else ${3:-.data} end" body
  echo
}
cat >agent.hcl <<HCL
auto_auth {
  method "kubernetes" { config = { role = "web", token_path = "$PROOFS/pod-token" } }
  sink "file" { config = { path = "token" } }
}
template_config { exit_on_retry_failure = true }
template {
  destination = "login"
  contents = "{{ with secret \"database/creds/app\" }}{{ .Data.username }}:{{ .Data.password }} {{ .LeaseID }}\n{{ end }}"
}
HCL
await() { for _ in $(seq 600); do "$@" && return; sleep .2; done; return 1; }
timeout 300 vault agent -config=agent.hcl -log-level=trace >agent.log 2>&1 &
agent=$!
trap 'kill $agent || true; cat agent.log >&2' EXIT
await test -s login
await grep -q 'renewed auth token' agent.log
await grep -q 'database/creds/app): successfully renewed' agent.log
kill $agent && wait $agent || true
read -r login lease <login
VAULT_TOKEN=$(cat token)
address=$(vault kv get -field=address places/db)
query() { psql "postgresql://$1@$address/postgres" -Atc "SELECT pg_has_role('app', 'USAGE')"; }
isGone() { ! query "$1" >/dev/null; }
query "$login"

minutes='(.lease_duration / 60 | round)'
call sys/leases/lookup '{"lease_id": "'$lease'"}' '.data | [keys, .renewable, (.ttl / 600 | round), (.issue_time | type)]'
call sys/leases/renew '{"lease_id": "'$lease'", "increment": 3600}' "[.renewable, $minutes]"
call sys/leases/lookup '{"lease_id": "database/creds/app/none"}'
call sys/leases/renew '{"lease_id": "database/creds/app/none"}'
call sys/leases/renew '{}'

vault read -format=json database/creds/app >second.json
jq -c "[(.data | keys), .renewable, $minutes]" second.json
second=$(jq -r '.data | "\(.username):\(.password)"' second.json)
query "$second"
call sys/leases/revoke "$(jq -c '{lease_id, sync: true}' second.json)"
isGone "$second" && echo "the user has ended with its lease"
query "$login"
call auth/token/revoke-self ''
await isGone "$login" && echo "the user has ended with its token"
