# Encrypting and decrypting. The key has the versions 1 to 3, and the first may not decrypt.
key=teams/a/transit
ciphertext=$(vault write -field=ciphertext $key/encrypt/app plaintext=Z3LDvMOf associated_data=cm93)
echo "${ciphertext:0:9} ${#ciphertext}"
vault write -format=json $key/decrypt/app ciphertext="$ciphertext" associated_data=cm93 | jq -cS .data
vault write -format=json $key/encrypt/app plaintext= key_version=2 | jq -cS '.data | .ciphertext |= length'
fails vault write $key/decrypt/app ciphertext=- <<<"$ciphertext"
fails vault write $key/encrypt/app plaintext=!
printf 'password: hunter2\n' >plain.yaml
sops encrypt --hc-vault-transit "$VAULT_ADDR/v1/$key/keys/app" plain.yaml >secret.yaml
sops decrypt secret.yaml

# Each call prints its status, and its data without what is random or is worded differently.
call() {
  curl -s -o body -w "$1 $2 %{http_code} " -X "$1" -H "X-Vault-Token: $VAULT_TOKEN" -d "$3" "$VAULT_ADDR/v1/$key/$2"
  jq -cS '{data, errors: (.errors | length)} | (.. | objects | select(.ciphertext).ciphertext) |= .[:9] | (.. | objects | select(.error).error) = true' body
}
call PUT encrypt/app '{"plaintext": "YQ==", "context": "Yg=="}'
call POST decrypt/app "$(jq -c '.data | {ciphertext}' body)"
call POST encrypt/app '{"batch_input": [{"plaintext": "YQ==", "reference": "a"}, {"plaintext": "", "key_version": 2}]}'
call PUT decrypt/app "$(jq -c '{batch_input: (.data.batch_results | map({ciphertext, reference}) + [{ciphertext: "x", reference: "bad"}])}' body)"
call POST encrypt/app '{"batch_input": [{"plaintext": "!"}, {"plaintext": "YQ=="}], "partial_failure_response_code": 207}'
call POST encrypt/app '{"batch_input": [{"plaintext": "!"}], "partial_failure_response_code": 207}'
for body in '{}' '{"batch_input": []}' '{"plaintext": "", "nonce": "AAAAAAAAAAAAAAAA"}' '{"plaintext": "", "key_version": 1}' '{"plaintext": "", "key_version": 9}'; do
  call POST encrypt/app "$body"
done
for version in 1 3 9; do call POST decrypt/app '{"ciphertext": "vault:v'$version':UMhsOjIINOj3ClUmYvgiK4ZgxLgXCGyALyoLUA=="}'; done
call POST decrypt/missing '{"ciphertext": "x"}'
call GET encrypt/app ''

/usr/bin/python3 - <<'PYTHON'
import os, hvac
transit = hvac.Client(os.environ["VAULT_ADDR"], os.environ["VAULT_TOKEN"]).secrets.transit
data = transit.encrypt_data("app", "YQ==", mount_point="teams/a/transit")["data"]
print(data["key_version"], transit.decrypt_data("app", data["ciphertext"], mount_point="teams/a/transit")["data"])
PYTHON
