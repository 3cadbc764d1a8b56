package broker_test

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
)

// changedRequests returns variants of a signed request. The map's key says in which parts they differ from the original.
func changedRequests(s receivedRequest) map[broker.RequestParts][]receivedRequest {
	out := map[broker.RequestParts][]receivedRequest{}
	add := func(parts broker.RequestParts, change func(*receivedRequest)) {
		other := s
		change(&other)
		if parts&broker.PartBody != 0 && other.method == "GET" && other.body != "" {
			return // the exchange does not read this body
		}
		out[parts] = append(out[parts], other)
	}
	methods := []string{"GET", "POST", "PUT", "PATCH", "DELETE"}
	for _, method := range methods {
		if method != s.method {
			add(broker.PartMethod, func(o *receivedRequest) { o.method = method })
		}
	}
	add(broker.PartHost, func(o *receivedRequest) { o.host = "other." + o.host })
	add(broker.PartPath, func(o *receivedRequest) { o.path = "/api/withdraw" })
	add(broker.PartPath, func(o *receivedRequest) { o.path = s.path[:strings.LastIndexByte(s.path, '/')] })
	add(broker.PartQuery, func(o *receivedRequest) { o.query, o.hasQuery = strings.Trim(o.query+"&more=1", "&"), true })
	for i := range s.query {
		add(broker.PartQuery, func(o *receivedRequest) { o.query = s.query[:i] + string(s.query[i]^1) + s.query[i+1:] })
		add(broker.PartQuery, func(o *receivedRequest) { o.query = s.query[:i] })
	}
	if s.body == "" {
		add(broker.PartBody, func(o *receivedRequest) { o.body = "more=1" })
		add(broker.PartBody, func(o *receivedRequest) { o.body = `{"more":1}` })
	}
	for i := range s.body {
		add(broker.PartBody, func(o *receivedRequest) { o.body = s.body[:i] + string(s.body[i]^1) + s.body[i+1:] })
	}
	// If query and body are signed as one string, text can be moved between them, also by changing the method.
	border := broker.PartQuery | broker.PartBody
	whole := s.query + s.body
	for i := 0; i <= len(whole); i++ {
		for _, method := range methods {
			if i != len(s.query) {
				add(border, func(o *receivedRequest) { o.method, o.query, o.hasQuery, o.body = method, whole[:i], true, whole[i:] })
			}
		}
	}
	return out
}

// showsSecret reports whether a signed request contains the secret, as it is or in HTTP basic authentication.
func showsSecret(s receivedRequest, secret string) bool {
	user, password, _ := (&http.Request{Header: s.header}).BasicAuth()
	return strings.Contains(fmt.Sprint(s, user, password), secret)
}

// Each profile must declare exactly the parts that its exchange's signature covers. The test changes every part of a signed
// request in turn. A part is covered if the exchange refuses every change of it.
//
//suite:norace
func TestSignatureCoverage(t *testing.T) {
	k := newKeys(t)
	fields := map[string][]byte{"api_key": []byte(testKey), "passphrase": []byte(testPassphrase), "client_id": []byte("12345"), "user_id": []byte("12345"), "secret": []byte(testSecret),
		"ed25519_key": []byte(pemKey(t, k.ed25519)), "rsa_key": []byte(pemKey(t, k.rsa)), "ec_key": []byte(pemKey(t, k.p256)), "ed25519_seed": []byte(b64(k.ed25519.Seed())),
		"orderly_secret": secretfield.EncodeBase58([32]byte(k.ed25519.Seed())), "account_id": []byte("0x1234"), "app_id": []byte("4711")}
	fields["device_id"] = []byte(testSecret)
	fields["username"], fields["password"] = []byte("user"), []byte(testPassphrase)
	tested := map[string]bool{}
	for _, x := range append(exchanges(), stockBrokers()...) {
		t.Run(x.profile+"/"+x.scheme, func(t *testing.T) {
			p := profile(t, x.profile)
			secretField := cmp.Or(x.field, "secret")
			given := map[string][]byte{"api_key": fields["api_key"]}
			for _, name := range []string{"passphrase", "client_id", "user_id", "account_id", "app_id", secretField} {
				if _, ok := p.SecretFields[name]; ok {
					given[name] = fields[name]
				}
			}
			if len(p.Logins) > 0 {
				for name := range p.SecretFields {
					given[name] = fields[name]
				}
				for name := range p.Logins[0].Tokens {
					given[name] = []byte(testSecret)
				}
				given[secretField] = []byte(testSecret)
			}
			if p.UsesWallet() {
				given = walletFields()
			}
			credential, err := p.DecodeFields(given)
			if err != nil {
				t.Fatal(err)
			}
			covered := broker.PartMethod | broker.PartHost | broker.PartPath | broker.PartQuery | broker.PartBody
			declared, shows := covered, false
			for _, request := range x.requests {
				call, err := p.Parse(request)
				if err != nil {
					t.Fatal(err)
				}
				if got := call.Scheme(credential); got != x.scheme {
					t.Fatalf("the scheme %s signs the request, want %s", got, x.scheme)
				}
				signed, err := call.Sign(credential, testTime())
				if err != nil {
					t.Fatal(err)
				}
				signedRequest := newReceivedRequest(signed)
				if !x.verify(signedRequest, k) {
					t.Fatalf("the exchange refuses the request that Warder signed: %+v", signedRequest)
				}
				declared &= call.Covers()
				shows = shows || call.ContainsSecret()
				if showsSecret(signedRequest, string(given[secretField])) != call.ContainsSecret() {
					t.Errorf("the profile declares contains_secret: %v, but the signed request shows the opposite", call.ContainsSecret())
				}
				for parts, list := range changedRequests(signedRequest) {
					if slices.ContainsFunc(list, func(other receivedRequest) bool { return x.verify(other, k) }) {
						covered &^= parts
					}
				}
			}
			if covered != declared {
				t.Errorf("the exchange's signature covers %v, the profile declares %v", covered.Names(), declared.Names())
			}
			tested[x.profile+"/"+x.scheme] = true
		})
	}
	for _, name := range registry(t).Names() {
		for _, scheme := range profile(t, name).Schemes {
			if !tested[name+"/"+scheme.Name] {
				t.Errorf("no test checks what the signature of %s/%s covers", name, scheme.Name)
			}
		}
	}
}

