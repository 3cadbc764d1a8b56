package pki_test

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"math/big"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/base/identity"
	"warder/keystore/keyring"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

const domain = "example.org"

var (
	noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)
	bot  = identity.Principal{Kind: identity.Workload, Namespace: identity.MustName("default"), Name: identity.MustName("bot")}
)

func newCA(t testing.TB) *pki.CA {
	t.Helper()
	ca, err := pki.NewCA(domain, "test", noon)
	if err != nil {
		t.Fatal(err)
	}
	return ca
}

func newKey(t testing.TB) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// newCSR returns a CSR that asks for everything that a CSR can ask for.
func newCSR(t testing.TB, key crypto.Signer) []byte {
	t.Helper()
	template := &x509.CertificateRequest{
		Subject: pkix.Name{CommonName: "root", Organization: []string{"admins"}}, DNSNames: []string{"*"}, IPAddresses: []net.IP{{127, 0, 0, 1}},
		EmailAddresses: []string{"root@example.org"}, URIs: []*url.URL{{Scheme: "spiffe", Host: domain, Path: "/ns/default/operator/root"}},
		ExtraExtensions: []pkix.Extension{{Id: []int{2, 5, 29, 19}, Critical: true, Value: []byte{0x30, 3, 1, 1, 0xff}}},
	}
	der, err := x509.CreateCertificateRequest(rand.Reader, template, key)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

func parse(t testing.TB, der []byte) *x509.Certificate {
	t.Helper()
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return certificate
}

func verify(ca *pki.CA, certificate *x509.Certificate, usage x509.ExtKeyUsage, now time.Time) error {
	pool := x509.NewCertPool()
	pool.AddCert(ca.Certificate())
	_, err := certificate.Verify(x509.VerifyOptions{Roots: pool, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{usage}})
	return err
}

func TestCACertificate(t *testing.T) {
	root := newCA(t).Certificate()
	if !root.IsCA || root.MaxPathLen != -1 || root.KeyUsage != x509.KeyUsageCertSign|x509.KeyUsageCRLSign || len(root.PermittedURIDomains) != 1 {
		t.Errorf("the CA certificate has unexpected constraints: CA %v, path length %v, usage %v, permitted domains %v", root.IsCA, root.MaxPathLen, root.KeyUsage, root.PermittedURIDomains)
	}
	if root.PublicKey.(*ecdsa.PublicKey).Curve != elliptic.P256() || root.NotAfter.Sub(noon) != pki.RootTTL {
		t.Errorf("the CA has an unexpected key or lifetime: key %T, expires at %s", root.PublicKey, root.NotAfter)
	}
	if _, err := pki.NewCA("Example.org", "x", noon); !errors.Is(err, identity.ErrTrustDomain) {
		t.Errorf("creating a CA for a trust domain in capitals: got %v, want %v", err, identity.ErrTrustDomain)
	}
}

func TestCertificateContainsOnlyThePublicKeyOfTheCSR(t *testing.T) {
	ca, key := newCA(t), newKey(t)
	issued, err := ca.Issue(newCSR(t, key), bot, time.Hour, noon)
	if err != nil {
		t.Fatal(err)
	}
	certificate := parse(t, issued.DER)
	if !key.PublicKey.Equal(certificate.PublicKey) {
		t.Error("the certificate has another public key")
	}
	names := len(certificate.DNSNames) + len(certificate.IPAddresses) + len(certificate.EmailAddresses) + len(certificate.Subject.Names)
	if certificate.IsCA || names != 0 || len(certificate.URIs) != 1 || certificate.URIs[0].String() != "spiffe://example.org/ns/default/workload/bot" {
		t.Errorf("the certificate has fields of the CSR: CA %v, subject %v, URIs %v, %d other names", certificate.IsCA, certificate.Subject, certificate.URIs, names)
	}
	if len(certificate.ExtKeyUsage) != 1 || certificate.ExtKeyUsage[0] != x509.ExtKeyUsageClientAuth || certificate.KeyUsage != x509.KeyUsageDigitalSignature {
		t.Errorf("usages: got %v and %v, want client authentication and digital signature", certificate.ExtKeyUsage, certificate.KeyUsage)
	}
	if len(certificate.SubjectKeyId) == 0 || !bytes.Equal(certificate.AuthorityKeyId, ca.Certificate().SubjectKeyId) {
		t.Errorf("key identifiers: got subject %x and authority %x, want a subject and the CA's", certificate.SubjectKeyId, certificate.AuthorityKeyId)
	}
	if certificate.SerialNumber.Sign() <= 0 || certificate.SerialNumber.BitLen() < 64 || issued.Serial != certificate.SerialNumber.Text(16) {
		t.Errorf("serial number: got %s, want a positive number of at least 64 bits", certificate.SerialNumber)
	}
	if want := sha256.Sum256(certificate.RawSubjectPublicKeyInfo); issued.Key != want {
		t.Errorf("key hash: got %x, want %x", issued.Key, want)
	}
	if err := verify(ca, certificate, x509.ExtKeyUsageClientAuth, noon); err != nil {
		t.Error(err)
	}
	if err := verify(ca, certificate, x509.ExtKeyUsageServerAuth, noon); err == nil {
		t.Error("a client certificate is valid for a server")
	}
	if err := verify(newCA(t), certificate, x509.ExtKeyUsageClientAuth, noon); err == nil {
		t.Error("the certificate is valid under another CA")
	}
}

func TestAllowedKeyTypes(t *testing.T) {
	ca := newCA(t)
	_, edwards, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	curve := func(c elliptic.Curve) crypto.Signer { key, _ := ecdsa.GenerateKey(c, rand.Reader); return key }
	t.Setenv("GODEBUG", "rsa1024min=0")
	small, err := rsa.GenerateKey(rand.Reader, 1024)
	if err != nil {
		t.Fatal(err)
	}
	ordinary, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		key  crypto.Signer
		good bool
	}{
		"P-256": {curve(elliptic.P256()), true}, "P-384": {curve(elliptic.P384()), true}, "Ed25519": {edwards, true}, "RSA-2048": {ordinary, true},
		"P-224": {curve(elliptic.P224()), false}, "P-521": {curve(elliptic.P521()), false}, "RSA-1024": {small, false},
	} {
		issued, err := ca.Issue(newCSR(t, test.key), bot, time.Hour, noon)
		if test.good != (err == nil) || !test.good && (!errors.Is(err, pki.ErrRequest) || issued.DER != nil) {
			t.Errorf("%s: got %v; want a certificate: %v", name, err, test.good)
		}
	}
}

