package secrets_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/requests/access"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testnode"
)

// readFunc reads a secret as a workload.
type readFunc func(f *testnode.Fixture, who randomReader, name, vaultPath string) (client.Secret, error)

type randomReader struct {
	config client.Config
	client *client.Client
}

// readWithToken sends the two requests of release 0.7.0.
func readWithToken(f *testnode.Fixture, who randomReader, fullName, vaultPath string) (client.Secret, error) {
	namespace, name, _ := strings.Cut(fullName, "/")
	grant := &warderv1.Grant{
		Actions: []string{"credential.reveal"}, Resource: &warderv1.Resource{Type: "credential", Namespace: namespace, Name: name},
	}
	request := &warderv1.IssueTokenRequest{Grants: []*warderv1.Grant{grant}, Ttl: durationpb.New(time.Minute)}
	issued, err := who.client.Tokens.IssueToken(f.T.Context(), request)
	if err != nil {
		return client.Secret{}, err
	}
	who.config.Token = func(context.Context) (string, error) { return issued.GetToken(), nil }
	return testnode.Dial(f.T, who.config).ReadCredentialAt(f.T.Context(), fullName, vaultPath)
}

func readInOneRequest(f *testnode.Fixture, who randomReader, name, vaultPath string) (client.Secret, error) {
	before := f.Node.RequestsTotal(f.T)
	secret, err := who.client.ReadCredentialAt(f.T.Context(), name, vaultPath)
	time.Sleep(time.Millisecond) // the node counts a request after its response
	if requests := f.Node.RequestsTotal(f.T) - before; requests != 1 {
		f.T.Errorf("the read of %s has taken %d requests", name, requests)
	}
	return secret, err
}

// randomReads is a node at which workloads read under random policies.
type randomReads struct {
	*testnode.Fixture
	random     *rand.Rand
	read       readFunc
	readers    map[string]randomReader
	auditor    *client.Client
	nextRecord uint64
	// tokenRecords counts the permitted tokens that have an audit record of their own.
	tokenRecords int
	transcript   []string // all that the workloads and an operator have seen
}

var randomReaderNames = []string{"shop/ann", "shop/ben", "bank/cem"}

func (r *randomReads) pick(texts ...string) string { return texts[r.random.IntN(len(texts))] }

func (r *randomReads) statement(namespace string) string {
	effect := r.pick("permit", "permit", "permit", "permit", "permit", "permit", "forbid")
	if r.random.IntN(12) == 0 {
		effect = r.pick(`@second_factor("5m") forbid`, `@approvals("1") forbid`)
	}
	who := r.pick(`is Workload`, `is Workload`, `== Workload::"`+namespace+`/`+r.pick("ann", "ben", "cem")+`"`)
	rest := r.pick(
		`"credential.reveal", resource)`, `"credential.reveal", resource == Credential::"`+namespace+`/a")`,
		`"credential.reveal", resource is Credential) when { resource.name == "b" }`,
		`"credential.reveal", resource) when { context.vault_path like "*/prod/*" }`, `"credential.read", resource)`,
		`"token.issue", resource)`, `"token.issue", resource) when { context.bound }`,
		`"token.issue", resource) when { context.ttl <= `+r.pick("59", "60")+` }`,
		`"token.issue", resource) when { context.ttl >= `+r.pick("60", "61")+` }`,
	)
	return fmt.Sprintf("%s (principal %s, action == Action::%s;\n", effect, who, rest)
}

// writePolicy writes a random policy to the file that has the namespace's name.
func (r *randomReads) writePolicy(namespace string) {
	text := ""
	for range 1 + r.random.IntN(7) {
		text += r.statement(namespace)
	}
	r.WriteFile(namespace, []byte(text+testnode.WithoutToken))
}

// varying matches what differs between two nodes: times, the IDs of requests, and hashes. It also matches the widths of columns.
var varying = regexp.MustCompile(`\d{4}-\d\d-\d\d[T ][\d:.]+Z?|\b[A-Z2-7]{26}\b|\b[0-9a-f]{8,}\b|\b\d{19}\b| +`)

