//go:build e2e

package workloads_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testcluster"
)

// Vault is the specification. This test sends the same random requests to a real Vault and to Warder, and fails at each difference
// that [intendedDifferences] does not list. To compare further routes, add a [routeGroup] to [routeGroups].

func routeGroups() []routeGroup {
	return []routeGroup{kvRoutes(), systemRoutes(), tokenRoutes(), transitRoutes(), certificateRoutes(), databaseRoutes()}
}

// routeGroup is a part of Vault's API. Only weight and draw are required.
type routeGroup struct {
	weight int // its share of the requests
	// isOnlyAtEndpoint is for the routes about a login, which the local agent's token does not have.
	isOnlyAtEndpoint bool
	// prepare sets Vault up before the import, and returns the agents' flags.
	prepare func(*comparison) (flags []string)
	// rules returns a role's random rules in Vault's language. The import translates them.
	rules func(c *comparison, role string) string
	// adapt runs after the drafts are applied, for what the import does not bring.
	adapt func(*comparison)
	draw  func(c *comparison, role string) vaultRequest
}

// vaultRequest is sent to both sides.
type vaultRequest struct {
	role, method, path, body string
	header                   map[string]string
	// exact, if set, names the only fields of "data" and "auth" whose values count. The others are random, and need only be there.
	exact []string
	// effects are reads by [adminRole] that must give the same at both sides afterwards.
	effects []vaultRequest
	// reset, if set, gives both sides the same state again after they have differed.
	reset *vaultRequest
	// facts say what the group knows about the request, for [intendedDifferences].
	facts []fact
}

// lastLease stands in a body for the ID of the last lease that the side has given to the role.
const lastLease = "LEASE"

func (r vaultRequest) String() string {
	return fmt.Sprintf("%s: %s %s %s %v", r.role, r.method, r.path, r.body, r.header)
}

// plainAnswer is a response without what differs each time.
type plainAnswer struct {
	status int
	body   string
	errors string // not compared, because the texts are Warder's own
}

func (a plainAnswer) equals(b plainAnswer) bool { return a.status == b.status && a.body == b.body }

// vaultSide is Vault, or one of Warder's agents.
type vaultSide struct {
	address string
	client  *http.Client
	tokens  map[string]string // by role
	leases  map[string]string // by role
}

func newVaultSide(address string, client *http.Client) vaultSide {
	return vaultSide{address, client, map[string]string{}, map[string]string{}}
}

// adminRole may do everything. It is the workload of the local agent, too.
const adminRole = "web"

type comparison struct {
	*testing.T
	*rand.Rand
	vault   *programs.Vault
	cluster *testcluster.Cluster
	roles   []string
	imports []string // the mounts that the import copies

	atVault, atWarder vaultSide
	counts            map[string]int // by status, and by the name of an intended difference
}

func (c *comparison) pick(choices ...string) string { return choices[c.IntN(len(choices))] }

// TestVaultIsTheSpecification sends 10,000 requests to the endpoint, and a tenth of that to the local agent.
func TestVaultIsTheSpecification(t *testing.T) {
	t.Parallel()
	c := &comparison{T: t, Rand: seedtest.Rand(t), vault: programs.StartVault(t), counts: map[string]int{}}
	c.cluster = testcluster.New(t, testcluster.Options{Nodes: 1, Config: withLocalDatabases})
	c.roles = []string{adminRole, "r1", "r2", "r3", "r4", "r5", "r6", "r7"}
	groups, count := routeGroups(), seedtest.Size(1000, 10_000)
	flags := append(c.moveToWarder(groups), "--vault-namespace=admin")

	c.atVault = newVaultSide(c.vault.Address, http.DefaultClient)
	c.atWarder = c.startEndpoint(flags)
	for _, role := range c.roles {
		c.logIn(role)
	}
	c.run(groups, c.roles, count)

	c.cluster.Run(t, "identity", "issue", "workload:shop/"+adminRole, "--out", filepath.Join(c.cluster.Dir, adminRole))
	address, token := startVaultAgent(t, c.cluster, flags...)
	c.atWarder = newVaultSide(address, http.DefaultClient)
	c.atWarder.tokens[adminRole], c.atVault.leases[adminRole] = token, ""
	c.run(slices.DeleteFunc(groups, func(group routeGroup) bool { return group.isOnlyAtEndpoint }), []string{adminRole}, count/10)

	for _, name := range slices.Sorted(maps.Keys(c.counts)) {
		t.Logf("%5d  %s", c.counts[name], name)
	}
	for _, status := range []int{200, 204, 400, 403, 404} {
		if c.counts[sameStatus(status)] < count/100 {
			t.Errorf("too few requests have the status %d at both sides", status)
		}
	}
}

