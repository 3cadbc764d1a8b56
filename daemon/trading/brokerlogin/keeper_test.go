package brokerlogin_test

import (
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/trading/brokerlogin"
	"warder/internal/testkit/stubexchange"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

type counts = stubexchange.LoginCounts

const command = "run warder credential login trading/account"

func TestOneRefreshOutlastsTheLeader(t *testing.T) {
	inCluster(t, "tradestation", func(t *testing.T, c *cluster) {
		c.store()
		c.logIn()
		before, err := c.credentials.Get(t.Context(), account)
		must(t, err)
		c.duringNextRefresh(func(*node) error {
			c.nodes[0].isDead.Store(true)
			c.log.FailNext(keystoretest.NotDone, keystoretest.NotDone, keystoretest.DoneButFailed) // an election
			return nil
		})
		c.log.FailNext(keystoretest.DoneButFailed) // the claim
		c.clockOffset.Store(int64(tokenLifetime))
		c.rush()
		c.wait(time.Second)
		c.expectCounts(counts{Logins: 1, Refreshes: 1})
		c.expectState(brokerlogin.Working, "")
		after, err := c.credentials.Get(t.Context(), account)
		if err != nil || after.Revision != before.Revision {
			t.Errorf("the refresh has changed the credential: %+v, %v", after, err)
		}
		if want := []string{"LogInAtExchange", "LogInAtExchange/outcome", "RefreshLogin", "RefreshLogin/outcome"}; !slices.Equal(c.audited, want) {
			t.Errorf("audited %v", c.audited)
		}
	})
}

func TestIdleLoginStaysAliveAlsoWithoutFollowers(t *testing.T) {
	inCluster(t, "tradestation", func(t *testing.T, c *cluster) {
		c.broker.ChangeRules(func(r *stubexchange.LoginRules) { r.IdleLifetime = tokenLifetime })
		c.store()
		c.logIn()
		c.wait(refreshTime)
		c.nodes[1].stop()
		c.nodes[2].stop()
		c.wait(tokenLifetime)
		c.expectCounts(counts{Logins: 1, Refreshes: 2})
		_, err := c.request(c.nodes[0], nil)
		must(t, err)
	})
}

func TestSilentNodeIsNeverOvertaken(t *testing.T) {
	for _, keepsAnswer := range []bool{true, false} {
		inCluster(t, "tradestation", func(t *testing.T, c *cluster) {
			c.store()
			c.logIn()
			var holder *node
			c.duringNextRefresh(func(by *node) error { holder = by; by.isDead.Store(true); return nil })
			c.wait(tokenLifetime + time.Second)
			c.expectCounts(counts{Logins: 1, Refreshes: 1})
			c.expectState(brokerlogin.LoggedOut, command)
			if _, err := c.request(c.nodes[0], nil); !errors.Is(err, brokerlogin.ErrLoggedOut) {
				t.Fatal(err)
			}
			if keepsAnswer {
				holder.isDead.Store(false)
				c.wait(time.Second)
			} else {
				holder.stop()
				c.nodes[slices.Index(c.nodes, holder)] = c.start(holder.name)
				c.wait(10 * time.Second)
				c.expectState(brokerlogin.LoggedOut, "invalid_grant")
				c.logIn()
			}
			c.expectState(brokerlogin.Working, "")
			_, err := c.request(c.nodes[0], nil)
			must(t, err)
		})
	}
}

func TestDeadRefreshTokenNeedsAPersonAtOnce(t *testing.T) {
	for _, code := range []string{"unsupported_token_type", "refresh_token_authentication_error"} {
		inCluster(t, "schwab", func(t *testing.T, c *cluster) {
			c.store()
			c.logIn()
			c.broker.ChangeRules(func(r *stubexchange.LoginRules) { r.Lifetime, r.DeadTokenError = time.Second, code })
			c.wait(tokenLifetime + time.Second)
			c.expectState(brokerlogin.LoggedOut, code)
			c.expectCounts(counts{Logins: 1, Refusals: 1})
		})
	}
}

func TestLostAnswerIsRetriedOnlyWhenThatCannotHarm(t *testing.T) {
	inCluster(t, "tradestation", func(t *testing.T, c *cluster) {
		c.store()
		c.logIn()
		c.duringNextRefresh(func(*node) error { return io.ErrUnexpectedEOF })
		c.wait(tokenLifetime - time.Second)
		c.expectState(brokerlogin.LoggedOut, "probably lost")
		c.rush()
		c.expectCounts(counts{Logins: 1, Refreshes: 1})
		c.wait(time.Minute)
		c.expectCounts(counts{Logins: 1, Refreshes: 1, Reuses: 1, Refusals: 1})
	})
	inCluster(t, "schwab", func(t *testing.T, c *cluster) {
		c.store()
		c.logIn()
		c.wait(refreshTime) // shows that the broker does not rotate
		c.duringNextRefresh(func(*node) error { return io.ErrUnexpectedEOF })
		c.wait(refreshTime + time.Second)
		c.expectCounts(counts{Logins: 1, Refreshes: 3})
		c.expectState(brokerlogin.Working, "")
	})
}

func TestRejectionCausesOneRefresh(t *testing.T) {
	inCluster(t, "tradestation", func(t *testing.T, c *cluster) {
		c.store()
		c.logIn()
		c.broker.EndAccessTokens()
		rejected, err := c.request(c.nodes[0], nil)
		if !errors.Is(err, errRejected) {
			t.Fatal(err)
		}
		for _, n := range c.nodes {
			n.NoteRejection(t.Context(), rejected)
			c.rush()
		}
		provoked, err := c.request(c.nodes[0], nil)
		must(t, err)
		c.nodes[0].NoteRejection(t.Context(), provoked)
		c.rush()
		c.expectCounts(counts{Logins: 1, Refreshes: 1})
	})
}

func TestStatusWarnsDaysBeforeTheEnd(t *testing.T) {
	inCluster(t, "schwab", func(t *testing.T, c *cluster) {
		c.store()
		c.expectState(brokerlogin.LoggedOut, command)
		c.logIn()
		const day = 24 * time.Hour
		c.clockOffset.Store(int64(4*day - time.Hour))
		c.rush()
		c.expectState(brokerlogin.Working, "")
		c.clockOffset.Store(int64(4 * day))
		c.rush()
		c.expectState(brokerlogin.Ending, "ends at 2000-01-08T00:00:00Z, and only a person can renew it: "+command)
		c.clockOffset.Store(int64(7 * day))
		c.expectState(brokerlogin.LoggedOut, command)
		c.logIn()
		c.expectState(brokerlogin.Working, "")
	})
}

func TestAuthorizationBelongsToItsCallerKeyAndTime(t *testing.T) {
	inCluster(t, "schwab", func(t *testing.T, c *cluster) {
		c.store()
		back := c.authorize()
		expectInvalid := func(by, redirect, state string) {
			t.Helper()
			if err := c.nodes[2].Finish(t.Context(), account, by, redirect, state, back.Get("code")); !errors.Is(err, brokerlogin.ErrInvalid) {
				t.Errorf("%s, %q, %q: %v", by, redirect, state, err)
			}
		}
		state := back.Get("state")
		expectInvalid("bob", "", state)
		expectInvalid("alice", "https://127.0.0.1:1", state)
		for _, wrong := range []string{"", "-", "9" + state, state[:len(state)-1]} {
			expectInvalid("alice", "", wrong)
		}
		c.clockOffset.Store(int64(brokerlogin.AuthorizationTime + time.Second))
		expectInvalid("alice", "", state)
		c.clockOffset.Store(0)
		if err := c.nodes[2].Finish(t.Context(), account, "alice", "", c.authorize().Get("state"), back.Get("code")); !errors.Is(err, brokerlogin.ErrRefused) {
			t.Errorf("the code of another authorization: %v", err)
		}
		_, err := c.credentials.Rotate(t.Context(), account, c.values(), 0, time.Now())
		must(t, err)
		expectInvalid("alice", "", state)
		c.expectCounts(counts{Refusals: 1})
	})
}

func TestLoginEndsWithItsKeyOrARestore(t *testing.T) {
	inCluster(t, "tradestation", func(t *testing.T, c *cluster) {
		c.store()
		for name, end := range map[string]func() error{
			"logout": func() error { _, err := c.nodes[0].End(t.Context(), account); return err },
			"rotate": func() error {
				_, err := c.credentials.Rotate(t.Context(), account, c.values(), time.Hour, time.Now())
				return err
			},
			"delete": func() error {
				defer c.store()
				_, err := c.credentials.Delete(t.Context(), account, credential.Deletion{}, time.Now())
				return err
			},
			"restore": func() error { return c.db.Update(t.Context(), brokerlogin.EndFragileLogins) },
		} {
			c.logIn()
			if warnings, err := brokerlogin.RestoreWarnings(t.Context(), c.db); err != nil || len(warnings) != 1 || !strings.Contains(warnings[0], command) {
				t.Errorf("%v, %v", warnings, err)
			}
			c.wait(time.Second)
			must(t, end())
			if _, err := c.request(c.nodes[1], nil); !errors.Is(err, brokerlogin.ErrLoggedOut) {
				t.Errorf("after %s: %v", name, err)
			}
			c.wait(time.Second)
			must(t, c.db.View(t.Context(), func(tx *kv.Tx) error {
				for item, err := range tx.Scan(kv.K("broker-login")) {
					if err != nil || strings.Contains(string(item.Value), "real.") {
						t.Errorf("after %s, tokens are stored (%v)", name, err)
					}
				}
				return nil
			}))
		}
		c.expectCounts(counts{Logins: 4})
	})
}

func TestPasswordLoginsNeedNoPerson(t *testing.T) {
	inCluster(t, "ig", func(t *testing.T, c *cluster) {
		c.store()
		c.expectState(brokerlogin.Unused, "")
		c.rush()
		c.expectCounts(counts{Logins: 1})
		bearer := http.Header{"Authorization": {"Bearer stand-in"}}
		_, err := c.request(c.nodes[0], bearer)
		must(t, err)
		c.duringNextRefresh(func(*node) error { return io.ErrUnexpectedEOF })
		c.wait(2 * refreshTime)
		_, err = c.request(c.nodes[1], bearer)
		must(t, err)
		c.expectCounts(counts{Logins: 3, Refreshes: 2})
	})
}

func TestWrongPasswordIsNotRepeated(t *testing.T) {
	inCluster(t, "ig", func(t *testing.T, c *cluster) {
		c.store()
		c.key.Secret = "changed at the broker"
		for _, n := range c.nodes {
			if _, err := c.request(n, nil); !errors.Is(err, brokerlogin.ErrRefused) {
				t.Fatal(err)
			}
		}
		c.wait(2 * time.Minute)
		if _, err := c.requestWith(c.nodes[0].SessionUnlessRefused, nil); !errors.Is(err, brokerlogin.ErrRefused) {
			t.Fatal(err)
		}
		c.expectCounts(counts{Refusals: 1})
		c.expectState(brokerlogin.Failing, "error.security.invalid-details")
		_, err := c.credentials.Rotate(t.Context(), account, c.values(), 0, time.Now())
		must(t, err)
		c.rush()
		c.expectState(brokerlogin.Working, "")
	})
}

func TestClientCredentials(t *testing.T) {
	inCluster(t, "service", func(t *testing.T, c *cluster) {
		_, _, err := c.credentials.Profiles().Put(t.Context(), `name: service
title: Service
hosts: [api.example.com]
secret_fields: {api_key: utf8, secret: utf8}
login: {grant: client_credentials, token_url: "https://api.example.com/token", client_auth: basic, token_lifetime: 1h}
clock: {unit: ms, window: 10s}
schemes: [{name: bearer, signature_covers: [], contains_secret: true, strip: ["header:Authorization"], place: [{at: "header:Authorization", value: "cat('Bearer ', cred('access_token'))"}]}]
endpoints: [{methods: [GET], paths: [/a], class: read}]
refusals: [{status: 403, body: '{"error":"{message}"}'}]
`, "alice", time.Now())
		must(t, err)
		c.store()
		c.rush()
		c.duringNextRefresh(func(by *node) error { by.isDead.Store(true); return nil })
		c.wait(tokenLifetime + time.Second)
		c.rush()
		c.expectCounts(counts{Logins: 3})
	})
}
