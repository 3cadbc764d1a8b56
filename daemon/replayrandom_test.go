package daemon_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testnode"
)

// replayCluster has three nodes, three operators of the namespace shop, and random policies.
type replayCluster struct {
	t        *testing.T
	random   *rand.Rand
	nodes    []*testnode.Node
	callers  map[string]testnode.Caller
	policies map[string][]string // the statements of the policy "random", by namespace
}

// randomRequest has in key the identity, action and resource by which a replay names it.
type randomRequest struct{ caller, procedure, body, key string }

func (c *replayCluster) pick(texts ...string) string { return texts[c.random.IntN(len(texts))] }

func (c *replayCluster) request() randomRequest {
	who, name := c.pick("ann", "ben", "cem"), c.pick("a", "b")
	named := fmt.Sprintf(`"namespace":"shop","name":%q`, name)
	path := c.pick("", "", "secret/prod/x", "secret/test/x", "secret/"+strings.Repeat("long/", 30)+"prod/x")
	rows := [][3]string{
		{"CredentialService/GetCredential", named, "credential.read credential:shop/" + name},
		{"CredentialService/ListCredentials", `"namespace":"shop"`, "credential.read namespace:shop"},
		{"CredentialService/RevealCredential", named + `,"vaultPath":"` + path + `"`, "credential.reveal credential:shop/" + name},
		{"LeaseService/CreateLease", named + `,"ttl":"60s"`, "CreateLease credential:shop/" + name},
		{"TokenService/IssueToken", `"ttl":"` + c.pick("60s", "600s") + `","grants":[{"actions":["key.read"],"resource":{"type":"key",` + named + `}}]`,
			"token.issue token:shop/" + who},
		{"DatabaseService/PutDatabaseRole", named + `,"database":"main","role":"app"`, "database.write databaserole:shop/" + name},
		{"IdentityService/CreateIdentity", `"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD",` + named + `},"groups":[` + c.pick(``, `"dev"`, `"ops"`) + `]`,
			"identity.create identity:shop/" + name},
	}
	row := rows[c.random.IntN(len(rows))]
	return randomRequest{who, "/warder.v1." + row[0], "{" + row[1] + "}", "operator:shop/" + who + " " + row[2]}
}

func (c *replayCluster) statement() string {
	effect := c.pick("permit", "permit", "permit", "permit", "permit", "forbid")
	credential := c.pick(`resource)`, `resource == Credential::"shop/a")`, `resource is Credential) when { resource.name == "b" }`)
	rest := c.pick(
		`"credential.read", `+credential, `"credential.reveal", `+credential, `"credential.reveal", resource) when { context.vault_path like "*/prod/*" }`,
		`"token.issue", resource)`, `"token.issue", resource) unless { context.ttl > 300 }`,
	)
	if c.random.IntN(2) == 0 {
		rest = c.pick(
			`"credential.use", `+credential, `"database.write", resource is Database)`, `"database.write", resource is DatabaseRole)`,
			`"identity.create", resource)`, `"identity.set-groups", resource)`, `"policy.write", `+c.pick(`resource)`, `resource == Policy::"shop/random")`),
		)
	} else if c.random.IntN(8) == 0 {
		effect = `@second_factor("5m") forbid`
	}
	who := c.pick(`in Namespace::"shop"`, `in Namespace::"shop"`, `in Group::"shop/dev"`, `in Group::"shop/ops"`, `== Operator::"shop/cem"`)
	return fmt.Sprintf("%s (principal %s, action == Action::%s;\n", effect, who, rest)
}

func (c *replayCluster) text(namespace string) string {
	return strings.Join(c.policies[namespace], "") + `forbid (principal is Device, action == Action::"key.read", resource);` // it is never empty
}

func (c *replayCluster) store() {
	for namespace := range c.policies {
		c.nodes[0].Permit(c.t, namespace, "random", c.text(namespace))
	}
	time.Sleep(2 * time.Second) // all nodes load them
}

// send returns for each request whether it is "refused", needs "steps", or has "passed" the policies.
func (c *replayCluster) send(requests []randomRequest) (results []string) {
	for _, r := range requests {
		switch answer := c.nodes[c.random.IntN(len(c.nodes))].Post(c.t, c.callers[r.caller], r.procedure, r.body); answer.Reason {
		case "PERMISSION_DENIED", "RIGHTS_NOT_HELD":
			results = append(results, "refused")
		case "SECOND_FACTOR_REQUIRED":
			results = append(results, "steps")
		case "", "NOT_FOUND", "ALREADY_EXISTS":
			results = append(results, "passed")
		default:
			c.t.Fatalf("%v: %s", r, answer.Body)
		}
	}
	return results
}

func (c *replayCluster) ask(result any, args ...string) {
	code, printed := c.nodes[0].RunCommand(c.t, append(args, "--format", "json")...)
	if err := json.Unmarshal([]byte(printed), result); code != 0 || err != nil {
		c.t.Fatalf("%v: exit code %d, %v: %s", args, code, err, printed)
	}
}

