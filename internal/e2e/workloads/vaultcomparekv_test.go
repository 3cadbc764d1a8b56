//go:build e2e

package workloads_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// kvFolders have the secrets of the comparison. The mount "old" has version 1 of the engine.
var kvFolders = []string{"secret/app/", "secret/team/", "old/legacy/"}

// kvWorld has what each role may do with the data in each folder.
type kvWorld struct {
	rights map[[2]string][]string // by role and folder
	// isNarrow has the roles whose rules for version 2 name only data/, and reads and lists below metadata/.
	isNarrow map[string]bool
	values   int // how many were drawn; no two are the same
}

func kvRoutes() routeGroup {
	w := &kvWorld{rights: map[[2]string][]string{}, isNarrow: map[string]bool{"r1": true, "r2": true}}
	return routeGroup{weight: 16, prepare: prepareKV, rules: w.rules, adapt: w.adapt, draw: w.draw}
}

func prepareKV(c *comparison) []string {
	c.vault.Call(c, "POST", "secret/config", `{"max_versions": 1000}`) // by default, Vault keeps fewer versions than Warder
	c.vault.Call(c, "POST", "sys/mounts/old", `{"type": "kv", "options": {"version": "1"}}`)
	c.vault.Call(c, "POST", "old/legacy/db", `{"password": "imported"}`)
	for _, path := range []string{"app/db", "app/locked", "team/db"} {
		c.vault.Call(c, "POST", "secret/data/"+path, `{"data": {"password": "imported", "port": 5432}}`)
	}
	c.vault.Call(c, "POST", "secret/metadata/app/db", `{"cas_required": true, "custom_metadata": {"team": "shop"}}`)
	c.imports = append(c.imports, "secret", "old")
	return []string{"--vault-path=secret/=shop", "--vault-mount=old=kv-v1", "--vault-path=old/=shop"}
}

// withEndpoint returns the path in Vault's API for a path that begins with its mount.
func withEndpoint(endpoint, path string) string {
	return strings.Replace(path, "secret/", "secret/"+endpoint+"/", 1)
}

func vaultRule(path string, capabilities ...string) string {
	if len(capabilities) == 0 {
		return ""
	}
	return fmt.Sprintf("path %q { capabilities = [\"%s\"] }\n", path, strings.Join(capabilities, `", "`))
}

func (w *kvWorld) rules(c *comparison, role string) (text string) {
	for _, folder := range kvFolders {
		rights := slices.DeleteFunc([]string{"read", "list", "create", "update", "delete"}, func(string) bool {
			return role != adminRole && c.IntN(4) == 0
		})
		w.rights[[2]string{role, folder}] = rights
		if strings.HasPrefix(folder, "old/") {
			text += vaultRule(folder+"*", rights...)
			continue
		}
		for _, endpoint := range []string{"data", "metadata", "subkeys", "delete", "undelete", "destroy"} {
			text += vaultRule(withEndpoint(endpoint, folder+"*"), w.capabilities(role, folder, endpoint, w.isNarrow[role])...)
			if role != adminRole {
				text += vaultRule(withEndpoint(endpoint, folder+"locked"), "deny")
			}
		}
	}
	return text
}

// capabilities returns what a role's rights to the data of a folder mean at an endpoint of version 2.
func (w *kvWorld) capabilities(role, folder, endpoint string, isNarrow bool) (capabilities []string) {
	wide := map[string][]string{ // each capability, and the rights that it needs
		"data":     {"read read", "create create", "update update", "patch update", "delete delete"},
		"metadata": {"read read", "list list", "create create", "update update", "patch update", "delete delete"},
		"subkeys":  {"read read"}, "delete": {"update delete"}, "destroy": {"update delete"}, "undelete": {"update delete update"},
	}
	if isNarrow {
		wide = map[string][]string{
			"data": {"read read", "create create", "update update", "delete delete"}, "metadata": {"read read", "list list"},
		}
	}
	isLacking := func(right string) bool { return !slices.Contains(w.rights[[2]string{role, folder}], right) }
	for _, line := range wide[endpoint] {
		if words := strings.Fields(line); !slices.ContainsFunc(words[1:], isLacking) {
			capabilities = append(capabilities, words[0])
		}
	}
	return capabilities
}

// adapt lets the administrator destroy values for good, which no draft does.
func (w *kvWorld) adapt(c *comparison) {
	permits := `permit (principal == Workload::"shop/` + adminRole + `",
		action in [Action::"credential.delete", Action::"credential.destroy"], resource)
		when { context.vault_path like "secret/app/*" || context.vault_path like "secret/team/*" };`
	c.cluster.Run(c, "policy", "put", "shop/destroying", writeVaultFile(c.T, "destroying.cedar", permits))
}

