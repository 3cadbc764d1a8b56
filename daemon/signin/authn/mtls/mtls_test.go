package mtls_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"math/big"
	"net"
	"net/url"
	"sync"
	"testing"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/signin/authn/mtls"
)

const domain = "example.org"

var (
	noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)
	bot  = identity.Principal{Kind: identity.Workload, Namespace: identity.MustName("default"), Name: identity.MustName("bot")}
)

// identities is a registry in memory.
type identities struct {
	mu  sync.Mutex
	all map[identity.Principal]registry.Identity
}

func (p *identities) Lookup(who identity.Principal) (registry.Identity, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	found, ok := p.all[who]
	return found, ok
}

func (p *identities) put(i registry.Identity) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.all[i.Principal] = i
}

// world has a CA and a registered bot with a key.
type world struct {
	t             testing.TB
	rootKey       *ecdsa.PrivateKey
	root          *x509.Certificate
	key           *ecdsa.PrivateKey
	people        *identities
	pool          *x509.CertPool
	now           time.Time
	authenticator *mtls.Authenticator
}

func newWorld(t testing.TB) *world {
	t.Helper()
	w := &world{t: t, people: &identities{all: map[identity.Principal]registry.Identity{}}, key: newKey(t), rootKey: newKey(t), now: noon}
	w.root = w.certify(&x509.Certificate{
		NotAfter: noon.AddDate(10, 0, 0), IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign, PermittedURIDomains: []string{domain},
	}, nil, w.rootKey)
	w.trust(w.root)
	w.people.put(registry.Identity{Principal: bot, Keys: []registry.Key{{Hash: hashOf(t, w.key)}}, Epoch: 1, State: registry.Enabled})
	w.authenticator = mtls.New(mtls.Config{TrustDomain: domain, Roots: func() *x509.CertPool { return w.pool }, Registry: w.people, Clock: func() time.Time { return w.now }})
	return w
}

func (w *world) trust(roots ...*x509.Certificate) {
	w.pool = x509.NewCertPool()
	for _, root := range roots {
		w.pool.AddCert(root)
	}
}

func newKey(t testing.TB) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func hashOf(t testing.TB, key crypto.Signer) registry.KeyHash {
	t.Helper()
	spki, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		t.Fatal(err)
	}
	return sha256.Sum256(spki)
}

// leaf returns a valid certificate of the bot. Tests change it.
func leaf() *x509.Certificate {
	return &x509.Certificate{
		NotBefore: noon.Add(-time.Minute), NotAfter: noon.Add(time.Hour), URIs: []*url.URL{bot.SPIFFE(domain)},
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, BasicConstraintsValid: true,
	}
}

func (w *world) certify(template *x509.Certificate, parent *x509.Certificate, key crypto.Signer) *x509.Certificate {
	w.t.Helper()
	template.SerialNumber = big.NewInt(time.Now().UnixNano())
	if parent == nil {
		parent = template
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), w.rootKey)
	if err != nil {
		w.t.Fatal(err)
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		w.t.Fatal(err)
	}
	return certificate
}

// connection returns the evidence of a connection whose client presented these certificates.
func connection(chain ...*x509.Certificate) *mtls.Connection {
	return mtls.NewConnection(func() tls.ConnectionState { return tls.ConnectionState{PeerCertificates: chain} })
}

func (w *world) authenticate(connection *mtls.Connection) (access.Caller, error) {
	return w.authenticator.Authenticate(w.t.Context(), connection)
}

func TestAValidCertificateNamesItsCaller(t *testing.T) {
	w := newWorld(t)
	certificate := w.certify(leaf(), w.root, w.key)
	caller, err := w.authenticate(connection(certificate))
	if err != nil {
		t.Fatal(err)
	}
	if caller.Principal != bot || caller.CertificateHash != sha256.Sum256(certificate.Raw) || !caller.Certificate.Equal(certificate) {
		t.Errorf("the caller is %+v", caller)
	}
}

