//go:build e2e

package e2e_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/testcluster"
)

// A bot that mistakes an unknown outcome for a refusal places its order again. ccxt must raise an error that leaves the outcome open.
func TestCcxtRecognizesUnknownOutcomes(t *testing.T) {
	t.Parallel()
	listed, err := testcluster.New(t, testcluster.Options{Nodes: 1}).Client.Leases.ListBrokers(t.Context(), &warderv1.ListBrokersRequest{})
	if err != nil {
		t.Fatal(err)
	}
	var responses []map[string]any
	for _, exchange := range listed.GetBrokers() {
		for _, host := range exchange.GetHosts() {
			var form gateway.UnknownForm
			if own := exchange.GetUnknownOutcome(); slices.Contains(own.GetHosts(), host) {
				form = gateway.UnknownForm{Status: int(own.GetStatus()), Body: own.GetBody()}
			}
			status, _, body := form.Response("Warder: the response did not arrive")
			if exchange.GetName() == "alpaca" && status == 504 {
				t.Errorf("%s: alpaca-py repeats an order after the status 504", host)
			}
			responses = append(responses, map[string]any{"host": host, "status": status, "body": string(body)})
		}
	}
	raised := errorsOfCcxt(t, responses)
	if len(raised) < len(listed.GetBrokers()) {
		t.Fatalf("ccxt knows only these hosts: %v", raised)
	}
	for where, name := range raised {
		got := slices.Contains([]string{"RequestTimeout", "ExchangeNotAvailable", "BadResponse", "NullResponse"}, name)
		if want := !strings.HasPrefix(where, "deepcoin "); got != want { // ccxt has no such error for Deepcoin, see docs/reference/libraries.md
			t.Errorf("%s: ccxt leaves the outcome open: got %t, want %t", where, got, want)
		}
	}
}

// After InvalidOrder for a stop-loss, freqtrade sells the position. So ccxt must raise InvalidNonce if only the bot's clock is wrong.
func TestCcxtRecognizesWrongClocks(t *testing.T) {
	t.Parallel()
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	var responses []map[string]any
	for _, name := range profiles.Names() {
		p, err := profiles.Get(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, host := range p.Hosts {
			request := wire.Request{Method: "POST", URL: "https://" + host + "/order"}
			const message = "Warder: invalid timestamp or validity period: the request is 1m30s old; at most 1m0s is allowed"
			status, body := p.RefusalResponse(request, broker.ErrClock, message)
			if _, usual := p.RefusalResponse(request, nil, message); !bytes.Equal(body, usual) {
				responses = append(responses, map[string]any{"host": host, "status": status, "body": string(body)})
			}
		}
	}
	raised := errorsOfCcxt(t, responses)
	if raised["binance api.binance.com"] == "" || raised["mexc api.mexc.com"] == "" {
		t.Errorf("Binance or MEXC has no error for a wrong clock: %v", raised)
	}
	// ccxt raises these errors for the exchanges' real responses too.
	exceptions := map[string]string{"papi.binance.com": "BadRequest", "gate": "AuthenticationError", "gateeu": "AuthenticationError", "coinbase": "AuthenticationError"}
	for where, got := range raised {
		exchange, host, _ := strings.Cut(where, " ")
		if got != "InvalidNonce" && got != cmp.Or(exceptions[host], exceptions[exchange], "InvalidNonce") {
			t.Errorf("%s: ccxt raises %s, want InvalidNonce", where, got)
		}
	}
}

// A bot takes any other error for an outage or a refusal: freqtrade then stops, or sells the position whose stop it could not place.
func TestCcxtRecognizesRateLimits(t *testing.T) {
	t.Parallel()
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	var responses []map[string]any
	for p := range profiles.All() {
		for _, host := range p.Hosts {
			status, _, body := p.RateLimitResponse("Warder: the rate limit of " + host + " is nearly used up: try again in 1s")
			responses = append(responses, map[string]any{"host": host, "status": status, "body": string(body)})
		}
	}
	raised := errorsOfCcxt(t, responses)
	if len(raised) < len(profiles.Names()) {
		t.Fatalf("ccxt knows only these hosts: %v", raised)
	}
	for where, name := range raised {
		got := name == "RateLimitExceeded" || name == "DDoSProtection"
		if want := !strings.HasPrefix(where, "deepcoin "); got != want { // ccxt has no such error for Deepcoin
			t.Errorf("%s: ccxt raises %s", where, name)
		}
	}
}

// errorsOfCcxt returns the names of the errors that ccxt raises for responses, by exchange and host.
func errorsOfCcxt(t *testing.T, responses []map[string]any) (raised map[string]string) {
	t.Helper()
	input, err := json.Marshal(responses)
	if err != nil {
		t.Fatal(err)
	}
	script := exec.Command("node", filepath.Join(clientsDir, "errors.mjs"))
	script.Stdin, script.Stderr = bytes.NewReader(input), os.Stderr
	output, err := script.Output()
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(output, &raised); err != nil {
		t.Fatalf("the script printed %s: %v", output, err)
	}
	return raised
}
