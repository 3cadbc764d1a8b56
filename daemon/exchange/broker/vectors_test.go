package broker_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
)

// builtin is loaded once, because compiling all profiles takes long under the race detector.
var builtin = sync.OnceValues(catalog.Builtin)

func registry(t testing.TB) *catalog.Registry {
	t.Helper()
	r, err := builtin()
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func profile(t testing.TB, name string) *broker.Profile {
	t.Helper()
	p, err := registry(t).Get(name)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// parsedVectors has the vectors of each file that a test has read.
var parsedVectors sync.Map

// readVectors reads a file of test vectors. All tests share their maps.
func readVectors(t testing.TB, file string) []broker.Vector {
	t.Helper()
	if list, isParsed := parsedVectors.Load(file); isParsed {
		return slices.Clone(list.([]broker.Vector))
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var list []broker.Vector
	if err := json.Unmarshal(text, &list); err != nil {
		t.Fatal(err)
	}
	parsedVectors.Store(file, slices.Clone(list))
	return list
}

// readOrders reads the vectors of each profile.
func readOrders(t testing.TB) []broker.Vector {
	t.Helper()
	files, err := filepath.Glob("../profiles/*/vectors.json")
	if err != nil || len(files) == 0 {
		t.Fatalf("no profile has vectors: %v", err)
	}
	var list []broker.Vector
	for _, file := range files {
		list = append(list, readVectors(t, file)...)
	}
	return list
}

// testdata/resign.json and each profile's vectors.json have requests that independent clients signed for each broker. Warder must produce the same
// signatures.
func TestResignVectors(t *testing.T) {
	tested := map[any]bool{}
	for i, v := range append(readVectors(t, "testdata/resign.json"), readOrders(t)...) {
		call, err := registry(t).CheckVector(v)
		if err != nil {
			t.Errorf("vector %d of %s (%s): %v", i, v.Broker, v.Variant, err)
			continue
		}
		tested[call.PolicyContext()["broker"]] = true
	}
	for _, name := range registry(t).Names() {
		if len(profile(t, name).Schemes) > 0 && !tested[name] {
			t.Errorf("no vector tests the signatures of %s", name)
		}
	}
}

// Verify must refuse a request if any byte of its query or body, its API key or its signature was changed after signing.
func TestVerifyRefusesChangedRequests(t *testing.T) {
	list := append(readVectors(t, "testdata/resign.json"), readOrders(t)...)
	names := map[string]map[string]string{
		"binance":         {"api_key": "apiKey", "secret": "secret"},
		"binance#ed25519": {"api_key": "apiKey", "ed25519_key": "secret"},
	}
	changes := 0
	for _, v := range list {
		fields, ok := names[v.Broker]
		if invented := v.Order == nil && v.Inbound.Body != nil; !ok || invented { // no endpoint allows the invented parameters of some vectors
			continue
		}
		lease, credential := vectorFields(t, v.Lease, fields), vectorFields(t, v.Credential, fields)
		now := time.UnixMilli(v.NowMS)
		resign := func(r wire.Request) error {
			call, err := profile(t, "binance").Parse(r)
			if err != nil {
				return err
			}
			_, err = call.VerifyAndResign(lease, credential, now)
			return err
		}
		in := v.Inbound.Request()
		if err := resign(in); err != nil {
			t.Fatalf("Verify refuses the original request: %v", err)
		}
		query := strings.IndexByte(in.URL, '?') + 1
		for i := range in.Body {
			changed := in
			changed.Body = slices.Clone(in.Body)
			changed.Body[i] ^= 1
			changes++
			if resign(changed) == nil {
				t.Fatalf("%s: Verify accepts the request after byte %d of the body was changed", v.Broker, i)
			}
		}
		for i := query; query > 0 && i < len(in.URL); i++ {
			changed := in
			changed.URL = in.URL[:i] + string(in.URL[i]^1) + in.URL[i+1:]
			changes++
			if in.URL[i] < 0x80 && resign(changed) == nil {
				t.Fatalf("%s: Verify accepts the request after byte %d of the URL was changed", v.Broker, i)
			}
		}
		other := in
		other.Header = in.Header.Clone()
		other.Header.Set("X-MBX-APIKEY", "LEASE-other")
		if err := resign(other); !errors.Is(err, wire.ErrLease) {
			t.Errorf("a request with the API key of another lease: got %v, want %v", err, wire.ErrLease)
		}
		lease, credential = credential, lease
		if err := resign(in); !errors.Is(err, wire.ErrLease) {
			t.Errorf("a request that was signed with another lease: got %v, want %v", err, wire.ErrLease)
		}
	}
	if changes < 1000 {
		t.Errorf("only %d changed requests were tested", changes)
	}
}

func vectorFields(t *testing.T, given, names map[string]string) *secretfield.Fields {
	t.Helper()
	m := map[string]string{}
	for field, name := range names {
		m[field] = given[name]
	}
	return binanceFields(t, m)
}

// Check must refuse an invalid vector. The error must not contain URLs or values of headers, which can be secret.
func TestCheckRefusesInvalidVectors(t *testing.T) {
	list := readVectors(t, "testdata/resign.json")
	otherKey := list[0]
	otherKey.Outbound.Headers = map[string]string{"X-MBX-APIKEY": "canary", "Content-Type": otherKey.Outbound.Headers["Content-Type"]}
	unknown := list[0]
	unknown.Broker = "nobody"
	otherURL := list[slices.IndexFunc(list, func(v broker.Vector) bool { return v.Broker == "coinbase#es256" })]
	otherURL.Outbound.URL += "x"
	for _, v := range []broker.Vector{otherKey, unknown, otherURL} {
		if _, err := registry(t).CheckVector(v); err == nil || strings.Contains(err.Error(), "canary") || strings.Contains(err.Error(), "://") {
			t.Errorf("%s: got %v; want an error without URLs and keys", v.Broker, err)
		}
	}
}