// TestRSAKeyWithASmallExponentIsRefused generates a valid RSA key with the exponent 3, because the standard library cannot.
func TestRSAKeyWithASmallExponentIsRefused(t *testing.T) {
	three, one := big.NewInt(3), big.NewInt(1)
	less := func(n *big.Int) *big.Int { return new(big.Int).Sub(n, one) }
	var primes []*big.Int
	for len(primes) < 2 {
		prime, err := rand.Prime(rand.Reader, 1024)
		if err != nil {
			t.Fatal(err)
		}
		if new(big.Int).Mod(less(prime), three).Sign() != 0 { // otherwise 3 has no inverse
			primes = append(primes, prime)
		}
	}
	key := &rsa.PrivateKey{N: new(big.Int).Mul(primes[0], primes[1]), E: 3, Primes: primes}
	key.D = new(big.Int).ModInverse(three, new(big.Int).Mul(less(primes[0]), less(primes[1])))
	if _, err := newCA(t).Issue(newCSR(t, key), bot, time.Hour, noon); !errors.Is(err, pki.ErrRequest) {
		t.Errorf("got %v, want %v", err, pki.ErrRequest)
	}
}

func TestInvalidRequestsAreRefused(t *testing.T) {
	ca, good := newCA(t), newCSR(t, newKey(t))
	for i := range good { // the signature covers every byte
		changed := bytes.Clone(good)
		changed[i] ^= 1
		if _, err := ca.Issue(changed, bot, time.Hour, noon); !errors.Is(err, pki.ErrRequest) {
			t.Fatalf("a CSR whose byte %d was changed: got %v, want %v", i, err, pki.ErrRequest)
		}
	}
	for name, csr := range map[string][]byte{"nothing": nil, "trailing": append(bytes.Clone(good), 0), "huge": make([]byte, 1<<20), "PEM": []byte("-----BEGIN")} {
		if _, err := ca.Issue(csr, bot, time.Hour, noon); !errors.Is(err, pki.ErrRequest) {
			t.Errorf("%s: got %v, want %v", name, err, pki.ErrRequest)
		}
	}
	for _, ttl := range []time.Duration{0, -time.Hour, time.Second, pki.MaxTTL + 1} {
		if _, err := ca.Issue(good, bot, ttl, noon); !errors.Is(err, pki.ErrRequest) {
			t.Errorf("validity period %s: got %v, want %v", ttl, err, pki.ErrRequest)
		}
	}
	for _, principal := range []identity.Principal{{}, {Kind: identity.Workload}, {Kind: identity.Node, Namespace: bot.Namespace, Name: bot.Name}} {
		if _, err := ca.Issue(good, principal, time.Hour, noon); !errors.Is(err, pki.ErrRequest) {
			t.Errorf("principal %v: got %v, want %v", principal, err, pki.ErrRequest)
		}
	}
}

func TestCertificatesExpireNoLaterThanTheCA(t *testing.T) {
	ca, csr := newCA(t), newCSR(t, newKey(t))
	late := noon.Add(pki.RootTTL - time.Hour)
	issued, err := ca.Issue(csr, bot, pki.DefaultTTL, late)
	if err != nil || !issued.NotAfter.Equal(ca.Certificate().NotAfter) {
		t.Errorf("the certificate expires at %s, %v; want %s, like the CA", issued.NotAfter, err, ca.Certificate().NotAfter)
	}
	for _, now := range []time.Time{noon.Add(pki.RootTTL), noon.Add(-time.Hour)} {
		if _, err := ca.Issue(csr, bot, time.Hour, now); !errors.Is(err, pki.ErrAuthority) {
			t.Errorf("issuing a certificate at %s: got %v, want %v", now, err, pki.ErrAuthority)
		}
	}
}

