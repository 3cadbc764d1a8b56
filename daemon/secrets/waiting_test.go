package secrets_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// goProgram is a Go program with a store, behind a link that the test can break.
type goProgram struct {
	*client.SecretStore
	link   *memnet.Link
	rounds atomic.Int64
	halt   func() // ends Run, without Close
}

// configOf returns the configuration of the workload whose files are in a folder.
func (f programFixture) configOf(folder string, nodes ...*testnode.Node) client.Config {
	file := func(name string) string { return filepath.Join(f.Dir, folder, name) }
	config := client.Config{
		CAFile: file("ca.pem"), TrustDomain: testnode.TrustDomain, Dial: memnet.Of(f.T).DialFunc,
		Certificate: client.CertificateFiles(file("certificate.pem"), file("key.pem")),
	}
	for _, n := range append(nodes, f.Node) {
		config.Endpoints = append(config.Endpoints, "https://"+n.Config.API.Advertise)
	}
	return config
}

func tryGoProgram(
	t *testing.T, dial client.Config, config client.SecretStoreConfig, refreshed func(*client.SecretStore),
) (*goProgram, error) {
	p := &goProgram{link: memnet.NewLink(t)}
	dial.Dial = p.link.Dial
	c, err := client.Dial(dial)
	testnode.FailOn(t, err)
	t.Cleanup(func() { c.Close(); p.link.Cut() })
	if p.SecretStore, err = client.NewSecretStore(t.Context(), c, config); err != nil {
		return nil, err
	}
	refreshed(p.SecretStore)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { p.Run(ctx, func() { p.rounds.Add(1); refreshed(p.SecretStore) }) })
	p.halt = func() { cancel(); running.Wait() }
	t.Cleanup(p.halt)
	return p, nil
}

func (f programFixture) startGo(folder string, config client.SecretStoreConfig) *goProgram {
	f.T.Helper()
	p, err := tryGoProgram(f.T, f.configOf(folder), config, func(*client.SecretStore) {})
	f.Check(err)
	time.Sleep(time.Second)
	return p
}

func holding(names ...string) client.SecretStoreConfig { return client.SecretStoreConfig{Names: names} }

// expectSoon checks what the program has a second from now. An empty user stands for a refusal.
func (p *goProgram) expectSoon(t *testing.T, name, user string) {
	t.Helper()
	time.Sleep(time.Second)
	if got, err := p.Get(name); got.Fields["DB_USER"] != user {
		t.Errorf("%s has the user %q and the error %v, want %q", name, got.Fields["DB_USER"], err, user)
	}
}

func TestChangesReachAWaitingProgramInASecond(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.Warder("identity create workload:shop/other --out $DIR/other")
		f.set("put shop/db --profile static", "DB_USER", "dora")
		p, bystander := f.startGo("web", holding("shop/app", "shop/db")), f.startGo("other", holding("shop/db"))
		for _, user := range []string{"bob", "eve"} {
			f.set("update shop/app", "DB_USER", user)
			p.expectSoon(t, "shop/app", user)
		}
		for _, scope := range []string{`action == Action::"token.issue", resource`, `action, resource == Credential::"shop/db"`} {
			f.Pipe(`forbid (principal == Workload::"shop/web", `+scope+`);`, "policy put shop/stop -")
			p.expectSoon(t, "shop/db", "")
			f.Warder("policy delete shop/stop --yes")
			time.Sleep(30 * time.Second)
			p.expectSoon(t, "shop/db", "dora")
		}
		f.Warder("credential delete shop/app --yes --stop-programs")
		p.expectSoon(t, "shop/app", "")
		p.expectSoon(t, "shop/db", "dora")
		f.Warder("identity revoke workload:shop/web --yes")
		p.expectSoon(t, "shop/db", "")
		bystander.expectSoon(t, "shop/db", "dora")

		f.set("put shop/added --profile static", "DB_USER", "ann")
		f.Check(bystander.Add(t.Context(), "shop/added"))
		time.Sleep(2 * time.Second)
		f.set("update shop/added", "DB_USER", "bob")
		bystander.expectSoon(t, "shop/added", "bob")
	})
}

