//go:build e2e

package bots_test

import (
	"net/http"
	"strings"
	"sync"
	"testing"

	"warder/internal/testkit/stubexchange"
)

// The broker has used up the refresh token when the leader dies, and sends its answer only afterwards.
func TestOneRefreshAlthoughTheLeaderIsKilled(t *testing.T) {
	f := newLoginFixture(t)
	refreshing, killed := make(chan struct{}), make(chan struct{})
	noteRefresh, noteKill := sync.OnceFunc(func() { close(refreshing) }), sync.OnceFunc(func() { close(killed) })
	defer noteKill()
	f.stub.LoseAnswer = func(r *stubexchange.Request) bool {
		if strings.Contains(r.Body, "grant_type=refresh_token") {
			noteRefresh()
			<-killed
		}
		return false
	}
	cluster := f.startCluster(t, 3)
	f.contextFile = cluster.ContextFile()
	u, fields := f.userAt("tradestation")
	u.expect(true, "credential put trading/tradestation --profile tradestation --environment live"+fields)
	logins := f.stub.Logins("tradestation")
	logins.ChangeRules(func(r *stubexchange.LoginRules) { r.RedirectURL = "https://127.0.0.1:8182" })
	f.mustLogIn("tradestation", unchanged, "--redirect-url", "https://127.0.0.1:8182")

	var libraries []*http.Client
	for i := range 64 {
		libraries = append(libraries, f.newBot(f.nodes[i%3].bot, "tradestation").library(tradeStationToken))
	}
	readAll := func() {
		var bots sync.WaitGroup
		for _, library := range libraries {
			bots.Go(func() {
				retry(t, "the bot reads its account", func() error {
					_, _, err := callBroker(library, "GET", tradeStationAccounts, nil, "", http.StatusOK)
					return err
				})
			})
		}
		bots.Wait()
	}
	readAll()
	logins.EndAccessTokens()
	var reading sync.WaitGroup
	reading.Go(readAll)
	<-refreshing
	leader := cluster.Leader(t) // only now, because a busy machine can cause elections
	leader.Kill()
	noteKill()
	leader.Start(t) // its bots wait for it
	reading.Wait()
	if got := logins.Counts(); got != (stubexchange.LoginCounts{Logins: 1, Refreshes: 1}) {
		t.Errorf("the broker has counted %+v", got)
	}
	u.expect(true, "credential logins trading/tradestation", "working")
	f.checkNoSecretReachedBots("tradestation")
}
