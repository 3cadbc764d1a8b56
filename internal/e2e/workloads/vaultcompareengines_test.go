//go:build e2e

package workloads_test

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"

	"warder/internal/testkit/programs"
)

// This file has the groups of [TestVaultIsTheSpecification] for tokens, transit, certificates and database users.

// sometimes returns rules for the administrator, and for two of three other roles.
func sometimes(c *comparison, role string, rules ...string) string {
	if role != adminRole && c.IntN(3) == 0 {
		return ""
	}
	return strings.Join(rules, "")
}

func tokenRoutes() routeGroup {
	rules := func(c *comparison, role string) string {
		return sometimes(c, role, vaultRule("auth/token/create", "update"))
	}
	return routeGroup{weight: 1, isOnlyAtEndpoint: true, rules: rules, draw: drawTokenRequest}
}

func drawTokenRequest(c *comparison, role string) vaultRequest {
	r := vaultRequest{role: role, method: c.pick("PUT", "POST"), exact: []string{"renewable", "lease_duration", "num_uses", "orphan", "type"}}
	switch c.IntN(4) {
	case 0:
		r.method, r.path = "GET", "auth/token/lookup-self"
	case 1:
		r.path, r.body = "auth/token/create", c.pick(`{"ttl":"20m"}`, `{"ttl":600,"display_name":"terraform","renewable":true}`)
	default:
		r.path, r.body = "auth/token/renew-self", c.pick("", `{}`, `{"increment":0}`, `{"increment":"3h"}`, `{"increment":5400}`)
	}
	return r
}

func transitRoutes() routeGroup {
	return routeGroup{weight: 4, prepare: prepareComparedKeys, rules: transitRules, draw: drawTransitRequest}
}

func prepareComparedKeys(c *comparison) []string {
	c.vault.Call(c, "POST", "sys/mounts/transit", `{"type": "transit"}`)
	c.vault.Call(c, "POST", "transit/keys/app", `{"exportable": true}`)
	c.vault.Call(c, "POST", "transit/keys/app/rotate", `{}`)
	settings, _ := json.Marshal(c.vault.Call(c, "GET", "transit/keys/app", nil)) // both were JSON
	versions, _ := json.Marshal(c.vault.Call(c, "GET", "transit/export/encryption-key/app", nil))
	file := writeVaultFile(c.T, "key.json", string(settings)+string(versions))
	c.cluster.Run(c, "key", "import", "shop/app", file, "--purpose", "encryption")

	c.vault.Call(c, "POST", "transit/keys/sig", `{"type": "ed25519", "exportable": true}`) // its signatures are not random
	exported := c.vault.Call(c, "GET", "transit/export/signing-key/sig", nil)["data"].(map[string]any)["keys"].(map[string]any)["1"]
	private, _ := base64.StdEncoding.DecodeString(exported.(string))
	der, err := x509.MarshalPKCS8PrivateKey(ed25519.PrivateKey(private))
	if err != nil {
		c.Fatal(err)
	}
	c.cluster.Run(c, "key", "import", "shop/sig", writeVaultFile(c.T, "key.der", string(der)),
		"--owner", "workload:shop/"+adminRole, "--shared", "--custody", "sealed")
	return []string{"--vault-key=transit/app=shop/app", "--vault-signing-key=transit/sig=shop/sig"}
}

// transitRules gives together what one action of Warder covers.
func transitRules(c *comparison, role string) string {
	may := func(path string) string { return vaultRule("transit/"+path, "update") }
	return sometimes(c, role, may("encrypt/app"), may("datakey/+/app")) + sometimes(c, role, may("decrypt/+")) +
		sometimes(c, role, may("rewrap/*")) + sometimes(c, role, may("verify/sig"), sometimes(c, role, may("sign/sig")))
}

func drawTransitRequest(c *comparison, role string) vaultRequest {
	text := base64.StdEncoding.EncodeToString(fmt.Append(nil, "text ", c.IntN(1000)))
	version := c.pick("", "", `,"key_version":1`, `,"key_version":2`)
	madeByVault := func(path, field, body string) string {
		return c.vault.Call(c, "POST", "transit/"+path, body)["data"].(map[string]any)[field].(string)
	}
	verb, key, item := c.pick("encrypt", "encrypt", "decrypt", "decrypt", "rewrap", "datakey", "sign", "verify"), "app", ""
	r := vaultRequest{role: role, method: c.pick("PUT", "POST")}
	switch verb {
	case "encrypt":
		item = fmt.Sprintf(`{"plaintext":%q%s}`, text, version)
	case "decrypt", "rewrap":
		ciphertext := madeByVault("encrypt/app", "ciphertext", fmt.Sprintf(`{"plaintext":%q%s}`, text, version))
		item = fmt.Sprintf(`{"ciphertext":%q}`, c.pick(ciphertext, ciphertext, ciphertext, strings.Replace(ciphertext, ":v1:", ":v2:", 1)))
	case "datakey":
		r.path, r.body = "transit/datakey/"+c.pick("plaintext", "wrapped")+"/app", c.pick("", `{"bits":128}`, `{"bits":"512"}`)
		r.exact = []string{"key_version"}
		return r
	case "sign":
		option := c.pick("", `,"key_version":1`, `,"marshaling_algorithm":"jws"`, `,"salt_length":"auto"`)
		key, item = "sig", fmt.Sprintf(`{"input":%q%s}`, text, option)
	case "verify":
		signature := madeByVault("sign/sig", "signature", fmt.Sprintf(`{"input":%q}`, text))
		key, item = "sig", fmt.Sprintf(`{"input":%q,"signature":%q}`, c.pick(text, text, "YQ=="), signature)
	}
	r.path, r.body = "transit/"+verb+"/"+key, item
	if isPlain := strings.Count(item, ",") == 0; isPlain && c.IntN(3) == 0 {
		r.body = `{"batch_input":[` + item + "," + strings.Replace(item, "}", `,"reference":"second"}`, 1) + `]}`
	}
	return r
}