func (w *kvWorld) draw(c *comparison, role string) vaultRequest {
	folder := c.pick(kvFolders[0], kvFolders[0], kvFolders[1], kvFolders[1], kvFolders[2])
	path := folder + c.pick("db", "db", "db", "api.key", "api.key", "eu/Mail", "eu/Mail", "locked")
	if strings.HasPrefix(folder, "old/") {
		return w.drawVersion1(c, role, folder, path)
	}
	r, endpoint, capability := w.drawVersion2(c, folder, path)
	r.role = role
	if r.method != "GET" && r.method != "LIST" {
		for _, read := range []string{"metadata", "data"} {
			r.effects = append(r.effects, vaultRequest{role: adminRole, method: "GET", path: withEndpoint(read, path)})
		}
		r.reset = &vaultRequest{role: adminRole, method: "DELETE", path: withEndpoint("metadata", path)}
	}
	isLocked := strings.HasSuffix(path, "/locked")
	isOnlyWide := func(capability string) bool {
		return slices.Contains(w.capabilities(role, folder, endpoint, false), capability) &&
			!slices.Contains(w.capabilities(role, folder, endpoint, true), capability)
	}
	isDeletion := r.method == "DELETE" || !slices.Contains([]string{"data", "metadata", "subkeys"}, endpoint)
	mayBeImplied := w.isNarrow[role] && !isLocked && !isDeletion
	if mayBeImplied && slices.ContainsFunc(strings.Fields(capability), isOnlyWide) {
		r.facts = append(r.facts, isImplied)
	}
	if role == adminRole && endpoint == "destroy" {
		r.facts = append(r.facts, endsValues)
	}
	return r
}

func (w *kvWorld) drawVersion1(c *comparison, role, folder, path string) vaultRequest {
	r := vaultRequest{role: role, method: c.pick("GET", "GET", "GET", "PUT", "POST", "DELETE", "LIST"), path: path}
	switch r.method {
	case "GET":
		return r
	case "LIST":
		r.path = folder + c.pick("", "eu", "eu/", "none/")
		return r
	case "PUT":
		r.body = w.data(c, false)
	case "POST":
		r.body, r.header = fmt.Sprintf("user=ann+%d&ttl=%s", c.IntN(9), c.pick("90", "1h")), asForm()
	}
	r.effects = []vaultRequest{{role: adminRole, method: "GET", path: path}}
	r.reset = &vaultRequest{role: adminRole, method: "DELETE", path: path}
	return r
}

// drawVersion2 also returns the request's endpoint, and the capabilities of which Vault asks for one.
func (w *kvWorld) drawVersion2(c *comparison, folder, path string) (r vaultRequest, endpoint, capability string) {
	request := func(method, endpoint, capability, body string, facts ...fact) (vaultRequest, string, string) {
		return vaultRequest{method: method, path: withEndpoint(endpoint, path), body: body, facts: facts}, endpoint, capability
	}
	switch chance := c.IntN(100); {
	case chance < 22:
		path += c.pick("", "", "", fmt.Sprint("?version=", c.IntN(6)))
		return request("GET", "data", "read", "")
	case chance < 25:
		path += c.pick("", "?depth=1", "?version=1")
		return request("GET", "subkeys", "read", "")
	case chance < 32:
		return request("GET", "metadata", "read", "")
	case chance < 38:
		path = folder + c.pick("", "", "eu", "eu/", "none/")
		return request("LIST", "metadata", "list", "")
	case chance < 62:
		return request(c.pick("PUT", "POST"), "data", "create update", `{"data":`+w.data(c, false)+w.options(c, path)+`}`)
	case chance < 70:
		return request("PATCH", "data", "patch", `{"data":`+w.data(c, true)+w.options(c, path)+`}`)
	case chance < 75:
		return request("DELETE", "data", "delete", "")
	case chance < 87:
		return request(c.pick("PUT", "POST"), c.pick("delete", "undelete", "undelete", "destroy"), "update", versionsBody(c, path))
	case chance < 92:
		return request(c.pick("PUT", "POST"), "metadata", "create update", metadataBody(c, false))
	case chance < 94:
		return request("PATCH", "metadata", "patch", metadataBody(c, true))
	case chance < 96:
		return request("DELETE", "metadata", "delete", "")
	case chance < 97:
		return request("PUT", "metadata", "create update", c.pick(`{"max_versions":2}`, `{"delete_version_after":"1h"}`), isLeftOut)
	case chance < 98:
		return request("PUT", "data", "create update", c.pick(`{"password":"x"}`, `{"data":`, `{"data":"text"}`, ``), isInvalid)
	case chance < 99:
		return request("PUT", "metadata", "create update", c.pick(`{"custom_metadata":{"a":""}}`, `{"cas_required":"maybe"}`), isInvalid)
	}
	return request("PUT", c.pick("delete", "undelete", "destroy"), "update", c.pick(`{}`, `{"versions":[]}`, `{"versions":["x"]}`), isInvalid)
}

