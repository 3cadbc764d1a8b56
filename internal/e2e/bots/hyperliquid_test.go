package bots_test

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	"warder/daemon/exchange/accountspec"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// signedOrder returns the body of a resting order that the lease has signed at a time.
func (s *session) signedOrder(at time.Time) string {
	r := s.plainRequest(s.allowedInstruments()[0], engine.Buy, 100, 0.02)
	r.params.(map[string]any)["nonce"] = at.UnixMilli()
	call, err := s.profile.Parse(s.encode(r))
	must(s.t, err)
	signed, err := call.Sign(s.lease, at)
	must(s.t, err)
	return string(signed.Body)
}

// sendAction sends a body as it is, and returns the answer.
func (s *session) sendAction(c *client.Client, body string) string {
	r := accountspec.PublicRequest("https://api.hyperliquid.xyz/exchange", body)
	response, err := c.SendToBroker(s.t.Context(), client.BrokerRequest{Method: r.Method, URL: r.URL, Header: r.Header, Body: r.Body, Lease: string(s.leaseFields["api_key"])})
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must(s.t, err)
	return string(text)
}

//suite:slow
func TestHyperliquid(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		step(t, "each signed request passes once", func() {
			s, _ := f.newSessionAt(t, "hyperliquid")
			other, now := s.owner(), time.Now()
			order := s.signedOrder(now)
			for _, step := range []struct {
				by         *session
				body, want string
			}{
				{s, order, `"resting"`},
				{s, order, "same nonce was already sent"},
				{other, order, "not signed with the lease"},
				{s, s.signedOrder(now.Add(-time.Minute)), "old"},
				{s, `{"action":{"type":"vaultTransfer","usd":1000000},"nonce":1}`, `"status":"err"`},
				{s, `{"action":{"type":"approveBuilderFee"},"nonce":1}`, "does not list this endpoint"},
			} {
				if got := step.by.sendAction(f.bot, step.body); !strings.Contains(got, step.want) {
					t.Errorf("%s: got %s, want %s", step.body, got, step.want)
				}
			}
			sent := slices.DeleteFunc(s.stub.Requests(), func(r stubexchange.Request) bool { return r.Path != "/exchange" })
			var action struct{ Nonce, ExpiresAfter int64 }
			must(t, json.Unmarshal([]byte(sent[0].Body), &action))
			if len(sent) != 1 || action.ExpiresAfter == 0 || action.ExpiresAfter > action.Nonce+31000 {
				t.Errorf("the exchange has got %v", sent)
			}
		})

		step(t, "bots that share the wallet can have the same nonce", func() {
			s, _ := f.newSessionAt(t, "hyperliquid")
			other, now := *s, time.Now()
			other.createLease()
			for _, bot := range []*session{s, &other} {
				if got := bot.sendAction(f.bot, bot.signedOrder(now)); !strings.Contains(got, `"resting"`) {
					t.Errorf("got %s", got)
				}
			}
		})

		step(t, "the agent adds its lease, unless a header names another", func() {
			s, _ := f.newSessionAt(t, "hyperliquid")
			other, url := s.owner(), "http://"+s.startAgent().Addr().String()+"/x/api.hyperliquid.xyz/exchange"
			for _, step := range []struct {
				by           *session
				header, want string
			}{{s, "", `"resting"`}, {other, "", "not signed with the lease"}, {other, other.leaseText(), `"resting"`}} {
				time.Sleep(s.latency) // two credentials of one wallet would otherwise use the same nonce
				request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(step.by.signedOrder(time.Now())))
				must(t, err)
				request.Header = http.Header{"Content-Type": {"application/json"}, "Warder-Lease": {step.header}}
				response, err := memnet.Client(t).Do(request)
				must(t, err)
				got, err := io.ReadAll(response.Body)
				if must(t, errors.Join(err, response.Body.Close())); !strings.Contains(string(got), step.want) {
					t.Errorf("got %s, want %s", got, step.want)
				}
			}
		})

		step(t, "bot add checks the address", func() {
			u := f.newUserAt(t, "hyperliquid")
			key, err := stubexchange.NewKey()
			must(t, err)
			f.stubs["hyperliquid"].ReplaceKey(key)
			const add = "bot add wallet --out DIR/a --exchange hyperliquid --symbols BTC/USDC:USDC --budget 1000 --field api_key=env:api_key --field private_key=env:secret"
			address, privateKey := key.Wallet()
			u.env["api_key"], u.env["secret"] = "0x"+strings.Repeat("1", 40), privateKey
			u.refuse(add, "has not accepted the key", "approved API wallet")
			u.env["api_key"] = privateKey
			u.refuse(add, "must be the account's address")
			u.env["api_key"] = "0x" + strings.ToUpper(address[2:])
			u.run(add, `"walletAddress": "`+address, `"privateKey": "0x`, "!apiKey")
			u.run("lease create trading/wallet --context DIR/a/context.yaml", "warder agent run --lease hyperliquid=WARDERLEASE")
			const agent = "agent --context DIR/a/context.yaml --dir DIR/state --lease "
			u.refuse(agent+"hyperliquid=0x1234", "give its field api_key")
			u.refuse(agent+"hyperliqid=WARDERLEASE"+strings.Repeat("A", 40), "check the name")
		})
	})
}