func sameStatus(status int) string { return fmt.Sprint("the same, with status ", status) }

// moveToWarder gives Vault an AppRole with random rules for each role, and imports it all.
func (c *comparison) moveToWarder(groups []routeGroup) (flags []string) {
	c.vault.Call(c, "POST", "sys/auth/approle", `{"type": "approle"}`)
	policies := map[string]string{}
	for _, group := range groups {
		if group.prepare != nil {
			flags = append(flags, group.prepare(c)...)
		}
		for _, role := range c.roles {
			if group.rules != nil {
				policies[role] += group.rules(c, role)
			}
		}
	}
	for _, role := range c.roles {
		c.vault.Call(c, "PUT", "sys/policies/acl/"+role, map[string]string{"policy": policies[role]})
		c.vault.Call(c, "POST", "auth/approle/role/"+role, map[string]any{"token_policies": role, "token_ttl": "2h"})
	}
	drafts := filepath.Join(c.TempDir(), "drafts")
	c.cluster.Env = programs.VaultEnv(c.TempDir(), c.vault.Address, c.vault.Token)
	for _, mount := range c.imports {
		c.cluster.Run(c, "secret", "import", "--namespace", "shop", "--from-vault", mount)
	}
	c.cluster.Run(c, "secret", "import", "--namespace", "shop", "--from-vault", c.imports[0], "--drafts", drafts)
	c.cluster.Run(c, "apply", drafts, "--yes", "--timeout", "5m")
	for _, group := range groups {
		if group.adapt != nil {
			group.adapt(c)
		}
	}
	return flags
}

func (c *comparison) startEndpoint(flags []string) vaultSide {
	authority, err := os.ReadFile(c.cluster.PrepareVaultEndpoints(c))
	if err != nil {
		c.Fatal(err)
	}
	trust := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "localhost"}
	trust.RootCAs.AppendCertsFromPEM(authority)
	endpoint := c.cluster.StartVaultEndpoint(c, testcluster.FreeAddress(c), append(flags, "--drain=0s", "--vault-auth=approle=shop")...)
	return newVaultSide("https://"+endpoint.Address, &http.Client{Transport: &http.Transport{TLSClientConfig: trust}})
}

// logIn uses the same role_id and secret_id at both sides.
func (c *comparison) logIn(role string) {
	data := func(method, path string) map[string]any {
		return c.vault.Call(c, method, "auth/approle/role/"+role+path, nil)["data"].(map[string]any)
	}
	roleID, secretID := data("GET", "/role-id")["role_id"].(string), data("POST", "/secret-id")["secret_id"].(string)
	c.cluster.Run(c, "issuer", "secret-id", "add", "shop/"+role, "--secret", "@"+writeVaultFile(c.T, "secret-id", secretID), "--ttl", "never")
	login := vaultRequest{method: "POST", path: "auth/approle/login", body: "role_id=" + roleID + "&secret_id=" + secretID, header: asForm()}
	for _, side := range []vaultSide{c.atVault, c.atWarder} {
		status, body := c.send(side, login)
		auth, isLoggedIn := body["auth"].(map[string]any)
		if !isLoggedIn {
			c.Fatalf("the login of %s at %s gives %d %v", role, side.address, status, body)
		}
		side.tokens[role] = auth["client_token"].(string)
	}
}

func asForm() map[string]string {
	return map[string]string{"Content-Type": "application/x-www-form-urlencoded"}
}

func (c *comparison) run(groups []routeGroup, roles []string, count int) {
	const maxFailures = 20
	var shares []routeGroup
	for _, group := range groups {
		shares = append(shares, slices.Repeat([]routeGroup{group}, group.weight)...)
	}
	for i := 0; i < count && c.counts[unintended] < maxFailures; i++ {
		request := shares[c.IntN(len(shares))].draw(c, c.pick(roles...))
		c.addHarmlessHeader(&request)
		outcome := c.compare(request)
		c.counts[outcome]++
	}
}

// addHarmlessHeader sometimes adds a header that must change nothing. Vault's community edition ignores the namespace.
func (c *comparison) addHarmlessHeader(r *vaultRequest) {
	name, value, _ := strings.Cut(c.pick("X-Vault-Namespace=admin", "X-Vault-Namespace=root", "X-Vault-Wrap-TTL=0"), "=")
	if c.IntN(3) == 0 && r.header == nil {
		r.header = map[string]string{name: value}
	}
}

const unintended = "differences that are not intended"

