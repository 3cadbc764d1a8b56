package gateway

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/internal/testkit/memnet"
)

// krakenCalls returns requests to Kraken that are signed with a lease.
func krakenCalls(t *testing.T, count int) (calls []broker.LeasedCall) {
	t.Helper()
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	kraken, err := profiles.Get("kraken")
	if err != nil {
		t.Fatal(err)
	}
	lease, err := kraken.DecodeFields(map[string][]byte{"api_key": []byte("key"), "secret": []byte("c2VjcmV0")})
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	for i := range int64(count) {
		unsigned, err := kraken.Parse(wire.Request{
			Method: "POST", URL: "https://api.kraken.com/0/private/Balance", Body: fmt.Appendf(nil, "nonce=%d", now.UnixMilli()+i),
			Header: http.Header{"Content-Type": {"application/x-www-form-urlencoded"}},
		})
		if err != nil {
			t.Fatal(err)
		}
		request, err := unsigned.Sign(lease, now)
		if err != nil {
			t.Fatal(err)
		}
		signed, err := kraken.Parse(request)
		if err != nil {
			t.Fatal(err)
		}
		verified, err := signed.Verify(lease, now)
		if err != nil {
			t.Fatal(err)
		}
		calls = append(calls, verified)
	}
	return calls
}

// One bot sends many requests at once to an exchange that answers slowly. Another bot waits for one of them at most.
func TestABotCannotFillTheQueue(t *testing.T) {
	calls := krakenCalls(t, 11) // in real time, because Kraken's nonces are the time
	memnet.Test(t, func(t *testing.T) {
		s := newNonceQueues()
		of := credential.Handle{Namespace: identity.MustName("default"), Name: identity.MustName("kraken")}
		send := func(name string, call broker.LeasedCall) {
			by := nonceUser{principal: identity.Principal{Name: identity.MustName(name)}, lease: name}
			_, turn, err := s.waitForTurn(t.Context(), of, by, readPriority, call, time.Now)
			if err != nil {
				t.Error(err)
				return
			}
			time.Sleep(time.Second)
			turn.end(true)
		}
		for _, call := range calls[1:] {
			go send("busy", call)
		}
		synctest.Wait()
		began := time.Now()
		send("other", calls[0])
		if took := time.Since(began); took != 2*time.Second {
			t.Errorf("the request took %s; want a second for the first request of the busy bot, and one for itself", took)
		}
		time.Sleep(time.Minute) // the others end
	})
}

// Kraken would refuse the bot's own nonce.
func TestAnOvertakenEntryGetsNoFreshNonce(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "kraken")
		const order = "&pair=XBTUSD&ordertype=limit&volume=0.001&price=50000&type="
		now := time.Now()
		send := func(age time.Duration, method, params string) Result {
			return n.send(answering(http.StatusOK, `{"error":[]}`), n.signed(wire.Request{
				Method: "POST", URL: "https://api.kraken.com/0/private/" + method, Body: fmt.Appendf(nil, "nonce=%d%s", now.Add(-age).UnixMilli(), params),
				Header: http.Header{"Content-Type": {"application/x-www-form-urlencoded"}},
			}))
		}
		for _, c := range []struct {
			age            time.Duration
			method, params string
			want           error
		}{
			{11 * time.Second, "AddOrder", order + "buy", nil}, // late, but in its order
			{0, "OpenOrders", "", nil},
			{10 * time.Second, "AddOrder", order + "buy", broker.ErrClock},
			{9 * time.Second, "AddOrder", order + "sell", nil},
			{8 * time.Second, "CancelOrder", "&txid=O1", nil},
			{time.Second, "AddOrder", order + "buy", nil},
		} {
			if result := send(c.age, c.method, c.params); !errors.Is(result.Err, c.want) {
				t.Errorf("%s%s, %s old: got %v, want %v", c.method, c.params, c.age, result.Err, c.want)
			}
		}
	})
}
