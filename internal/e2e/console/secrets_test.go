//go:build e2e

package console_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
)

const (
	allClear    = "No program uses an old version"
	noneExpires = "None of the expiry dates"
)

const developersPolicy = `
permit (principal == Operator::"system/dana", action in [Action::"credential.read", Action::"credential.reveal"], resource)
when { ["shop", "mail"].contains(resource.namespace) };
permit (principal == Operator::"system/dana", action == Action::"credential.reveal", resource == Credential::"billing/cards");`

//suite:short-full
func TestConsoleShowsSecrets(t *testing.T) {
	s := scene{newFixture(t), startBrowser(t)}
	s.openAs(s.ContextFile())
	s.browser("seePanel", "Expires soon", noneExpires)
	s.run("secret put shop/db --field password=env:SECRET --generate user --expires 3d --owner payments --description", "The orders' database")
	s.run("secret put mail/smtp --field password=env:SECRET --expires 90d", "--owner", hostile, "--description", hostile)
	for _, name := range []string{"billing/cards", "billing/ledger", "shop/gone"} {
		s.run("secret put " + name + " --field key=env:SECRET")
	}
	s.run("secret delete shop/gone --yes")
	s.browser("seeIn", "Expires soon", "shop/db", "secret of payments", "in 3 days")
	s.browser("portray", "admin-overview")
	s.followRotation()
	s.browser("searchSecrets", "deleted", "", "shop/gone")
	s.browser("follow", "shop/gone")
	s.browser("seeIn", "About", "restore a version below")
	s.browser("portray", "admin-deleted")

	s.startRotation("queue/waits", "echo", `{"accepted": true}`)
	s.startRotation("queue/breaks", "false") // its attempts run out during the next steps
	s.useAsDeveloper()
	s.useWithNarrowPermits()
	s.seeRotations()

	t.Log("A lost node's reads are unknown, so the all-clear ends.")
	s.browser("see", "secrets", "mail/smtp")
	s.browser("follow", "mail/smtp")
	s.browser("seeIn", "About", hostile)
	s.run("secret rotate mail/smtp --generate password")
	s.browser("seeHere", allClear)
	s.browser("failCall", "ListConsumers")
	s.browser("miss", allClear)
	s.browser("mendCalls")
	s.Nodes[2].Kill()
	s.run("secret rotate mail/smtp --generate password")
	s.browser("seeIn", "Consumers", "n3")
	s.browser("seeIn", "Consumers", "may still use an old version")
	s.browser("miss", allClear)
	s.browser("portray", "admin-doubt")
}

func (s scene) openAs(contextFile string) {
	_, address := startConsole(s.t, contextFile, "true")
	s.browser("open", address)
}

func (s scene) followRotation() {
	web := s.DialAs(s.t, s.CreateWorkload(s.t, "shop", "web"), s.Nodes[0])
	s.run("secret allow shop/db workload:shop/web")
	endOld := s.consume(web, hostile)
	s.run("secret update shop/db --generate user --expires 3d")
	s.consume(web, "checkout")
	s.browser("follow", "shop/db")
	s.browser("seeIn", "About", "payments", "in 3 days")
	s.browser("seeIn", "Fields", "password")
	s.browser("seeIn", "Consumers", hostile, "workload:shop/web", "old")
	s.browser("seeIn", "Consumers", "checkout", "current")
	s.browser("seeIn", "Consumers", "1 of 2 consumers")
	s.browser("seeIn", "History", "1 retired", "by operator:system/admin")
	s.browser("seeIn", "Who may read it", "workload:shop/web", "yes")
	s.browser("miss", allClear)
	s.browser("portray", "admin-secret")
	endOld()
	s.browser("seeHere", allClear)
}

// startRotation adds a secret whose source is a program.
func (s scene) startRotation(name string, program ...string) {
	s.run("secret put " + name + " --field password=env:SECRET")
	s.run("rotation source " + name + " --program --overlap 1h")
	args := append([]string{"agent", "rotate", name, "--context", s.ContextFile(), "--"}, program...)
	start(s.t, exec.Command(os.Getenv(testcluster.BinaryEnv), args...)) //nolint:gosec // the program under test
	s.run("rotation start " + name + " --no-wait")
}

func (s scene) seeRotations() {
	testcluster.Eventually(s.t, "the rotation has failed", 2*time.Minute, func() error {
		reply, err := s.Client.Sources.GetSource(s.t.Context(), &warderv1.GetSourceRequest{Namespace: "queue", Name: "breaks"})
		if err == nil && reply.GetSource().GetRemedy() == "" {
			return errors.New(reply.GetSource().GetSummary())
		}
		return err
	})
	s.openAs(s.ContextFile())
	s.browser("seeRow", "secrets", "queue/waits", "waiting rotation:", "waits for the end of the overlap")
	s.browser("seeRow", "secrets", "queue/breaks", "failed rotation:", "the old value stays active", "warder rotation start queue/breaks")
	s.browser("portray", "admin-rotations")
	s.browser("follow", "queue/waits")
	s.browser("seeIn", "History", "2 active")
	s.browser("seeHere", "waits for the end of the overlap")
}

