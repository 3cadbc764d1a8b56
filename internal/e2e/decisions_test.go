//go:build e2e

package e2e_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testcluster"
	"warder/internal/vaultorigin"
)

var (
	decidedCallers = []string{"workload:shop/ann", "workload:shop/ben", "workload:bank/cem", "operator:shop/olga"}
	// shop/b has a path in Vault, and shop/key is the key of an exchange.
	decidedSecrets = []string{"shop/a", "shop/b", "shop/key", "bank/a"}
)

// decider is a node that the last release has set up, and that is held at that release's formats.
type decider struct {
	*testcluster.Cluster
	t          *testing.T
	callers    map[string]*client.Client
	nextRecord uint64
}

func newDecider(t *testing.T, lastRelease string) *decider {
	noExchange := httptest.NewServer(http.NotFoundHandler()) // a node tries each new key
	t.Cleanup(noExchange.Close)
	d := &decider{t: t, callers: map[string]*client.Client{}, Cluster: testcluster.New(t, testcluster.Options{
		Nodes: 1, Prepare: func(_ testing.TB, _ int, n *testcluster.Node) { n.Program = lastRelease },
		Config: func(testing.TB, *testcluster.Node) string {
			return fmt.Sprintf("dev: true\nbrokers:\n  proxy: %s\n", noExchange.Listener.Addr())
		},
	})}
	d.Run(t, "upgrade", "hold", testcluster.LastRelease)
	for _, who := range decidedCallers {
		d.addCaller(who)
	}
	for _, fullName := range decidedSecrets {
		namespace, name, _ := strings.Cut(fullName, "/")
		request := &warderv1.PutCredentialRequest{Namespace: namespace, Name: name, Profile: "static", Fields: []*warderv1.SecretField{
			{Name: "api_key", Value: []byte("id")}, {Name: "secret", Value: []byte("value of " + fullName)},
		}}
		switch name {
		case "key":
			request.Profile = "binance"
		case "b":
			origin, _ := json.Marshal(vaultorigin.Origin{Mount: "secret", Path: "prod/b"})
			request.Fields = append(request.Fields, &warderv1.SecretField{Name: vaultorigin.Field, Value: origin})
		}
		_, err := d.Client.Credentials.PutCredential(t.Context(), request)
		d.check(err)
	}
	return d
}

func (d *decider) check(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d *decider) addCaller(who string) {
	kind, fullName, _ := strings.Cut(who, ":")
	principal := &warderv1.Principal{Kind: warderv1.PrincipalKind(warderv1.PrincipalKind_value["PRINCIPAL_KIND_"+strings.ToUpper(kind)])}
	principal.Namespace, principal.Name, _ = strings.Cut(fullName, "/")
	key, csr, err := testcluster.NewKey()
	d.check(err)
	request := &warderv1.CreateIdentityRequest{Principal: principal, Csr: csr, Ttl: durationpb.New(time.Hour)}
	created, err := d.Client.Identities.CreateIdentity(d.t.Context(), request)
	d.check(err)
	certificate, err := testcluster.ParseCertificate(key, created.GetCertificate().GetChainPem())
	d.check(err)
	d.callers[who] = d.DialAs(d.t, certificate, d.Nodes...)
}

// restartWith runs the node with another program.
func (d *decider) restartWith(program string) {
	node := d.Nodes[0]
	node.Stop()
	node.Program = program
	node.Start(d.t)
	d.WaitReady(d.t, node)
}

func (d *decider) putPolicy(namespace, name, text string) {
	text += "\n" + `// may be missing: Action::"token.issue"` // random permits often lack their tokens
	_, err := d.Client.Policies.PutPolicy(d.t.Context(), &warderv1.PutPolicyRequest{Namespace: namespace, Name: name, Text: text})
	if err != nil {
		d.t.Fatalf("%v\n%s", err, text)
	}
}

// decidedRequest is a request about a secret.
type decidedRequest struct {
	who, verb, secret, vaultPath string
	tokenSeconds                 int64 // 0 means that the caller asks for no token first
}