func TestInvalidCertificatesAreRefused(t *testing.T) {
	w := newWorld(t)
	uri := func(text string) []*url.URL {
		parsed, err := url.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		return []*url.URL{parsed}
	}
	for name, test := range map[string]struct {
		spoil func(*x509.Certificate)
		want  error
	}{
		"expired":            {func(c *x509.Certificate) { c.NotAfter = noon.Add(-time.Second) }, mtls.ErrExpired},
		"not yet valid":      {func(c *x509.Certificate) { c.NotBefore = noon.Add(time.Second) }, mtls.ErrNotYetValid},
		"no URI":             {func(c *x509.Certificate) { c.URIs, c.DNSNames = nil, []string{"bot"} }, mtls.ErrMalformed},
		"two URIs":           {func(c *x509.Certificate) { c.URIs = append(c.URIs, c.URIs[0]) }, mtls.ErrMalformed},
		"no names at all":    {func(c *x509.Certificate) { c.URIs = nil }, mtls.ErrMalformed},
		"of a node":          {func(c *x509.Certificate) { c.URIs = uri("spiffe://example.org/node/bot") }, mtls.ErrMalformed},
		"a name in capitals": {func(c *x509.Certificate) { c.URIs = uri("spiffe://example.org/ns/default/workload/Bot") }, mtls.ErrMalformed},
		"an empty fragment": {func(c *x509.Certificate) {
			c.URIs = []*url.URL{{Scheme: "spiffe", Host: domain, Path: bot.SPIFFE(domain).Path, RawFragment: "", ForceQuery: true}}
		}, mtls.ErrMalformed},
		"another trust domain": {func(c *x509.Certificate) { c.URIs = uri("spiffe://example.com/ns/default/workload/bot") }, mtls.ErrUnknownAuthority},
		"for servers":          {func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }, mtls.ErrMalformed},
		"for any use":          {func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageAny} }, mtls.ErrMalformed},
		"for no stated use":    {func(c *x509.Certificate) { c.ExtKeyUsage = nil }, mtls.ErrMalformed},
		"an authority": {func(c *x509.Certificate) {
			c.IsCA, c.KeyUsage = true, x509.KeyUsageCertSign|x509.KeyUsageDigitalSignature
		}, mtls.ErrMalformed},
		"an authority by name":  {func(c *x509.Certificate) { c.IsCA = true }, mtls.ErrMalformed},
		"for revocation lists":  {func(c *x509.Certificate) { c.KeyUsage |= x509.KeyUsageCRLSign }, mtls.ErrMalformed},
		"not for signatures":    {func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageKeyEncipherment }, mtls.ErrMalformed},
		"an unknown identity":   {func(c *x509.Certificate) { c.URIs = uri("spiffe://example.org/ns/default/workload/other") }, mtls.ErrUnknownIdentity},
		"another namespace's":   {func(c *x509.Certificate) { c.URIs = uri("spiffe://example.org/ns/other/workload/bot") }, mtls.ErrUnknownIdentity},
		"another kind's caller": {func(c *x509.Certificate) { c.URIs = uri("spiffe://example.org/ns/default/operator/bot") }, mtls.ErrUnknownIdentity},
	} {
		template := leaf()
		test.spoil(template)
		if caller, err := w.authenticate(connection(w.certify(template, w.root, w.key))); !errors.Is(err, test.want) || caller.Principal != (identity.Principal{}) {
			t.Errorf("%s: %v; want %v and nobody", name, err, test.want)
		}
	}
	good := w.certify(leaf(), w.root, w.key)
	for name, test := range map[string]struct {
		chain []*x509.Certificate
		want  error
	}{
		"no certificate": {nil, mtls.ErrNoCertificate},
		"a long chain":   {[]*x509.Certificate{good, good, good, good, good}, mtls.ErrMalformed},
		"another root":   {[]*x509.Certificate{newWorld(t).certify(leaf(), nil, newKey(t))}, mtls.ErrUnknownAuthority},
		"another key":    {[]*x509.Certificate{w.certify(leaf(), w.root, newKey(t))}, mtls.ErrWrongKey},
	} {
		if _, err := w.authenticate(connection(test.chain...)); !errors.Is(err, test.want) {
			t.Errorf("%s: %v; want %v", name, err, test.want)
		}
	}
	if _, err := w.authenticator.Authenticate(t.Context(), nil); !errors.Is(err, mtls.ErrNoCertificate) {
		t.Errorf("no connection: %v", err)
	}
}