func (r *randomReads) note(format string, args ...any) {
	r.transcript = append(r.transcript, varying.ReplaceAllString(fmt.Sprintf(format, args...), " "))
}

func (r *randomReads) noteRead(who, name, vaultPath string) {
	secret, err := r.read(r.Fixture, r.readers[who], name, vaultPath)
	r.note("%s reads %s at %q: %v, %s", who, name, vaultPath, secret.Fields, client.Reason(err))
}

func (r *randomReads) noteCommand(command string) {
	time.Sleep(time.Second)
	stdout, _, code := r.Try(command+" --format json", "")
	if stdout == "" {
		r.Warder(command) // shows why it fails
	}
	r.note("%s: exit code %d\n%s", command, code, stdout)
}

// noteRecords adds the workloads' new audit records to the transcript, with each permitted token as a note of its read.
func (r *randomReads) noteRecords() {
	found, err := r.auditor.Audit.SearchAudit(r.T.Context(), &warderv1.SearchAuditRequest{FromIndex: r.nextRecord, Limit: 1000})
	r.Check(err)
	tokenPermits := ""
	for _, entry := range found.GetEntries() {
		r.nextRecord = entry.GetIndex() + 1
		record := entry.GetRecord()
		if record.GetPrincipal().GetKind() != warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD {
			continue
		}
		if record.GetAction() == "token.issue" && record.GetDecision() == warderv1.Decision_DECISION_ALLOW {
			tokenPermits = strings.Join(record.GetPolicies(), " ")
			r.tokenRecords++
			continue
		}
		record.Context = slices.DeleteFunc(record.Context, func(fact *warderv1.ContextAttribute) bool {
			if fact.GetName() == access.NoteTokenPermits {
				tokenPermits = fact.GetStringValue()
			}
			return fact.GetName() == access.NoteTokenPermits
		})
		hasToken, hasCertificate := record.GetTokenId() != "", record.GetCertificateSha256() != nil
		record.NodeId, record.RemoteAddress, record.TokenId, record.CertificateSha256 = "", "", "", nil
		text, err := protojson.Marshal(record)
		r.Check(err)
		r.note("record %s, token: %t, by %.100s, certificate: %t", text, hasToken, tokenPermits, hasCertificate)
		tokenPermits = ""
	}
}

func (r *randomReads) round() {
	for _, namespace := range []string{"shop", "bank"} {
		r.writePolicy(namespace)
		r.Warder(fmt.Sprintf("policy put %s/random $DIR/%[1]s", namespace))
	}
	r.Try("secret "+r.pick("allow", "allow", "deny")+" "+r.pick("shop/a", "shop/b")+" workload:"+r.pick(randomReaderNames...), "")
	r.Try("identity "+r.pick("enable", "enable", "enable", "disable")+" workload:shop/ben --yes", "")
	time.Sleep(2 * time.Second)
	since := time.Now().UTC().Format(time.RFC3339)
	for range 20 {
		who, path := r.pick(randomReaderNames...), r.pick("", "", "", "secret/prod/x")
		name := r.pick("shop/a", "shop/a", "shop/b", "shop/b", "bank/a", "shop/missing")
		r.noteRead(who, name, path)
	}
	r.noteRecords()
	time.Sleep(10 * time.Second) // the node stores who has read
	r.writePolicy("shop")
	r.noteCommand("policy replay shop/random $DIR/shop --since " + since)
	r.noteCommand("policy review --namespace shop --since " + since)
	r.noteCommand("identity exposure workload:" + r.pick(randomReaderNames...))
	r.noteCommand("alert list --namespace shop")
}