// decide returns the reason of the response, the value, and what the audit log says besides permitted tokens.
func (d *decider) decide(r decidedRequest) string {
	value, err := d.send(r)
	text := fmt.Sprintf("%s %q", client.Reason(err), value)
	found, err := d.Client.Audit.SearchAudit(d.t.Context(), &warderv1.SearchAuditRequest{FromIndex: d.nextRecord, Limit: 1000})
	d.check(err)
	d.nextRecord = found.GetNextIndex()
	for _, entry := range found.GetEntries() {
		record := entry.GetRecord()
		isPermittedToken := record.GetAction() == "token.issue" && record.GetDecision() == warderv1.Decision_DECISION_ALLOW
		if strings.HasSuffix(r.who, "/"+record.GetPrincipal().GetName()) && !isPermittedToken {
			text += fmt.Sprintln(";", record.GetAction(), record.GetResource().GetName(), record.GetReason(), record.GetPolicies())
		}
	}
	return text
}

func (d *decider) send(r decidedRequest) (value string, _ error) {
	ctx, caller := d.t.Context(), d.callers[r.who]
	namespace, name, _ := strings.Cut(r.secret, "/")
	if r.tokenSeconds > 0 {
		issued, err := caller.Tokens.IssueToken(ctx, &warderv1.IssueTokenRequest{
			Ttl:    &durationpb.Duration{Seconds: r.tokenSeconds},
			Grants: []*warderv1.Grant{testcluster.Grant("credential."+r.verb, "credential", namespace, name)},
		})
		if err != nil {
			return "", err
		}
		ctx = client.WithToken(ctx, issued.GetToken())
	}
	switch r.verb {
	case "read":
		_, err := caller.Credentials.GetCredential(ctx, &warderv1.GetCredentialRequest{Namespace: namespace, Name: name})
		return "", err
	case "rotate":
		_, err := caller.Credentials.RotateCredential(ctx, &warderv1.RotateCredentialRequest{
			Namespace: namespace, Name: name, KeepOtherFields: true, Fields: []*warderv1.SecretField{{Name: "secret", Value: []byte(r.who)}},
		})
		return "", err
	}
	secret, err := caller.ReadCredentialAt(ctx, r.secret, r.vaultPath) // without a token, a workload asks for an inline one
	return secret.Fields["secret"], err
}

