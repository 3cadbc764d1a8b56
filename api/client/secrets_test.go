package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/wait"
)

// oneCredential is a cluster with one credential. Package daemon has the tests with a node.
type oneCredential struct {
	warderv1connect.CredentialServiceClient
	mu       sync.Mutex
	version  uint32
	failure  error
	noLeader bool
	hangs    bool
}

func (c *oneCredential) RevealCredential(ctx context.Context, _ *warderv1.RevealCredentialRequest) (*warderv1.RevealCredentialResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hangs {
		<-ctx.Done()
	}
	header := http.Header{}
	headersOf(ctx).addTo(header)
	if c.noLeader && header.Get(consistencyHeader) == "linearizable" {
		return nil, &Error{Reason: warderv1.Reason_REASON_NO_LEADER}
	}
	if c.failure != nil {
		return nil, c.failure
	}
	return &warderv1.RevealCredentialResponse{Version: c.version, Fields: []*warderv1.SecretField{{Name: "password", Value: fmt.Append(nil, "secret-", c.version)}}}, nil
}

func (c *oneCredential) set(version uint32, failure error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.version, c.failure = version, failure
}

func runStore(t *testing.T, cluster *oneCredential) (expectAfter func(time.Duration, string, error)) {
	store, err := NewSecretStore(t.Context(), &Client{Credentials: cluster}, SecretStoreConfig{Names: []string{"shop/db"}, Spread: -1})
	if err != nil {
		t.Fatal(err)
	}
	go store.Run(t.Context(), nil)
	time.Sleep(time.Millisecond) // the test looks just after each read
	return func(wait time.Duration, want string, wantErr error) {
		t.Helper()
		time.Sleep(wait)
		got, err := store.Get("shop/db")
		logged, _ := json.Marshal(got)
		if got.Fields["password"] != want || !errors.Is(err, wantErr) || strings.Contains(fmt.Sprintf("%v %#v %s %+v", got, got, logged, store), "secret-") {
			t.Errorf("after %s: got %q, %v, want %q, %v", wait, got.Fields["password"], err, want, wantErr)
		}
		clear(got.Fields)
	}
}

func TestSecretOutlivesARevocationByOneRefresh(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := &oneCredential{version: 1}
		expectAfter := runStore(t, cluster)
		cluster.set(2, nil)
		expectAfter(29*time.Second, "secret-1", nil)
		expectAfter(time.Second, "secret-2", nil)
		for _, refusal := range []ReasonError{ErrPermissionDenied, ErrNotFound, ErrUnauthenticated, ReasonError(warderv1.Reason_REASON_IDENTITY_DISABLED)} {
			cluster.set(2, &Error{Reason: warderv1.Reason(refusal)})
			expectAfter(30*time.Second, "", refusal)
			cluster.set(2, &Error{Reason: warderv1.Reason_REASON_SEALED}) // an outage does not bring the value back
			expectAfter(30*time.Second, "", ErrSealed)
			cluster.set(1, nil)
			expectAfter(30*time.Second, "secret-1", nil)
		}
	})
}

func TestSecretOutlivesAnOutage(t *testing.T) {
	for _, why := range []warderv1.Reason{warderv1.Reason_REASON_UNSPECIFIED, warderv1.Reason_REASON_SEALED, warderv1.Reason_REASON_INTERNAL, warderv1.Reason_REASON_TOKEN_EXPIRED} {
		synctest.Test(t, func(t *testing.T) {
			cluster := &oneCredential{version: 1}
			expectAfter := runStore(t, cluster)
			cluster.set(2, &Error{Reason: why})
			expectAfter(48*time.Hour, "secret-1", nil)
			cluster.set(2, nil)
			expectAfter(30*time.Second, "secret-2", nil)
		})
	}
}

func TestStoresThatStartTogetherReadApart(t *testing.T) {
	for spread, earliest := range map[time.Duration]time.Duration{0: 0, 5 * time.Second: 25 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			began, reads := time.Now(), make([]time.Duration, 20)
			var running sync.WaitGroup
			for i := range reads {
				store, err := NewSecretStore(t.Context(), &Client{Credentials: &oneCredential{}}, SecretStoreConfig{Names: []string{"shop/db"}, Spread: spread})
				if err != nil {
					t.Fatal(err)
				}
				ctx, stop := context.WithCancel(t.Context())
				running.Go(func() { store.Run(ctx, func() { reads[i] = time.Since(began); stop() }) })
			}
			running.Wait()
			first, last := slices.Min(reads), slices.Max(reads)
			if first < earliest || last > 30*time.Second || last-first < (30*time.Second-earliest)/4 {
				t.Errorf("with a spread of %s, the stores read after %s to %s", spread, first, last)
			}
		})
	}
}

func TestOnlyTheFirstReadTrustsAFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := &oneCredential{version: 2, noLeader: true}
		expectAfter := runStore(t, cluster)
		cluster.set(1, nil)
		expectAfter(time.Hour, "secret-2", nil)
	})
}

func TestExpiryIsReportedWhileAReadHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := &oneCredential{version: 1}
		store, err := NewSecretStore(t.Context(), &Client{Credentials: cluster}, SecretStoreConfig{Names: []string{"shop/db"}, MaxAge: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		cluster.hangs = true
		ctx, stop := context.WithTimeout(t.Context(), time.Minute+time.Second)
		defer stop()
		store.Run(ctx, func() { _, err = store.Get("shop/db") })
		if !errors.Is(err, ErrSecretTooOld) {
			t.Errorf("a second after the expiry, the caller has seen %v", err)
		}
	})
}

// confirmingNode returns tags, and confirms them or not.
type confirmingNode struct {
	warderv1connect.CredentialServiceClient
	warderv1connect.ConsumerServiceClient
	readAgain      []string
	failure        error
	reads, reports atomic.Int64
}

func (n *confirmingNode) RevealCredential(context.Context, *warderv1.RevealCredentialRequest) (*warderv1.RevealCredentialResponse, error) {
	n.reads.Add(1)
	return &warderv1.RevealCredentialResponse{Version: 1, Tag: []byte("tag")}, nil
}

func (n *confirmingNode) ReportUse(context.Context, *warderv1.ReportUseRequest) (*warderv1.ReportUseResponse, error) {
	n.reports.Add(1)
	return &warderv1.ReportUseResponse{}, nil
}

func (n *confirmingNode) waitForSecrets(
	ctx context.Context, r *warderv1.WaitForSecretsRequest, poll *longPoll,
) (*warderv1.WaitForSecretsResponse, error) {
	timeout := poll.prepare()
	if n.failure != nil || len(n.readAgain) > 0 && len(r.GetSecrets()) > 0 {
		return &warderv1.WaitForSecretsResponse{ReadAgain: n.readAgain}, n.failure
	}
	return &warderv1.WaitForSecretsResponse{Waited: r.GetTimeout()}, wait.Sleep(ctx, timeout)
}

func TestReadsOfADay(t *testing.T) {
	const polls = 24 * 60 * 2
	for name, c := range map[string]struct {
		node        *confirmingNode
		hasToken    bool
		least, most int64
	}{
		"confirmed":       {&confirmingNode{}, false, 4, 5},
		"never confirmed": {&confirmingNode{readAgain: []string{"shop/db"}}, false, polls, polls + 6},
		"too many wait":   {&confirmingNode{failure: &Error{Reason: warderv1.Reason_REASON_LIMIT_REACHED}}, false, polls, polls + 6},
		"waiting refused": {&confirmingNode{failure: &Error{Reason: warderv1.Reason_REASON_PERMISSION_DENIED}}, false, polls, polls + 6},
		"own token":       {&confirmingNode{}, true, polls, polls + 6},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster := &Client{Credentials: c.node, Consumers: c.node, longPolls: c.node}
			if c.hasToken {
				cluster.config.Token = func(context.Context) (string, error) { return "token", nil }
			}
			store, err := NewSecretStore(t.Context(), cluster, SecretStoreConfig{Names: []string{"shop/db"}, MaxAge: time.Minute, Spread: -1})
			if err != nil {
				t.Fatal(err)
			}
			ctx, stop := context.WithTimeout(t.Context(), 24*time.Hour)
			defer stop()
			store.Run(ctx, nil)
			_, err = store.Get("shop/db")
			if reads, reports := c.node.reads.Load(), c.node.reports.Load(); err != nil || reads < c.least || reads > c.most || reports != 1 {
				t.Errorf("%s: %d reads and %d reports, %v", name, reads, reports, err)
			}
		})
	}
}

func TestOverloadedClusterIsNotPolledAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node, failures := &confirmingNode{failure: &Error{Reason: warderv1.Reason_REASON_OVERLOADED}}, atomic.Int64{}
		store, err := NewSecretStore(t.Context(), &Client{Credentials: node, Consumers: node, longPolls: node},
			SecretStoreConfig{Names: []string{"shop/db"}, OnError: func(error) { failures.Add(1) }})
		if err != nil {
			t.Fatal(err)
		}
		go store.Run(t.Context(), nil)
		time.Sleep(9 * time.Minute)
		if node.reads.Load() > 2 || failures.Load() < 18 { // the six-hourly read may have come
			t.Errorf("%d reads and %d reported failures", node.reads.Load(), failures.Load())
		}
		time.Sleep(5 * time.Minute)
		if node.reads.Load() < 8 {
			t.Errorf("the store has read %d times, although waiting keeps failing", node.reads.Load())
		}
	})
}