// TestTheURIMustBeExact uses URIs that differ from the bot's, although net/url parses them to the same value.
func TestTheURIMustBeExact(t *testing.T) {
	w := newWorld(t)
	for _, text := range []string{"SPIFFE://example.org/ns/default/workload/bot", "spiffe://example.org/ns/default/workload/bot#"} {
		template := leaf()
		template.URIs = []*url.URL{{Opaque: text}} // encoded without changes
		certificate := w.certify(template, w.root, w.key)
		if got := certificate.URIs[0].String(); got != bot.SPIFFE(domain).String() {
			t.Fatalf("%q parses to %q, so the test proves nothing", text, got)
		}
		if _, err := w.authenticate(connection(certificate)); !errors.Is(err, mtls.ErrMalformed) {
			t.Errorf("%q: %v; want %v", text, err, mtls.ErrMalformed)
		}
	}
}

// TestEveryRequestIsChecked changes the time, the identity and the CA certificates between the requests of one connection.
func TestEveryRequestIsChecked(t *testing.T) {
	w := newWorld(t)
	open := connection(w.certify(leaf(), w.root, w.key))
	known, _ := w.people.Lookup(bot)
	expect := func(name string, now time.Time, want error) {
		t.Helper()
		w.now = now
		if _, err := w.authenticate(open); !errors.Is(err, want) || !open.Verified() {
			t.Errorf("%s: %v; want %v", name, err, want)
		}
	}
	expect("first request", noon, nil)
	expect("in the last second of the certificate", noon.Add(time.Hour), nil)
	expect("after its expiry", noon.Add(time.Hour+1), mtls.ErrExpired)
	expect("before its validity period", noon.Add(-time.Hour), mtls.ErrNotYetValid)
	changed := known
	changed.State = registry.Disabled
	w.people.put(changed)
	expect("disabled", noon, mtls.ErrDisabled)
	changed.State, changed.Keys = registry.Enabled, nil
	w.people.put(changed)
	expect("keys removed", noon, mtls.ErrWrongKey)
	changed.Keys = []registry.Key{{Hash: hashOf(t, newKey(t))}}
	w.people.put(changed)
	expect("another key registered", noon, mtls.ErrWrongKey)
	changed.Keys = append(changed.Keys, known.Keys...)
	w.people.put(changed)
	expect("both keys registered", noon, nil)
	delete(w.people.all, bot)
	expect("identity deleted", noon, mtls.ErrUnknownIdentity)
	w.people.put(known)

	other := newWorld(t).root
	w.trust(w.root, other)
	expect("a CA added", noon, nil)
	w.trust(other)
	expect("its CA removed", noon, mtls.ErrExpired)
	w.pool = nil
	expect("no CA known", noon, mtls.ErrExpired)
	w.trust(w.root)
	expect("its CA added again", noon, nil)
}

// TestStrangersDoNotLearnWhoIsDisabled checks that only a caller with a key of the identity learns that the identity is disabled.
func TestStrangersDoNotLearnWhoIsDisabled(t *testing.T) {
	w := newWorld(t)
	stranger := connection(w.certify(leaf(), w.root, newKey(t))) // its key is not registered
	known, _ := w.people.Lookup(bot)
	known.State = registry.Disabled
	w.people.put(known)
	_, disabled := w.authenticate(stranger)
	delete(w.people.all, bot)
	_, unknown := w.authenticate(stranger)
	if disabled == nil || unknown == nil || disabled.Error() != unknown.Error() {
		t.Errorf("disabled: %v; unknown: %v; want the same", disabled, unknown)
	}
}