func pickOne[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func randomPolicy(random *rand.Rand, namespace string) (text string) {
	own := map[string][]string{
		"shop": {`== Workload::"shop/ann"`, `== Workload::"shop/ben"`, `== Operator::"shop/olga"`}, "bank": {`== Workload::"bank/cem"`},
	}
	for range 2 + random.IntN(8) {
		effect := pickOne(random, "permit", "permit", "permit", "permit", "permit", "permit", "forbid")
		who := pickOne(random, append(own[namespace], "is Workload", "is Workload", "")...)
		rest := pickOne(random,
			`"credential.reveal", resource)`, `"credential.reveal", resource is Credential) when { resource.name != "a" }`,
			`"credential.reveal", resource) when { context has vault_path && context.vault_path like "*/prod/*" }`,
			`"credential.read", resource)`, `"credential.rotate", resource)`, `"credential.rotate", resource) unless { context.loosens }`,
			`"token.issue", resource)`, `"token.issue", resource)`,
			`"token.issue", resource) when { context.ttl <= `+pickOne(random, "59", "60")+` }`,
		)
		switch random.IntN(12) {
		case 0:
			effect = `@second_factor("5m") forbid`
		case 1, 2:
			effect = `@only("secret") permit`
			rest = pickOne(random, `"token.issue", resource)`, `"credential.reveal", resource in Namespace::"`+namespace+`")`)
		}
		text += fmt.Sprintf("%s (principal %s, action == Action::%s;\n", effect, who, rest)
	}
	return text
}

func randomDecidedRequest(random *rand.Rand) decidedRequest {
	r := decidedRequest{
		who: pickOne(random, decidedCallers...), verb: pickOne(random, "reveal", "reveal", "reveal", "reveal", "read", "rotate"),
		secret: pickOne(random, append(decidedSecrets, "shop/missing")...), tokenSeconds: pickOne[int64](random, 0, 0, 0, 30, 600),
		vaultPath: pickOne(random, "", "", "", "secret/prod/b", "secret/prod/other"),
	}
	if r.verb != "reveal" && r.secret == "shop/key" { // the node would call the exchange
		r.secret = "shop/a"
	}
	return r
}

// TestDecisionsAreThoseOfTheLastRelease gives the same random policies and requests to the last release, and to this program with its
// release's feature off. Responses and audit records must have the same decisions, reasons and policies.
func TestDecisionsAreThoseOfTheLastRelease(t *testing.T) {
	t.Parallel()
	lastRelease, random := testcluster.BuildLastRelease(t), seedtest.Rand(t)
	before, now := newDecider(t, lastRelease), newDecider(t, lastRelease)
	now.restartWith(os.Getenv(testcluster.BinaryEnv))
	reasons := map[string]int{}
	for range shortOrLong(25, 200) {
		policies := map[string]string{"shop": randomPolicy(random, "shop"), "bank": randomPolicy(random, "bank")}
		policies["system"] = fmt.Sprintf(`@share("read") permit (principal == Workload::"bank/cem", action == Action::"credential.reveal",
			resource == Credential::%q);`, pickOne(random, "shop/a", "shop/b", "shop/key"))
		for namespace, text := range policies {
			before.putPolicy(namespace, "random", text)
			now.putPolicy(namespace, "random", text)
		}
		for range 30 {
			request := randomDecidedRequest(random)
			want, got := before.decide(request), now.decide(request)
			if got != want {
				t.Fatalf("%+v\n%s: %s\nthis program: %s\nthe policies: %v", request, testcluster.LastRelease, want, got, policies)
			}
			reasons[strings.Fields(got)[0]]++
		}
	}
	t.Log(reasons)
	for reason := range strings.FieldsSeq("UNSPECIFIED PERMISSION_DENIED NAMESPACE_FOREIGN TOKEN_SCOPE NOT_FOUND SECOND_FACTOR_REQUIRED") {
		if reasons["REASON_"+reason] == 0 {
			t.Errorf("no request has ended with %s", reason)
		}
	}
}

// TestBothReleasesReviewBothFormsOfARead lets one workload read at the last release, which records its token apart, and another after the
// upgrade. Each release must then find both reads in the log, and must call neither permit for their tokens unused.
func TestBothReleasesReviewBothFormsOfARead(t *testing.T) {
	t.Parallel()
	lastRelease := testcluster.BuildLastRelease(t)
	d := newDecider(t, lastRelease)
	d.putPolicy("shop", "reads", `permit (principal is Workload, action == Action::"credential.reveal", resource);`)
	for _, name := range []string{"ann", "ben"} {
		const format = `permit (principal == Workload::"shop/%s", action == Action::"token.issue", resource) when { context.ttl <= 60 };`
		d.putPolicy("shop", "token-"+name, fmt.Sprintf(format, name))
	}
	d.putPolicy("shop", "idle", `permit (principal is Workload, action == Action::"key.read", resource);`)
	_, err := d.send(decidedRequest{who: "workload:shop/ann", verb: "reveal", secret: "shop/a"})
	d.check(err)
	d.restartWith(os.Getenv(testcluster.BinaryEnv))
	_, err = d.send(decidedRequest{who: "workload:shop/ben", verb: "reveal", secret: "shop/a"})
	d.check(err)

	for _, program := range []string{os.Getenv(testcluster.BinaryEnv), lastRelease} {
		d.restartWith(program)
		want := func(command string, texts ...string) string {
			output, err := exec.Command(program, append(strings.Fields(command), "--context", d.ContextFile())...).CombinedOutput()
			if slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(string(output), text) }) {
				t.Errorf("%s %s (%v) lacks one of %q:\n%s", program, command, err, texts, output)
			}
			return string(output)
		}
		want("audit verify", "proved")
		want("audit search --action credential.reveal", "workload:shop/ann", "workload:shop/ben")
		want("policy replay --delete shop/token-ann", "workload:shop/ann", "token.issue")
		want("policy replay --delete shop/token-ben", "workload:shop/ben", "token.issue")
		want("policy review credential:shop/a", "workload:shop/ann", "workload:shop/ben")
		review := want("policy review --namespace shop --format json", "shop/idle", `"kept"`)
		if unused, _, _ := strings.Cut(review, `"kept"`); strings.Contains(unused, "shop/token-") {
			t.Errorf("%s calls the permit for a token unused:\n%s", program, review)
		}
	}
}