func TestIdleProgramLeavesNoRecords(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		p := f.startGo("web", client.SecretStoreConfig{Names: []string{"shop/app"}, MaxAge: 31 * time.Second})
		before, _ := f.Node.AuditCounts(t)
		time.Sleep(3 * time.Minute)
		const reread = 2 // its random moment may have come
		if after, _ := f.Node.AuditCounts(t); after > before+reread || p.rounds.Load() < 6 || p.rounds.Load() > 8 {
			t.Errorf("%d records and %d rounds in three idle minutes", after-before, p.rounds.Load())
		}
		p.expectSoon(t, "shop/app", "ann")
		f.Warder("rotation status shop/app", `current +1 `)

		stopping := time.Now()
		f.Check(f.Run.End())
		if took := time.Since(stopping); took > 5*time.Second {
			t.Errorf("the waiting request has delayed the node's stop by %s of virtual time", took)
		}
		time.Sleep(32 * time.Second)
		if _, err := p.Get("shop/app"); !errors.Is(err, client.ErrSecretTooOld) {
			t.Errorf("without a node: %v", err)
		}
	})
}

func TestOneRefusedNameFailsNoOther(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		for _, refused := range []string{"abroad/app", "shop/Invalid", "shop/missing"} {
			p := f.startGo("web", client.SecretStoreConfig{Names: []string{refused, "shop/app"}, AllowRefusals: true, Spread: -1})
			p.expectSoon(t, "shop/app", "ann")
			before, _ := f.Node.AuditCounts(t)
			time.Sleep(time.Minute)
			if after, _ := f.Node.AuditCounts(t); after == before || after > before+7 {
				t.Errorf("%s has caused %d records in a minute, want a read in each refresh", refused, after-before)
			}
			p.halt()
		}
	})
}

// tagOf reads a secret as the operator, and returns its tag.
func tagOf(t *testing.T, n *testnode.Node, name string) []byte {
	request := n.Request(t.Context(), n.Operator, testnode.RevealRPC, fmt.Appendf(nil, `{"namespace":"default","name":%q}`, name))
	request.Header.Set("Warder-Consumer", "none")
	var response struct{ Tag []byte }
	testnode.FailOn(t, json.Unmarshal(n.Operator.Ask(t, request).Body, &response))
	return response.Tag
}

func TestNodeConfirmsOnlyTheCallersOwnTags(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		n.PutSecret(t, "default", "one")
		n.PutSecret(t, "default", "two")
		n.Permit(t, "default", "all", `permit (principal is Workload, action in [Action::"token.issue", Action::"credential.reveal"], resource);`)
		tag, other := tagOf(t, n, "one"), n.Dial(t, n.Workload(t, "default", "other"))
		expect := func(c *client.Client, name string, tag []byte, confirms, mayReport bool) {
			t.Helper()
			held := []*warderv1.HeldSecret{{Name: name, Tag: tag}}
			response, err := c.Consumers.WaitForSecrets(t.Context(), &warderv1.WaitForSecretsRequest{Secrets: held})
			_, refusal := c.Consumers.ReportUse(t.Context(), &warderv1.ReportUseRequest{Consumer: "c", Sequence: 1, Secrets: held})
			if err != nil || slices.Contains(response.GetReadAgain(), name) == confirms || (refusal == nil) != mayReport {
				t.Errorf("%s: %v, %v; the report: %v", name, response, err, refusal)
			}
		}
		expect(n.Client, "default/one", tag, true, true)
		expect(other, "default/one", tag, false, false)
		for _, name := range []string{"default/two", "default/missing", "one"} {
			expect(n.Client, name, tag, false, false)
		}
		for i := range tag {
			changed := slices.Clone(tag)
			changed[i] ^= 1
			expect(n.Client, "default/one", changed, false, false)
			expect(n.Client, "default/one", tag[:i], false, false)
		}
		n.CallJSON(t, "CredentialService/DeleteCredential", testnode.CredentialOne)
		time.Sleep(time.Millisecond)
		n.PutSecret(t, "default", "one")
		expect(n.Client, "default/one", tag, false, true)
	})
}