// TestOverTLS authenticates real connections with certificates of package pki, also on a resumed session after a revocation.
func TestOverTLS(t *testing.T) {
	now := time.Now()
	ca, err := pki.NewCA(domain, "test", now)
	if err != nil {
		t.Fatal(err)
	}
	request := func(key crypto.Signer) []byte {
		der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
		if err != nil {
			t.Fatal(err)
		}
		return der
	}
	clientKey, serverKey := newKey(t), newKey(t)
	client, err := ca.Issue(request(clientKey), bot, time.Hour, now)
	if err != nil {
		t.Fatal(err)
	}
	server, err := ca.IssueNode(request(serverKey), "n1", []string{"localhost"}, [32]byte{}, now)
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(ca.PEM())
	all := &identities{all: map[identity.Principal]registry.Identity{}}
	known := registry.Identity{Principal: bot, Keys: []registry.Key{{Hash: client.Key}}, State: registry.Enabled}
	all.put(known)
	authenticator := mtls.New(mtls.Config{TrustDomain: domain, Roots: func() *x509.CertPool { return pool }, Registry: all, Clock: time.Now})

	serverConfig := &tls.Config{
		MinVersion: tls.VersionTLS13, ClientAuth: tls.RequireAnyClientCert,
		Certificates: []tls.Certificate{{Certificate: [][]byte{server.DER}, PrivateKey: serverKey}},
	}
	clientConfig := &tls.Config{
		MinVersion: tls.VersionTLS13, RootCAs: pool, ServerName: "localhost", ClientSessionCache: tls.NewLRUClientSessionCache(1),
		Certificates: []tls.Certificate{{Certificate: [][]byte{client.DER}, PrivateKey: clientKey}},
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	connect := func() tls.ConnectionState {
		t.Helper()
		accepted := make(chan *tls.Conn, 1)
		go func() {
			defer close(accepted)
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			serving := tls.Server(conn, serverConfig)
			if _, err := serving.Write([]byte("x")); err == nil { // it brings the session ticket
				accepted <- serving
			}
		}()
		dialled, err := tls.Dial("tcp", listener.Addr().String(), clientConfig)
		if err != nil {
			t.Fatal(err)
		}
		defer dialled.Close()
		if _, err := dialled.Read(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
		serving, ok := <-accepted
		if !ok {
			t.Fatal("the server refused the connection")
		}
		defer serving.Close()
		return serving.ConnectionState()
	}
	authenticate := func(state tls.ConnectionState) error {
		_, err := authenticator.Authenticate(t.Context(), connection(state.PeerCertificates...))
		return err
	}
	if err := authenticate(connect()); err != nil {
		t.Fatal(err)
	}
	resumed := connect()
	if !resumed.DidResume {
		t.Fatal("the second connection does not resume the first, so the test proves nothing")
	}
	if err := authenticate(resumed); err != nil {
		t.Errorf("resumed: %v", err)
	}
	known.Keys = nil
	all.put(known)
	if err := authenticate(connect()); !errors.Is(err, mtls.ErrWrongKey) {
		t.Errorf("resumed after a revocation: %v; want %v", err, mtls.ErrWrongKey)
	}
	pool = x509.NewCertPool()
	clientConfig.RootCAs = x509.NewCertPool()
	clientConfig.RootCAs.AppendCertsFromPEM(ca.PEM())
	if err := authenticate(connect()); !errors.Is(err, mtls.ErrUnknownAuthority) {
		t.Errorf("after the roots changed: %v; want %v", err, mtls.ErrUnknownAuthority)
	}
}

// TestLaterRequestsAllocateNothing checks the cost of authentication on an open connection.
func TestLaterRequestsAllocateNothing(t *testing.T) {
	w := newWorld(t)
	open := connection(w.certify(leaf(), w.root, w.key))
	if n := testing.AllocsPerRun(100, func() { _, _ = w.authenticate(open) }); n != 0 {
		t.Errorf("a request has %v allocations", n)
	}
}

func BenchmarkAuthenticate(b *testing.B) {
	w := newWorld(b)
	certificate := w.certify(leaf(), w.root, w.key)
	open := connection(certificate)
	for name, next := range map[string]func() *mtls.Connection{
		"new connection":  func() *mtls.Connection { return connection(certificate) },
		"open connection": func() *mtls.Connection { return open },
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := w.authenticate(next()); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
