# Writes with Vault's command, and with OpenTofu's provider.
export VAULT_TOKEN=$(vault write -field=token auth/approle/login role_id="$ROLE_ID" secret_id="$SECRET_ID")
show() { vault kv get -format=json "$@" | jq -cS '.data | {data, version: .metadata.version}'; }
vault kv put -field=version -cas=0 secret/web/app user=ann password='grüß <3'
fails vault kv put -cas=0 secret/web/app user=bob
vault kv patch -field=version secret/web/app password=two
vault kv patch -field=version -method=rw secret/web/app port=5432
echo '{"nested": {"on": true}, "n": 1.5}' | vault kv put -field=version -cas=3 secret/web/app -
for version in 1 2 3 4; do show -version=$version secret/web/app; done
vault kv rollback -version=2 secret/web/app >&2
show secret/web/app
fails vault kv put secret/prod/db password=mine
fails vault kv delete secret/prod/db
vault kv delete secret/web/app
fails vault kv get -field=user secret/web/app

cat >main.tf <<'HCL'
terraform {
  required_providers {
    vault = { source = "registry.terraform.io/hashicorp/vault" }
  }
}
variable "role_id" {}
variable "secret_id" {}
variable "password" {}
provider "vault" {
  auth_login {
    path       = "auth/approle/login"
    parameters = { role_id = var.role_id, secret_id = var.secret_id }
  }
}
resource "vault_kv_secret_v2" "a" {
  mount     = "secret"
  name      = "web/tofu"
  data_json = jsonencode({ password = var.password, port = 5432 })
}
resource "vault_generic_secret" "a" {
  path      = "secret/web/generic"
  data_json = jsonencode({ password = var.password })
}
HCL
tofu init -plugin-dir="$(dirname "$(command -v tofu)")/../plugins" >&2
export TF_VAR_role_id=$ROLE_ID TF_VAR_secret_id=$SECRET_ID
for password in one two; do
  export TF_VAR_password=$password
  VAULT_TOKEN= tofu apply -auto-approve >&2
  VAULT_TOKEN= tofu plan -detailed-exitcode >&2
  show secret/web/tofu
  show secret/web/generic
done
VAULT_TOKEN= tofu destroy -auto-approve >&2
fails vault kv get -field=password secret/web/tofu
fails vault kv get -field=password secret/web/generic
