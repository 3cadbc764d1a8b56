package daemon_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// The watch stores its baselines in this way.
func TestALoopCanStoreRecordsWhileItsNodeStops(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, result := testnode.New(t, "one"), make(chan error, 1)
		n.Features = append(n.Features, daemon.Feature{
			Name: "last words", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
			New: func(node *feature.Node) feature.Parts {
				return feature.Parts{Loops: []func(context.Context) error{func(ctx context.Context) error {
					<-ctx.Done()
					var err error
					for i := 0; i < 20 && err == nil; i++ { // more than the other loops store
						err = node.DB.Update(context.WithoutCancel(ctx), func(tx *kv.Tx) error { return kvjson.Put(tx, kv.K("last-words"), i) })
					}
					result <- err
					return nil
				}}}
			},
		})
		run := n.Launch(t)
		n.InitCluster(t)
		if err := errors.Join(run.End(), <-result); err != nil {
			t.Error(err)
		}
	})
}

// pauseAfterBurst lets virtual time pass in a loop of requests.
func pauseAfterBurst(sent int) {
	if sent%8 == 0 {
		time.Sleep(250 * time.Millisecond)
	}
}

// TestStoppingNodeReturnsNoPermanentErrors stops a node while it processes permitted requests. None of them may get an error that says
// that the caller lacks a right.
//
//suite:slow
func TestStoppingNodeReturnsNoPermanentErrors(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		run := n.Launch(t)
		n.InitCluster(t)
		n.MustPost(t, n.Operator, "/warder.v1.CredentialService/PutCredential", `{"namespace":"default","name":"one","profile":"binance","fields":[{"name":"api_key","value":"eA=="},{"name":"secret","value":"eA=="}]}`)
		order := `{"namespace":"default","name":"one","request":{"method":"HTTP_METHOD_POST","url":"https://api.binance.com/api/v3/order?symbol=LTCBTC&side=BUY&type=MARKET&quantity=1"}}`
		bot := n.Workload(t, "default", "bot")
		_, err := n.Client.Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{Namespace: "default", Name: "some", Text: `permit (principal, action in [Action::"credential.sign", Action::"token.issue"], resource);`})
		if err != nil {
			t.Fatal(err)
		}
		bot = n.WithToken(t, bot, strings.Replace(fmt.Sprintf(testnode.IssueRevealToken, ""), "credential.reveal", "credential.sign", 1))
		for range 3 {
			ctx, stop := context.WithCancel(t.Context())
			var all sync.WaitGroup
			answered := make(chan bool, 1)
			for i := range 24 {
				all.Go(func() {
					for sent := 1; ctx.Err() == nil; sent++ {
						pauseAfterBurst(sent)
						request := n.Request(t.Context(), bot, "/warder.v1.CredentialService/SignWithCredential", []byte(order))
						if i%2 == 0 {
							request.Header.Set("Warder-Consistency", "linearizable")
						}
						response, err := bot.HTTP.Do(request)
						select {
						case answered <- true:
						default:
						}
						if err != nil {
							continue // the node is down
						}
						text := make([]byte, 4096)
						length, _ := response.Body.Read(text) // a refusal's beginning holds its reason
						response.Body.Close()
						if why := testnode.ReasonIn(text[:length]); why == "PERMISSION_DENIED" || strings.HasPrefix(why, "CERTIFICATE") || strings.HasPrefix(why, "TOKEN") || why == "INTERNAL" {
							t.Errorf("a permitted request while the node stops: %d %s", response.StatusCode, text[:length])
							return
						}
					}
				})
			}
			<-answered
			if err := run.End(); err != nil && !errors.Is(err, context.Canceled) {
				t.Errorf("the node ended with %v", err)
			}
			stop()
			all.Wait()
			run = n.Launch(t)
			n.AwaitReady(t)
		}
		if err := run.End(); err != nil {
			t.Errorf("the node ended with %v", err)
		}
	})
}

// TestStatusRequestsSucceedDuringShutdown requests the node's status over the local socket until the node has stopped. The socket is
// open longer than the node's storage, so an answer must not use a closed part.
func TestStatusRequestsSucceedDuringShutdown(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		run := n.Launch(t)
		n.InitCluster(t)
		n.AwaitReady(t)
		dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
			return memnet.Of(t).Dial(ctx, "unix", filepath.Join(n.Config.DataDir, "warder.sock"))
		}
		watcher := &http.Client{Transport: &http.Transport{DialContext: dial, MaxIdleConnsPerHost: 4}}
		defer watcher.CloseIdleConnections()
		var all sync.WaitGroup
		var answers atomic.Int64
		var begun sync.WaitGroup // ends when each watcher has had an answer, or has given up
		begun.Add(8)
		watch := func(method, path, body string) {
			hasBegun := sync.OnceFunc(begun.Done)
			defer hasBegun()
			for sent := 1; ; sent++ {
				pauseAfterBurst(sent)
				request, err := http.NewRequestWithContext(t.Context(), method, "http://socket"+path, strings.NewReader(body))
				if err != nil {
					t.Error(err)
					return
				}
				request.Header.Set("Content-Type", "application/json")
				response, err := watcher.Do(request)
				if err != nil {
					return // the node has stopped
				}
				_ = response.Body.Close()
				answers.Add(1)
				hasBegun()
			}
		}
		for range 4 {
			all.Go(func() { watch(http.MethodGet, "/readyz", "") })
			all.Go(func() { watch(http.MethodPost, "/warder.v1.SystemService/GetStatus", "{}") })
		}
		begun.Wait()
		if err := run.End(); err != nil {
			t.Errorf("the node ended with %v", err)
		}
		all.Wait()
		if text := n.Output.String(); answers.Load() == 0 || strings.Contains(text, "panic") {
			t.Errorf("%d answers; the node's log: %s", answers.Load(), text)
		}
	})
}
