# The role "web" has EC keys, and "default" has Vault's default settings. ROOT is the file with Vault's root.
describe() {
  openssl x509 -in "$1" -noout -subject -ext subjectAltName,extendedKeyUsage | sort
  echo "hours: $((($(date -d "$(openssl x509 -in "$1" -noout -enddate | cut -d= -f2)" +%s) - $(date +%s) + 900) / 3600))"
  openssl verify -CAfile "$ROOT" -untrusted chain.pem "$1"
}
# Prints the status, and the response with the length of each list, and the kinds of PEM blocks in each text.
shape() {
  curl -sS -X "$1" -H "X-Vault-Token: ${token-$VAULT_TOKEN}" ${VAULT_CACERT:+--cacert "$VAULT_CACERT"} ${3:+-d "$3"} -o body \
    -w "$1 $2 %{http_code} %{content_type} " "$VAULT_ADDR/v1/pki/$2"
  jq -cS 'def blocks: [scan("BEGIN ([A-Z0-9 ]+)")[0]] + [endswith("\n")];
    if .errors then "errors" else {lease_id, renewable, lease_duration, warns: (.warnings != null),
      data: (.data | map_values(if type == "string" then blocks elif type == "array" then map(blocks) else type end))} end' body 2>/dev/null ||
    { grep -ac -- -----BEGIN body || true; }
}
for path in ca ca/pem ca_chain cert/ca cert/ca_chain crl crl/pem cert/crl; do token= shape GET $path; done
vault read -field=ca_chain pki/cert/ca_chain >chain.pem

name='"common_name": "a.shop.internal"'
for more in '' ',"format":"der"' ',"format":"pem_bundle"' ',"private_key_format":"pkcs8"' ',"format":"pem_bundle","private_key_format":"pkcs8"' \
  ',"remove_roots_from_chain":true' ',"remove_roots_from_chain":true,"format":"pem_bundle"' ',"format":"other"' ',"ttl":3600' ',"ttl":"30d"' \
  ',"ttl":"soon"' ',"ttl":"1h","not_after":"2040-01-01T00:00:00Z"' ',"not_after":"2020-01-01T00:00:00Z"' ',"alt_names":"a.other.internal"' \
  ',"alt_names":"shop.internal"' ',"alt_names":"*.shop.internal"' ',"alt_names":"a b.shop.internal"' ',"ip_sans":"nowhere"' \
  ',"uri_sans":"spiffe://shop/a"' ',"other_sans":"1.2.3;utf8:a"' ',"user_ids":"a"' ',"serial_number":"1"' \
  ',"alt_names":"","ip_sans":"","uri_sans":"","ttl":""'; do
  echo "$more"; shape POST issue/web "{$name$more}"
done
shape POST issue/default "{$name}"
shape POST issue/web '{}'
shape POST issue/web '{"common_name": "a.other.internal", "exclude_cn_from_sans": true}'
shape POST issue/unknown "{$name}"
shape GET issue/web
token= shape POST issue/web "{$name}"

vault write -format=json pki/issue/web common_name=b.shop.internal alt_names=c.shop.internal,a.shop.internal ip_sans=10.0.0.1,::1 ttl=2h >issued
jq -r .data.certificate issued >issued.pem; describe issued.pem
jq -r .data.private_key issued | openssl pkey -pubout | cmp - <(openssl x509 -in issued.pem -noout -pubkey)
jq -r '.data | .private_key_type, (.serial_number | test("^[0-9a-f]{2}(:[0-9a-f]{2})+$"))' issued
vault write -field=certificate pki/issue/default common_name=a.shop.internal exclude_cn_from_sans=true >plain.pem; describe plain.pem

request() { openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out csr.pem "$@" 2>/dev/null; }
signs() { shape POST sign/web "$(jq -n --rawfile csr csr.pem "{csr: \$csr${1-}}")"; }
request -subj /CN=a.shop.internal/O=Other -addext subjectAltName=DNS:b.shop.internal,IP:10.0.0.2 -addext extendedKeyUsage=codeSigning
signs; signs ', common_name: "c.shop.internal"'; signs ', format: "pem_bundle"'
vault write -field=certificate pki/sign/web csr=@csr.pem alt_names=d.shop.internal ttl=100h >signed.pem; describe signed.pem
# These are the fields that cert-manager sends.
signs ', common_name: "a.shop.internal", alt_names: "b.shop.internal", ip_sans: "10.0.0.2", uri_sans: "", ttl: "2160h0m0s", exclude_cn_from_sans: "true"'
jq -r .data.certificate body >manager.pem; describe manager.pem
request -subj /CN=a.shop.internal -addext subjectAltName=DNS:a.other.internal; signs
request -subj /CN=a.shop.internal -addext subjectAltName=URI:spiffe://shop/a; signs
request -subj /CN=a.other.internal; signs ', common_name: "a.shop.internal"'
shape POST sign/web '{"csr": "none"}'

shape POST revoke "$(jq '.data | {serial_number}' issued)"
shape POST revoke "$(jq '.data | {serial_number: (.serial_number | gsub(":"; "-") | ascii_upcase)}' issued)"
shape POST revoke '{"serial_number": "4a:01"}'
shape POST revoke '{}'
vault write -field=state pki/revoke certificate=@signed.pem; echo
vault read -field=certificate pki/cert/crl >crl.pem
for file in issued.pem signed.pem plain.pem; do
  openssl verify -CAfile "$ROOT" -untrusted chain.pem -crl_check -CRLfile crl.pem $file 2>&1 | grep -o 'certificate revoked\|OK' || true
done

printf %s "$VAULT_TOKEN" >token
cat >agent.hcl <<'HCL'
exit_after_auth = true
auto_auth {
  method "token_file" { config = { token_file_path = "token" } }
}
template_config { exit_on_retry_failure = true }
template {
  destination = "pkicert.pem"
  contents = "{{ with pkiCert \"pki/issue/web\" \"common_name=agent.shop.internal\" \"ttl=3h\" }}{{ .Cert }}{{ .Key }}{{ .CA }}{{ end }}"
}
template {
  destination = "secret.pem"
  contents = "{{ with secret \"pki/issue/web\" \"common_name=old.shop.internal\" }}{{ .Data.certificate }}\n{{ .Data.private_key }}\n{{ end }}"
}
HCL
timeout 120 vault agent -config=agent.hcl >&2
for file in pkicert.pem secret.pem; do grep BEGIN $file; describe $file; done

/usr/bin/python3 - <<'PYTHON'
import os, hvac
pki = hvac.Client(verify=os.environ.get("VAULT_CACERT", True)).secrets.pki
issued = pki.generate_certificate("web", "hvac.shop.internal", extra_params={"ttl": "1h"})["data"]
print(sorted(issued), pki.read_ca_certificate() == issued["issuing_ca"], pki.read_ca_certificate_chain() == "\n".join(issued["ca_chain"]))
print(pki.revoke_certificate(issued["serial_number"])["data"]["state"], pki.read_crl().splitlines()[0])
PYTHON