// The table in docs/reference/exchanges.md must match what every profile declares.
func TestDocumentedCoverage(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/exchanges.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range registry(t).Names() {
		p := profile(t, name)
		if len(p.Schemes) == 0 {
			continue
		}
		covers := strings.Join(p.Schemes[0].Covers.Names(), ", ")
		if covers == "" {
			covers = "nothing"
		}
		if row := regexp.MustCompile("(?m)^\\|[^|]* `" + name + "`[^|]*\\| " + covers); !row.Match(page) {
			t.Errorf("docs/reference/exchanges.md has no row for %s that covers %s", name, covers)
		}
	}
}

// parseWith loads a profile and parses a request with it.
func parseWith(t *testing.T, profile string, r wire.Request) *broker.Call {
	t.Helper()
	p, err := broker.Load([]byte(profile))
	if err != nil {
		t.Fatal(err)
	}
	call, err := p.Parse(r)
	if err != nil {
		t.Fatal(err)
	}
	return call
}

// Which of two schemes signs a request depends on the credential. A part is covered only if both schemes cover it. The signed request
// may contain the secret if one of the schemes puts it there.
func TestCoverageOfTwoSchemes(t *testing.T) {
	const another = `schemes:
  - name: another
    needs: [key]
    signature_covers: [method]
    contains_secret: true
    place: [{at: "header:X-Key", value: cred('api_key')}]`
	for text, open := range map[string]bool{small: false, strings.Replace(small, "schemes:", another, 1): true} {
		call := parseWith(t, text, getRequest("api.small.example/a"))
		if path := call.UnsignedParts()&broker.PartPath != 0; path != open || call.ContainsSecret() != open {
			t.Errorf("path uncovered: %v, request contains the secret: %v; want both %v", path, call.ContainsSecret(), open)
		}
	}
}

// Some brokers sign the decoded query. Then s=A%26x=1 can be sent as s=A&x=1, which adds a parameter.
func TestEscapedSeparatorsAreNotCovered(t *testing.T) {
	text := strings.Replace(small, "signature_covers: [method, path]", "signature_covers: [method, path, query]", 1)
	for query, want := range map[string]broker.RequestParts{"s=A": 0, "s=A%26x%3D1": broker.PartQuery, "s=A%3d": broker.PartQuery} {
		if got := parseWith(t, text, getRequest("api.small.example/a?"+query)).UnsignedParts(); got != want {
			t.Errorf("%s: UncoveredParts returned %v, want %v", query, got.Names(), want.Names())
		}
	}
}

// Some brokers read the name of the method from the body. If the signature does not cover the body, a signed read can be changed into any
// other request.
func TestMethodInTheBodyMustBeCovered(t *testing.T) {
	text := strings.Replace(small, "\nschemes:", "\nrpc_method: /method\nschemes:", 1) + "  - {methods: [POST], paths: [/rpc], rpc_methods: [get], class: read}\n"
	call := parseWith(t, text, postRequest("api.small.example/rpc", "json", `{"method":"get"}`))
	if call.UnsignedParts() != broker.PartBody {
		t.Errorf("UncoveredParts returned %v, want the body", call.UnsignedParts().Names())
	}
}

// A signature is also valid at the profile's other hosts, unless it covers the host.
func TestContextsAtOtherHosts(t *testing.T) {
	hosts := strings.Replace(small, "[api.small.example]", "[api.small.example, test.small.example]", 1)
	for text, want := range map[string]int{hosts: 1, strings.Replace(hosts, "signature_covers: [", "signature_covers: [host, ", 1): 0} {
		call := parseWith(t, text, getRequest("api.small.example/a"))
		if others := call.CrossHostPolicyContexts(); len(others) != want || want > 0 && others[0]["host"] != "test.small.example" {
			t.Errorf("got %v; want %d hosts", others, want)
		}
	}
}