// compare sends a request and its effects to both sides, and returns the outcome for the counts.
func (c *comparison) compare(request vaultRequest) (outcome string) {
	seen := difference{request: request, atVault: c.ask(c.atVault, request), atWarder: c.ask(c.atWarder, request)}
	outcome, step := sameStatus(seen.atVault.status), request
	for _, effect := range request.effects {
		if !seen.atVault.equals(seen.atWarder) {
			break
		}
		seen.isEffect, seen.atVault, seen.atWarder, step = true, c.ask(c.atVault, effect), c.ask(c.atWarder, effect), effect
	}
	if seen.atVault.equals(seen.atWarder) {
		return outcome
	}
	if outcome = seen.intention(); outcome == "" {
		outcome = unintended
		c.Errorf("%s\nat %s\nVault:  %v\nWarder: %v", request, step.path, seen.atVault, seen.atWarder)
	}
	if request.reset != nil {
		for _, side := range []vaultSide{c.atVault, c.atWarder} {
			if answer := c.ask(side, *request.reset); answer.status >= 300 {
				c.Fatalf("%s at %s gives %v", request.reset, side.address, answer)
			}
		}
	}
	return outcome
}

func (c *comparison) ask(side vaultSide, request vaultRequest) plainAnswer {
	request.body = strings.ReplaceAll(request.body, lastLease, side.leases[request.role])
	status, body := c.send(side, request)
	if lease, _ := body["lease_id"].(string); lease != "" {
		side.leases[request.role] = lease
	}
	request.hideRandomValues(body)
	answer, kept := plainAnswer{status: status}, map[string]any{}
	if messages, _ := body["errors"].([]any); len(messages) > 0 {
		answer.errors, kept["has errors"] = fmt.Sprint(messages), true // clients take an empty list for a missing secret
	}
	for _, name := range []string{"data", "auth", "lease_duration", "renewable"} {
		if value := body[name]; value != nil && (status < 300 || name == "data") {
			kept[name] = normalize(name, value)
		}
	}
	text, _ := json.Marshal(kept) // it was JSON
	answer.body = string(text)
	return answer
}

func (r vaultRequest) hideRandomValues(body map[string]any) {
	for _, name := range []string{"data", "auth"} {
		fields, _ := body[name].(map[string]any)
		for field := range fields {
			if r.exact != nil && !slices.Contains(r.exact, field) {
				fields[field] = "any"
			}
		}
	}
}

// normalize replaces times, errors, ciphertexts and the seconds of leases, and leaves out the [ignoredFields].
func normalize(name string, value any) any {
	switch value := value.(type) {
	case map[string]any:
		maps.DeleteFunc(value, func(field string, _ any) bool { return ignoredFields[field] != "" })
		for field, inner := range value {
			value[field] = normalize(field, inner)
		}
	case json.Number:
		if seconds, _ := value.Int64(); name == "lease_duration" {
			return (time.Duration(seconds) * time.Second).Round(10 * time.Second).String()
		}
	case []any:
		for i, inner := range value {
			value[i] = normalize(name, inner)
		}
	case string:
		if name == "error" && value != "" { // of a batch's item; like the texts in "errors", it is Warder's own
			return "an error"
		}
		if name == "ciphertext" {
			return fmt.Sprintf("%.9s and %d characters", value, len(value))
		}
		if at, err := time.Parse(time.RFC3339Nano, value); err == nil && strings.HasSuffix(name, "_time") {
			return fmt.Sprint("a time of today: ", time.Since(at).Abs() < 24*time.Hour)
		}
	}
	return value
}

// send repeats a request that a rate limit has refused.
func (c *comparison) send(side vaultSide, r vaultRequest) (status int, body map[string]any) {
	testcluster.Eventually(c, "no rate limit refuses "+r.path, time.Minute, func() (err error) {
		if status, body, err = side.send(r); err != nil {
			return testcluster.Permanent(err)
		}
		if status == http.StatusTooManyRequests {
			return fmt.Errorf("got %v", body)
		}
		return nil
	})
	return status, body
}

func (s vaultSide) send(r vaultRequest) (status int, body map[string]any, _ error) {
	request, err := http.NewRequest(r.method, s.address+"/v1/"+r.path, strings.NewReader(r.body))
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("X-Vault-Token", s.tokens[r.role])
	if r.method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	for name, value := range r.header {
		request.Header.Set(name, value)
	}
	response, err := s.client.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	decoder := json.NewDecoder(response.Body)
	decoder.UseNumber()
	if err := decoder.Decode(&body); err != nil && err != io.EOF {
		return 0, nil, fmt.Errorf("%s: status %d: %w", r, response.StatusCode, err)
	}
	return response.StatusCode, body, nil
}
