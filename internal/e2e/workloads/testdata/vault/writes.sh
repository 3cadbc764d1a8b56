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
describe() {
  vault kv metadata get -format=json "$1" |
    jq -cS '.data | {cas_required, current_version, custom_metadata, versions: (.versions | map_values([.deletion_time != "", .destroyed]))}'
}
show -version=4 secret/web/app
vault kv undelete -versions=5 secret/web/app
vault kv delete -versions=1 secret/web/app
vault kv destroy -versions=4 secret/web/app
vault kv metadata put -cas-required=true -custom-metadata=team=shop secret/web/app
fails vault kv put secret/web/app user=bob
vault kv metadata patch -cas-required=false -custom-metadata=tier=1 secret/web/app
show secret/web/app
describe secret/web/app
fails vault kv metadata put -cas-required=false secret/prod/db
vault token capabilities secret/metadata/prod/db
vault kv metadata delete secret/web/app
vault kv put -field=version secret/web/app user=bob

/usr/bin/python3 - <<'PYTHON'
import os, hvac
client = hvac.Client(os.environ["VAULT_ADDR"], os.environ["VAULT_TOKEN"], verify=os.environ["VAULT_CACERT"], namespace="root")
kv, path = client.secrets.kv.v2, "web/hvac"
kv.update_metadata(path, cas_required=True)
for cas in 0, 1, 2:
    print(kv.create_or_update_secret(path, {"n": cas}, cas=cas)["data"]["version"])
kv.delete_latest_version_of_secret(path)
kv.destroy_secret_versions(path, [1])
print({n: (v["deletion_time"] != "", v["destroyed"]) for n, v in kv.read_secret_metadata(path)["data"]["versions"].items()})
kv.undelete_secret_versions(path, [3])
print(kv.patch(path, {"m": 1})["data"]["version"], kv.read_secret_version(path)["data"]["data"], kv.list_secrets("web")["data"])
kv.delete_metadata_and_all_versions(path)
PYTHON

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
  custom_metadata {
    data = { team = "shop", round = var.password }
  }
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
  describe secret/web/tofu
  show secret/web/generic
done
VAULT_TOKEN= tofu destroy -auto-approve >&2
fails vault kv get -field=password secret/web/tofu
fails vault kv get -field=password secret/web/generic