func TestNodeCertificate(t *testing.T) {
	ca, csr := newCA(t), newCSR(t, newKey(t))
	fingerprint := [32]byte{7, 8, 9}
	issued, err := ca.IssueNode(csr, "node-1", []string{"node-1.example.org", "localhost", "192.0.2.7", "::1"}, fingerprint, noon)
	if err != nil {
		t.Fatal(err)
	}
	certificate := parse(t, issued.DER)
	if found, ok := pki.HSMFingerprint(certificate); !ok || found != fingerprint {
		t.Errorf("HSM fingerprint: got %x, %v; want %x", found, ok, fingerprint)
	}
	if issued.SPIFFE != "spiffe://example.org/node/node-1" || len(certificate.DNSNames) != 2 || len(certificate.IPAddresses) != 2 {
		t.Errorf("names: got %s, %v, %v", issued.SPIFFE, certificate.DNSNames, certificate.IPAddresses)
	}
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth} {
		if err := verify(ca, certificate, usage, noon); err != nil {
			t.Error(err)
		}
	}
	for _, host := range []string{"", "*", "*.example.org", "0.0.0.0", "::", "fe80::1%eth0", "300.1.1.1", "a..b", "-a", "A", "a b", "user@a", "a/b"} {
		if _, err := ca.IssueNode(csr, "node-1", []string{host}, fingerprint, noon); !errors.Is(err, pki.ErrRequest) {
			t.Errorf("host %q: got %v, want %v", host, err, pki.ErrRequest)
		}
	}
	for _, node := range []string{"", "Node", "a/b", "../a"} {
		if _, err := ca.IssueNode(csr, node, nil, fingerprint, noon); !errors.Is(err, pki.ErrRequest) {
			t.Errorf("node %q: got %v, want %v", node, err, pki.ErrRequest)
		}
	}
	client, err := ca.Issue(csr, bot, time.Hour, noon)
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := pki.HSMFingerprint(parse(t, client.DER)); ok {
		t.Error("a client certificate has an HSM fingerprint")
	}
}

// TestOpenSSLAcceptsTheChain lets a second implementation verify an issued certificate, with the CA's name constraints.
func TestOpenSSLAcceptsTheChain(t *testing.T) {
	openssl, err := exec.LookPath("openssl")
	if err != nil {
		t.Log("openssl is not installed")
		return
	}
	ca, err := pki.NewCA(domain, "test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	issued, err := ca.Issue(newCSR(t, newKey(t)), bot, time.Hour, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	root, leaf := filepath.Join(dir, "root.pem"), filepath.Join(dir, "leaf.pem")
	if err := errors.Join(os.WriteFile(root, ca.PEM(), 0o600), os.WriteFile(leaf, issued.PEM, 0o600)); err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), openssl, "verify", "-x509_strict", "-purpose", "sslclient", "-CAfile", root, leaf).CombinedOutput()
	if err != nil {
		t.Errorf("openssl refuses the certificate: %v: %s", err, out)
	}
}

func TestStoredCA(t *testing.T) {
	db, log := keystoretest.Open(t)
	ca := newCA(t)
	if err := db.Update(t.Context(), ca.Store); err != nil {
		t.Fatal(err)
	}
	if err := db.Update(t.Context(), newCA(t).Store); !errors.Is(err, kv.ErrConflict) {
		t.Errorf("storing a second CA: got %v, want %v", err, kv.ErrConflict)
	}
	authority, csr := pki.NewAuthority(db, domain, func() time.Time { return noon }), newCSR(t, newKey(t))
	issued, err := authority.Issue(t.Context(), csr, bot, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	if err := verify(ca, parse(t, issued.DER), x509.ExtKeyUsageClientAuth, noon); err != nil {
		t.Error(err)
	}
	if roots, err := authority.RootsPEM(t.Context()); err != nil || !bytes.Equal(roots, ca.PEM()) {
		t.Errorf("roots: got %s, %v", roots, err)
	}
	log.Keys().Clear()
	if _, err := authority.Issue(t.Context(), csr, bot, time.Hour); !errors.Is(err, keyring.ErrSealed) {
		t.Errorf("on a sealed node: got %v, want %v", err, keyring.ErrSealed)
	}
}

func FuzzIssue(f *testing.F) {
	ca := newCA(f)
	f.Add(newCSR(f, newKey(f)))
	f.Fuzz(func(t *testing.T, csr []byte) {
		if _, err := ca.Issue(csr, bot, time.Hour, noon); err != nil && !errors.Is(err, pki.ErrRequest) {
			t.Errorf("got %v, want an error that wraps ErrRequest", err)
		}
	})
}