func transcriptOfRandomReads(t *testing.T, seed uint64, read readFunc) (transcript []string, tokenRecords int) {
	memnet.Test(t, func(t *testing.T) {
		r := &randomReads{Fixture: testnode.NewOperatorFixture(t), random: rand.New(rand.NewPCG(seed, 0)), read: read}
		r.readers = map[string]randomReader{}
		r.Warder("identity create operator:system/auditor --group admins --out $DIR/auditor")
		r.auditor = testnode.Dial(t, programFixture{r.Fixture}.configOf("auditor"))
		for _, fullName := range randomReaderNames {
			folder := strings.ReplaceAll(fullName, "/", "-")
			r.Warder("identity create workload:" + fullName + " --out $DIR/" + folder)
			config := programFixture{r.Fixture}.configOf(folder)
			r.readers[fullName] = randomReader{config, testnode.Dial(t, config)}
		}
		for _, fullName := range []string{"shop/cem", "bank/ann", "bank/ben"} { // a random forbid can name them
			r.Warder("identity create workload:" + fullName)
		}
		for _, name := range []string{"shop/a", "shop/b", "bank/a"} {
			r.PutSecret(name)
		}
		r.noteRead("shop/ann", "shop/a", "")
		r.Warder("secret allow shop/a workload:shop/ann")
		r.noteRead("shop/ann", "shop/a", "")
		r.Warder("secret get shop/a --context $DIR/shop-ann/context.yaml") // it needs no token of its own either
		for range seedtest.Size(2, 100) {
			r.round()
		}
		transcript, tokenRecords = r.transcript, r.tokenRecords
	})
	return transcript, tokenRecords
}

//suite:slow
func TestReadInOneRequestIsDecidedAndCountedLikeATokenAndARead(t *testing.T) {
	t.Parallel()
	seed := seedtest.Rand(t).Uint64()
	want, ofTwoRequests := transcriptOfRandomReads(t, seed, readWithToken)
	got, ofOneRequest := transcriptOfRandomReads(t, seed, readInOneRequest)
	if ofTwoRequests == 0 || ofOneRequest != 0 {
		t.Errorf("permitted tokens have %d records with two requests, and %d with one; want some, and none", ofTwoRequests, ofOneRequest)
	}
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Fatalf("with one request:\n%s\nwith two:\n%s", got[i], want[i])
		}
	}
	if len(got) != len(want) {
		t.Fatalf("%d observations with one request, and %d with two", len(got), len(want))
	}
	for _, outcome := range []string{"], REASON_UNSPECIFIED", "], REASON_PERMISSION_DENIED", "token: true"} {
		if !slices.ContainsFunc(got, func(line string) bool { return strings.Contains(line, outcome) }) {
			t.Errorf("no read has ended with %q", outcome)
		}
	}
}

func TestInlineTokenServesOnlyAReadThatAsksForIt(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		n.PutSecret(t, "default", "one")
		n.Permit(t, "default", "all", `permit (principal is Workload, action, resource);`)
		web := n.Workload(t, "default", "web")
		forOther := n.WithToken(t, web,
			`{"ttl":"60s","grants":[{"actions":["credential.reveal"],"resource":{"type":"credential","namespace":"default","name":"two"}}]}`)
		forThis := n.WithToken(t, web,
			`{"ttl":"60s","grants":[{"actions":["credential.reveal"],"resource":{"type":"credential","namespace":"default","name":"one"}}]}`)
		for _, test := range []struct {
			who                       testnode.Caller
			procedure, header, reason string
		}{
			{web, testnode.RevealRPC, "true", ""},
			{web, testnode.RevealRPC, "", "TOKEN_SCOPE"},
			{web, testnode.RevealRPC, "yes", "TOKEN_SCOPE"},
			{web, "/warder.v1.CredentialService/GetCredential", "true", "TOKEN_SCOPE"},
			{forOther, testnode.RevealRPC, "true", "TOKEN_SCOPE"}, // a token cannot be used to get another
			{forThis, testnode.RevealRPC, "true", ""},
			{n.Caller(t, nil), testnode.RevealRPC, "true", "UNAUTHENTICATED"},
		} {
			request := n.Request(t.Context(), test.who, test.procedure, []byte(testnode.CredentialOne))
			request.Header.Set("Warder-Inline-Token", test.header)
			got := test.who.Ask(t, request)
			if got.Reason != test.reason || (got.Status == http.StatusOK) != (test.reason == "") {
				t.Errorf("%s with %q: %d %s, want %q", test.procedure, test.header, got.Status, got.Body, test.reason)
			}
		}
	})
}
