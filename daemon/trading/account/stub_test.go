package account_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/account"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// stubAccount is a client for an account at a simulated exchange.
type stubAccount struct {
	account.Client
	stub  *stubexchange.Server
	books *engine.Account
	// replaced has the answers to the requests whose URLs contain a text.
	replaced map[string]fixedAnswer
}

type fixedAnswer struct {
	status int
	body   string
}

// openStub returns an account whose key is valid in only one environment of the exchange.
func openStub(t *testing.T, exchange, environment string) stubAccount {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	key, err := stubexchange.NewKey()
	must(err)
	stub, err := stubexchange.New(key)
	must(err)
	stub.SetEnvironment(exchange, environment)
	profiles, err := catalog.Builtin()
	must(err)
	profile, err := profiles.Get(exchange)
	must(err)
	site, err := profile.Environment(environment)
	must(err)
	secrets := map[string][]byte{"api_key": []byte(key.ID), "secret": []byte(key.Secret)}
	if _, hasPassphrase := profile.SecretFields["passphrase"]; hasPassphrase {
		secrets["passphrase"] = []byte(key.Passphrase)
	}
	if profile.NamesAccount() {
		secrets[secretfield.AccountID] = []byte(stubexchange.AccountID(exchange))
		if delete(secrets, "secret"); len(profile.Logins) > 0 {
			secrets["secret"], secrets["access_token"] = []byte(key.Secret), []byte(stub.Logins(exchange).Issue())
		}
	}
	if exchange == "coinbase" {
		secrets = map[string][]byte{"api_key": []byte(key.ID), "ed25519_seed": []byte(key.Secret)}
	}
	if exchange == "hyperliquid" {
		address, private := key.Wallet()
		secrets = map[string][]byte{"api_key": []byte(address), "private_key": []byte(private)}
	}
	fields, err := profile.DecodeFields(secrets)
	must(err)
	replaced := map[string]fixedAnswer{}
	send := func(ctx context.Context, call broker.LeasedCall) (int, []byte, error) {
		time.Sleep(time.Millisecond) // each nonce must be higher than the last
		signed, err := call.Resign(fields, time.Now())
		if err != nil {
			return 0, nil, err
		}
		for part, answer := range replaced {
			if strings.Contains(signed.URL, part) {
				return answer.status, []byte(answer.body), nil
			}
		}
		request, err := http.NewRequestWithContext(ctx, signed.Method, signed.URL, bytes.NewReader(signed.Body))
		if err != nil {
			return 0, nil, err
		}
		request.Header = signed.Header
		response, err := stub.RoundTrip(request)
		if err != nil {
			return 0, nil, err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		return response.StatusCode, signed.RedactBody(body), err
	}
	symbols, err := accountspec.ReadSymbolIDs(profile.SymbolIDs, site, func(r wire.Request) ([]byte, error) {
		response, err := stub.RoundTrip(httptest.NewRequestWithContext(t.Context(), r.Method, r.URL, bytes.NewReader(r.Body)))
		if err != nil {
			return nil, err
		}
		defer response.Body.Close()
		return io.ReadAll(response.Body)
	})
	must(err)
	lookup := func(context.Context, *broker.Profile, *wire.Environment) trade.SymbolLookup {
		return func(key trade.ListedSymbol) (trade.ListedSymbol, error) { return symbols[key], nil }
	}
	return stubAccount{account.Client{Profile: profile, Environment: site, Send: send, Clock: time.Now, Symbols: lookup}, stub, stub.Account(exchange), replaced}
}

// place places an order as the account's owner, and returns its ID.
func (x stubAccount) place(t *testing.T, market, symbol string, o engine.Order) string {
	t.Helper()
	var err error
	if o.Instrument, err = x.books.Instrument(market, symbol); err != nil {
		t.Fatal(err)
	}
	if o, err = x.books.Place(o); err != nil {
		t.Fatal(err)
	}
	return strconv.Itoa(o.ID)
}

// wantPositions checks the sides and sizes of the positions, such as "buy 2". want must be sorted.
func (x stubAccount) wantPositions(t *testing.T, want ...string) {
	t.Helper()
	positions, err := x.Positions(t.Context(), account.Filter{})
	var got []string
	for _, p := range positions {
		got = append(got, fmt.Sprintf("%s %g", p.Side, p.Qty.Float64()))
	}
	if slices.Sort(got); err != nil || !slices.Equal(got, want) {
		t.Errorf("got the positions %q, %v; want %q", got, err, want)
	}
}
