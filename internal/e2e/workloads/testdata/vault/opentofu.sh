# OpenTofu's provider with its defaults, under which it first creates a child token. It comes from conda-forge, and no registry is asked.
cat >main.tf <<'HCL'
terraform {
  required_providers {
    vault = { source = "registry.terraform.io/hashicorp/vault" }
  }
}
data "vault_generic_secret" "a" { path = "secret/app" }
data "vault_kv_secret" "a" { path = "old/prod/app" }
data "vault_kv_secrets_list" "a" { path = "old/prod" }
data "vault_kv_secret_v2" "a" {
  mount = "moved/kv"
  name  = "types"
}
data "vault_kv_secrets_list_v2" "a" { mount = "moved/kv" }
data "vault_kv_secret_subkeys_v2" "a" {
  mount = "moved/kv"
  name  = "types"
}
data "vault_transit_encrypt" "a" {
  backend   = "teams/a/transit"
  key       = "app"
  plaintext = "hello"
}
data "vault_transit_decrypt" "a" {
  backend    = "teams/a/transit"
  key        = "app"
  ciphertext = data.vault_transit_encrypt.a.ciphertext
}
output "all" {
  sensitive = true
  value = [
    data.vault_generic_secret.a.data, data.vault_kv_secret.a.data, data.vault_kv_secrets_list.a.names, data.vault_kv_secret_v2.a.data,
    data.vault_kv_secret_v2.a.version, data.vault_kv_secrets_list_v2.a.names, data.vault_kv_secret_subkeys_v2.a.data, data.vault_transit_decrypt.a.plaintext,
  ]
}
HCL
tofu init -plugin-dir="$(dirname "$(command -v tofu)")/../plugins" >&2
tofu apply -auto-approve >&2
tofu output -json all | jq -cS '.[]'