// data returns an object with at least one key. In a patch, null removes a key.
func (w *kvWorld) data(c *comparison, isPatch bool) string {
	data := map[string]json.RawMessage{}
	for range 1 + c.IntN(3) {
		w.values++
		format := c.pick(`"text %d"`, `"text %d"`, `"grüß <%d>\n"`, `%d`, `%d.5`, `["a",%d]`, `{"in":{"n":%d}}`, `{"on":true,"n":%d}`)
		value := fmt.Sprintf(format, w.values)
		if isPatch && c.IntN(4) == 0 {
			value = c.pick("null", `{"in":null}`)
		}
		data[c.pick("password", "user", "tls.crt", "a b", "a_b")] = json.RawMessage(value)
	}
	text, _ := json.Marshal(data) // its values are JSON
	return string(text)
}

// currentVersion asks Vault, so that many requests name a version that exists.
func currentVersion(c *comparison, path string) int {
	response, _ := c.vault.TryCall("GET", withEndpoint("metadata", path), nil) // the path may be missing
	data, _ := response["data"].(map[string]any)
	number, _ := data["current_version"].(float64)
	return int(number)
}

func (w *kvWorld) options(c *comparison, path string) string {
	if c.IntN(2) == 0 {
		return c.pick("", "", `,"options":{}`)
	}
	current := currentVersion(c, path)
	return fmt.Sprintf(c.pick(`,"options":{"cas":%d}`, `,"options":{"cas":"%d"}`), []int{current, current, current, current + 1, 0}[c.IntN(5)])
}

func versionsBody(c *comparison, path string) string {
	current := max(1, currentVersion(c, path))
	first, second := max(1, current-c.IntN(3)), 1+c.IntN(current+1)
	format := c.pick(`[%[1]d]`, `[%[1]d]`, `[%d,%d]`, `["%d","%d"]`, `"%d,%d"`)
	return `{"versions":` + fmt.Sprintf(format, first, second) + `}`
}

func metadataBody(c *comparison, isPatch bool) string {
	labels := c.pick(`{"team":"shop"}`, `{"managed-by":"external-secrets","n":7}`, `{}`)
	if isPatch {
		labels = c.pick(labels, `{"team":null}`)
	}
	return c.pick(
		`{"custom_metadata":`+labels+`}`, `{"custom_metadata":`+labels+`,"max_versions":0,"delete_version_after":"0s","cas_required":false}`,
		`{"cas_required":true}`, `{"cas_required":"false"}`, `{}`,
	)
}

// systemRoutes are what clients ask about mounts and about their own rights, and what Warder leaves out.
func systemRoutes() routeGroup {
	return routeGroup{weight: 1, rules: systemRules, draw: drawSystemRequest}
}

func systemRules(*comparison, string) string { return vaultRule("sys/mounts/*", "read") }

func drawSystemRequest(c *comparison, role string) vaultRequest {
	r := vaultRequest{role: role, method: "GET"}
	switch c.IntN(6) {
	case 0:
		r.path = "sys/internal/ui/mounts/" + c.pick("secret", "secret/app/db")
	case 1:
		r.path = "sys/mounts/" + c.pick("secret", "old", "none") + c.pick("", "/tune")
	case 2:
		r.path = c.pick("/secret/data/app/db", "secret/data/app/../team/db", "secret/data//app/db", "secret/data/app/./db")
	case 3:
		r.path, r.facts = c.pick("sys/policies/acl/default", "sys/auth", "auth/approle/role/r1", "identity/entity/name/x"), []fact{isLeftOut}
	default:
		r.role, r.method, r.path = c.pick(adminRole, role), "POST", "sys/capabilities-self"
		path := c.pick("secret/metadata/app/", "secret/data/app/db", "secret/data/team/locked", "old/legacy/db", "auth/token/lookup-self", "none")
		if r.role == "r1" || r.role == "r2" { // their rights to the data imply more in Warder
			path = c.pick("old/legacy/db", "secret/data/team/locked")
		}
		r.body = fmt.Sprintf(c.pick(`{"paths":[%q]}`, `{"path":%q}`, `{"paths":[%q,"secret/data/other"]}`), path)
	}
	return r
}
