# Logins of pods, and the renewal of tokens.
# call prints a request's status, and what a filter selects from its response.
call() {
  : >body
  curl -s -o body -w "$1 %{http_code} " --cacert "$VAULT_CACERT" -X PUT -H "X-Vault-Token: $VAULT_TOKEN" -d "$2" "$VAULT_ADDR/v1/$1"
  jq -cS "if .errors then \"error\" else ${3:-.data} end" body
  echo
}
auth='.auth | {renewable, minutes: (.lease_duration / 60 | round)}'
renewal="[($auth), (.warnings | length), .auth.client_token == env.VAULT_TOKEN]"
lookup='.data | {renewable, creation_ttl, explicit_max_ttl, period, minutes: (.ttl / 60 | round)}'
pod=$(cat "$PROOFS/pod-token") certs=$(cat "$PROOFS/certs-token")
jq -Rc 'split(".")[1] | gsub("-"; "+") | gsub("_"; "/") | @base64d | fromjson
  | {aud, days: ((.exp - .iat) / 86400 | round), warnafter: ((."kubernetes.io".warnafter // .iat) - .iat)}' <<<"$pod"$'\n'"$certs"

call auth/kubernetes/login '{"role": "certs", "jwt": "'$certs'"}' "$auth"
call auth/kubernetes/login '{"role": "certs", "jwt": "'$pod'"}'
call auth/jwt/login '{"jwt": "'$certs'"}' "$auth"
call auth/jwt/login '{"role": "ci", "jwt": "'$pod'"}'
call auth/jwt/login '{"role": "other", "jwt": "'$certs'"}'
call auth/jwt/login '{"jwt": "nonsense"}'

for login in 'kubernetes {"role": "web", "jwt": "'$pod'"}' 'approle {"role_id": "cron", "secret_id": "'$(cat "$PROOFS/secret-id")'"}'; do
  VAULT_TOKEN= call "auth/${login%% *}/login" "${login#* }" "$auth"
  VAULT_TOKEN=$(jq -r .auth.client_token body)
  for body in '{}' '{"increment": "30m"}' '{"increment": 120}' '{"increment": "2d"}' '{"increment": null}' '{"increment": -1}'; do
    call auth/token/renew-self "$body" "$renewal"
    vault token lookup -format=json | jq -cS "$lookup"
  done
  call auth/token/create '{"ttl": "1m"}'
  call auth/token/revoke-self ''
  call auth/token/renew-self ''
done