// consume plays a program that keeps the present version of shop/db.
func (s scene) consume(c *client.Client, program string) (end func()) {
	ctx, cancel := context.WithCancel(client.Linearizable(s.t.Context()))
	config := client.SecretStoreConfig{Names: []string{"shop/db"}, Consumer: &client.ConsumerConfig{Program: program, Confirms: true}}
	store, err := client.NewSecretStore(ctx, c, config)
	check(s.t, err)
	store.BeginSwitch()()
	var running sync.WaitGroup
	running.Go(func() { store.Run(ctx, func() {}) })
	end = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		store.Close()
	})
	s.t.Cleanup(end)
	return end
}

func (s scene) useAsDeveloper() {
	s.run("credential put trading/grid --profile binance --field api_key=env:API_KEY --field secret=env:SECRET")
	s.run("identity create operator:shop/ann")
	s.run("identity create operator:system/dana")
	s.run("secret allow shop/db operator:shop/ann")
	s.run("policy put system/developers", writeFile(s.t, developersPolicy))
	for _, developer := range []string{"operator:shop/ann", "operator:system/dana"} {
		s.openAs(s.issue(developer))
		s.browser("visitAll", "developer")
		s.browser("miss", "billing/ledger", "trading/grid")
		s.browser("seePanel", "Expires soon", "shop/db")
		s.browser("follow", "shop/db")
		s.browser("seeIn", "Consumers", "checkout")
		s.browser("seeOnlyPages", "overview", "approvals", "secrets")
	}
	s.browser("portray", "developer-secret")
	s.browser("seeRow", "secrets", "billing/cards", "only its value")
	s.browser("seeRow", "secrets", "mail/smtp", hostile, "expires in 90 days")
}

// useWithNarrowPermits goes on in Dana's console.
func (s scene) useWithNarrowPermits() {
	s.t.Log("Without an answer about the operator's rights, the button that halts is there.")
	for _, fault := range []string{"failCall", "stallCall"} {
		s.browser(fault, "ListOwnActions")
		s.browser("reload")
		s.browser("seeHaltButton")
		s.browser("mendCalls")
	}
	s.browser("reload")
	s.browser("seeHere", "mail/smtp")
	s.browser("miss", "Halt trading")

	s.run("key create shop/releases --custody sealed --owner workload:shop/web")
	s.run("policy put system/on-call", writeFile(s.t, `
		permit (principal == Operator::"system/dana", action == Action::"trading.halt", resource in Namespace::"trading");
		permit (principal == Operator::"system/dana", action in [Action::"key.read", Action::"alert.read"], resource in Namespace::"shop");`))
	s.browser("haltOnly", "trading")
	s.expect("halt list", "namespace trading")
	s.browser("see", "keys", "releases")
	s.browser("miss", "Rotate")
	s.browser("visitAll", "narrow-permits")
}

func TestConsoleWithManySecrets(t *testing.T) {
	s := scene{&fixture{Cluster: testcluster.New(t, testcluster.Options{Nodes: 1}), t: t}, startBrowser(t)}
	const count, writers = 10_000, 16
	failures := make([]error, writers)
	var writing sync.WaitGroup
	for writer := range writers {
		writing.Go(func() {
			for i := writer; i < count && failures[writer] == nil; i += writers {
				metadata := &warderv1.SecretMetadata{Owner: new(fmt.Sprint("team-", i%40)), Description: new(fmt.Sprint("Login of service ", i))}
				if i%300 == 0 {
					expires := time.Now().AddDate(0, 0, i/300%14-1).Add(5 * time.Hour)
					metadata.Expiry = &warderv1.SecretMetadata_ExpiresAt{ExpiresAt: timestamppb.New(expires)}
				}
				_, failures[writer] = s.Client.Credentials.PutCredential(t.Context(), &warderv1.PutCredentialRequest{
					Namespace: []string{"mail", "shop", "billing", "search"}[i%4], Name: fmt.Sprintf("service-%04d", i), Profile: "static",
					Fields: []*warderv1.SecretField{{Name: "password", Value: []byte(canary)}}, Metadata: metadata,
				})
			}
		})
	}
	writing.Wait()
	check(t, errors.Join(failures...))
	s.run("identity create operator:system/dana")
	s.run("policy put system/developers", writeFile(t, developersPolicy))
	for _, who := range []struct{ name, context, total string }{
		{"admin", s.ContextFile(), "10,000"}, {"developer", s.issue("operator:system/dana"), "5,000"},
	} {
		s.openAs(who.context)
		s.browser("seePanel", "Expires soon", "expired")
		s.browser("miss", "warder secret rotate") // the nodes' warnings would repeat that panel
		s.browser("portray", who.name+"-many-overview")
		s.browser("follow", "See all 34 expiring secrets")
		s.browser("seeHere", "1 to 25 of 34")
		s.browser("see", "secrets", "1 to 25 of "+who.total)
		s.browser("portray", who.name+"-many")
		t.Logf("the %s's search took %s ms", who.name, s.browser("searchSecrets", "", "9997 password", "shop/service-9997"))
	}
}
