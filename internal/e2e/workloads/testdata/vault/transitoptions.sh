# Rewrapping, data keys, and the forms of signatures. The key app has the versions 1 to 3, and the first may not decrypt.
VAULT_TOKEN=$(vault write -field=token auth/approle/login role_id=cron secret_id=@"$PROOFS/secret-id")
key=teams/a/transit

# call prints a request's status, and its data without what is random or is worded differently.
call() {
  curl -s -o body -w "$1 %{http_code} " --cacert "$VAULT_CACERT" -H "X-Vault-Token: $VAULT_TOKEN" -d "$2" "$VAULT_ADDR/v1/$key/$1"
  jq -cS '{data, errors: (.errors | length)} | (.. | objects | select(.error).error) = true
    | (.. | objects | (.ciphertext, .signature, .plaintext) | strings) |= .[:9 * (if startswith("vault") then 1 else 0 end)]' body
}
call encrypt/app '{"plaintext": "YQ==", "key_version": 2}'
old=$(jq -r .data.ciphertext body)
call rewrap/app '{"ciphertext": "'$old'"}'
vault write -field=plaintext $key/decrypt/app ciphertext="$(jq -r .data.ciphertext body)" && echo
call rewrap/app '{"batch_input": [{"ciphertext": "'$old'", "reference": "a"}, {"ciphertext": "vault:v2:YQ=="}, {}]}'
for body in '{}' '{"ciphertext": "x"}' '{"batch_input": []}'; do call rewrap/app "$body"; done
for body in '{}' '{"bits": 128}' '{"bits": 512, "key_version": 2}'; do
  call datakey/plaintext/app "$body"
  plain=$(vault write -field=plaintext $key/decrypt/app ciphertext="$(jq -r .data.ciphertext body)")
  jq -c --arg plain "$plain" '.data.plaintext | [length, . == $plain]' body
done
call datakey/wrapped/app ''
call datakey/wrapped/app '{"bits": 100}'
call datakey/other/app ''

for name in ec rsa ed; do
  for options in '"salt_length": "auto", "prehashed": false, "key_version": 0, "context": ""' '"marshaling_algorithm": "jws", "salt_length": "hash"'; do
    call sign/$name '{"input": "YQ==", '"$options}"
    signature=$(jq -r .data.signature body)
    for input in YQ== Yg==; do call verify/$name '{"input": "'$input'", "signature": "'$signature'", '"$options}"; done
  done
  # Another library checks the form for JWS.
  PUBLIC=$(vault read -format=json $key/keys/$name | jq -r '.data.keys."1".public_key') node - $name "${signature#vault:v1:}" <<'JS'
const [name, signature] = process.argv.slice(2), crypto = require('crypto'), text = process.env.PUBLIC
const key = name == 'ed' ? { key: { kty: 'OKP', crv: 'Ed25519', x: Buffer.from(text, 'base64').toString('base64url') }, format: 'jwk' }
  : { key: text, dsaEncoding: 'ieee-p1363', ...(name == 'rsa' && { padding: crypto.constants.RSA_PKCS1_PSS_PADDING, saltLength: 32 }) }
console.log(/^[\w-]+$/.test(signature), crypto.verify(name == 'ed' ? null : 'sha256', Buffer.from('a'), key, Buffer.from(signature, 'base64url')))
JS
  call sign/$name '{"batch_input": [{"input": "YQ==", "reference": "a"}, {"input": "!"}, {}]}'
  call verify/$name "$(jq -c '.data.batch_results[0] | {batch_input: [{signature, reference, input: ("YQ==", "Yg==", "!")}]}' body)"
done
call sign/ec '{"input": "YQ==", "marshaling_algorithm": "der"}'
call sign/rsa '{"input": "YQ==", "salt_length": "long"}'

/usr/bin/python3 - <<'PYTHON'
import os, hvac
env = os.environ
transit, at = hvac.Client(env["VAULT_ADDR"], env["VAULT_TOKEN"], verify=env["VAULT_CACERT"]).secrets.transit, {"mount_point": "teams/a/transit"}
ciphertext = transit.generate_data_key("app", "wrapped", **at)["data"]["ciphertext"]
print(transit.rewrap_data("app", ciphertext, **at)["data"]["key_version"])
signature = transit.sign_data("rsa", "YQ==", **at)["data"]["signature"]
print(transit.verify_signed_data("rsa", "YQ==", signature, **at)["data"])
PYTHON