//suite:slow
func TestReplayAndReviewPredictWhatThreeNodesDo(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		one, two, run := testnode.StartTwo(t)
		defer func() { _ = run.End() }()
		three := testnode.NewMember(t, "three")
		third := three.Launch(t)
		defer func() { _ = third.End() }()
		testnode.FailOn(t, three.Join(t, one))
		one.AwaitVoters(t, 3)
		three.AwaitReady(t)
		c := &replayCluster{t, seedtest.Rand(t), []*testnode.Node{one, two, three}, map[string]testnode.Caller{}, map[string][]string{}}
		for name, groups := range map[string][]string{"ann": {"dev"}, "ben": {"dev", "ops"}, "cem": nil} {
			key, csr := testnode.NewCSR(t)
			request := &warderv1.CreateIdentityRequest{Principal: testnode.OperatorNamed("shop", name), Groups: groups, Csr: csr}
			made, err := one.Client.Identities.CreateIdentity(t.Context(), request)
			testnode.FailOn(t, err)
			c.callers[name] = one.Caller(t, testnode.CertificateOf(t, made.GetCertificate().GetChainPem(), key))
		}
		testnode.PutBinanceKey(t, one.Client, "shop", "a", "first")
		testnode.PutBinanceKey(t, one.Client, "shop", "b", "second")
		totals := map[string]int{}
		for range seedtest.Size(4, 150) {
			c.round(totals)
		}
		t.Log(totals)
		if totals["refused"]+totals["permitted"] == 0 || totals["removed"] == 0 || totals["not-replayed"] > totals["requests"]/4 {
			t.Errorf("the commands have predicted too little: %v", totals)
		}

		testnode.FailOn(t, third.End())
		one.WantOutput(t, 2, []string{"policy", "replay", "--delete", "shop/random"}, "on 2 nodes (one, two)", "not covered: node three")
		one.WantOutput(t, 2, []string{"policy", "review", "--namespace", "shop"}, "nothing in namespace:shop counts as unused", "not covered: node three")
		one.WantOutput(t, 0, []string{"policy", "delete", "shop/random", "--yes"}, "is deleted")
	})
}

// round checks one replay and one review.
func (c *replayCluster) round(totals map[string]int) {
	namespaces := []string{"shop", "system"}
	for _, namespace := range namespaces {
		c.policies[namespace] = nil
		for range 9 {
			c.policies[namespace] = append(c.policies[namespace], c.statement())
		}
	}
	c.store()
	since, requests := time.Now().UTC().Format(time.RFC3339), make([]randomRequest, 40)
	for i := range requests {
		requests[i] = c.request()
	}
	before := c.send(requests)

	args := []string{"policy", "replay", "--since", since}
	for _, namespace := range namespaces[:1+c.random.IntN(2)] {
		for range 4 {
			c.policies[namespace][c.random.IntN(9)] = c.statement()
		}
		file := filepath.Join(c.t.TempDir(), "policy")
		testnode.FailOn(c.t, os.WriteFile(file, []byte(c.text(namespace)), 0o600))
		args = append(args, namespace+"/random", file)
	}
	var replay struct {
		Differences []struct {
			Outcome, Identity, Action, Resource string
			Requests                            int
		}
	}
	c.ask(&replay, args...)
	c.store()
	after := c.send(requests)
	outcomes := map[string]string{
		"passed refused": "refused", "steps refused": "refused", "refused passed": "permitted", "refused steps": "permitted",
		"passed steps": "more-steps", "steps passed": "fewer-steps",
	}
	unpredicted, excused := map[[2]string]int{}, map[string]int{}
	for i, r := range requests {
		if outcome := outcomes[before[i]+" "+after[i]]; outcome != "" {
			unpredicted[[2]string{r.key, outcome}]++
		}
	}
	totals["requests"] += len(requests)
	for _, d := range replay.Differences {
		totals[d.Outcome] += d.Requests
		if key := d.Identity + " " + d.Action + " " + d.Resource; d.Outcome == "not-replayed" {
			excused[key] += d.Requests
		} else {
			unpredicted[[2]string{key, d.Outcome}] -= d.Requests
		}
	}
	for key, count := range unpredicted {
		excused[key[0]] -= count
		if count < 0 || excused[key[0]] < 0 {
			c.t.Fatalf("%v has happened %d times more than predicted\n%+v\n%v", key, count, replay, c.policies)
		}
	}

	reviewed := fmt.Sprint(c.policies)
	for _, namespace := range namespaces {
		var review struct{ Unused []struct{ Name string } }
		c.ask(&review, "policy", "review", "--since", since, "--namespace", namespace)
		for i := range c.policies[namespace] {
			if slices.Contains(review.Unused, struct{ Name string }{fmt.Sprintf("%s/random#%d", namespace, i)}) {
				c.policies[namespace][i] = ""
				totals["removed"]++
			}
		}
	}
	c.store()
	for i, result := range c.send(requests) {
		// A new identity needs a second factor only for the rights that it gets, and these can be among the unused ones.
		givesLess := result == "passed" && strings.HasSuffix(requests[i].procedure, "/CreateIdentity")
		if result != after[i] && after[i] != "refused" && !givesLess {
			c.t.Fatalf("without the unused permits, %v is %s, and not %s\n%s\n%v", requests[i], result, after[i], reviewed, c.policies)
		}
	}
}