func certificateRoutes() routeGroup {
	rules := func(c *comparison, role string) string {
		return sometimes(c, role, vaultRule("pki/issue/web", "update"))
	}
	return routeGroup{weight: 1, prepare: prepareComparedCA, rules: rules, draw: drawCertificateRequest}
}

func prepareComparedCA(c *comparison) []string {
	c.vault.Call(c, "POST", "sys/mounts/pki", `{"type": "pki"}`)
	c.vault.Call(c, "POST", "pki/root/generate/internal", `{"common_name": "root", "key_type": "ec", "ttl": "700h"}`)
	c.vault.Call(c, "POST", "pki/roles/web",
		`{"allowed_domains": "shop.internal,db-*.internal", "allow_subdomains": true, "allow_glob_domains": true,
		"key_type": "ec", "ttl": "24h"}`)
	c.cluster.Run(c, "device", "ca", "create", "shop/pki", "--services")
	return []string{"--vault-pki=pki=shop/pki", "--vault-pki-role=pki/web=shop/web:ec-256"}
}

func drawCertificateRequest(c *comparison, role string) vaultRequest {
	name := func() string {
		return c.pick("api.shop.internal", "a.b.shop.internal", "API.shop.internal", "*.shop.internal", "db-1.internal", "localhost",
			"shop.internal", "api.shop.internal.example.org")
	}
	option := c.pick("", `,"ttl":"1h"`, `,"ttl":3600`, `,"format":"der"`, `,"format":"pem_bundle"`, `,"ip_sans":"10.0.0.1"`,
		`,"private_key_format":"pkcs8"`, `,"exclude_cn_from_sans":true`, `,"alt_names":"`+name()+`"`)
	body := fmt.Sprintf(`{"common_name":%q%s}`, name(), option)
	return vaultRequest{role: role, method: "POST", path: "pki/issue/web", body: body, exact: []string{"private_key_type"}}
}

func databaseRoutes() routeGroup {
	rules := func(c *comparison, role string) string {
		return vaultRule("sys/leases/revoke", "update") + sometimes(c, role, vaultRule("database/creds/app", "read"))
	}
	return routeGroup{weight: 1, prepare: prepareComparedDatabase, rules: rules, draw: drawLeaseRequest}
}

func prepareComparedDatabase(c *comparison) []string {
	pg := programs.StartPostgres(c.T, programs.DebianPostgres(c.T))
	pg.SQL(c, "postgres", "CREATE ROLE app; CREATE ROLE warder LOGIN CREATEROLE PASSWORD 'first'; GRANT app TO warder WITH ADMIN OPTION")
	c.vault.Call(c, "POST", "sys/mounts/database", `{"type": "database"}`)
	c.vault.Call(c, "POST", "database/config/main", map[string]string{
		"plugin_name": "postgresql-database-plugin", "allowed_roles": "app",
		"connection_url": "postgresql://postgres@" + pg.Address + "/postgres?sslmode=disable",
	})
	c.vault.Call(c, "POST", "database/roles/app", map[string]string{
		"db_name": "main", "default_ttl": "1h", "max_ttl": "24h",
		"creation_statements": `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'; GRANT app TO "{{name}}";`,
	})
	c.cluster.Run(c, "database", "put", "shop/main", "--address", pg.Address, "--dbname", "postgres", "--admin", "warder", "--tls", "disable",
		"--password", "@"+writeVaultFile(c.T, "password", "first"))
	return []string{"--vault-database=database/creds/app=shop/app"}
}

func drawLeaseRequest(c *comparison, role string) vaultRequest {
	r := vaultRequest{role: role, method: "PUT", body: `{"lease_id":"` + lastLease + `"}`, exact: []string{"renewable"}}
	if c.atVault.leases[role] == "" || c.IntN(4) == 0 {
		r.method, r.path, r.body = "GET", "database/creds/app", ""
		return r
	}
	r.path = "sys/leases/" + c.pick("lookup", "renew", "renew", "revoke")
	if r.path == "sys/leases/renew" {
		r.body = strings.Replace(r.body, "}", c.pick("}", `,"increment":3600}`, `,"increment":"1h"}`), 1)
	}
	return r
}
