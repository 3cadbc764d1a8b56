package botproxy_test

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"warder/cli/agent/botproxy"
	"warder/internal/testkit/memnet"
)

const addedHost = "api.added.test"

// readCA returns the CA in an agent's directory, and a pool with it, as a bot has that starts now.
func readCA(t *testing.T, dir string) (tls.Certificate, *x509.CertPool) {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, "ca.pem"), filepath.Join(dir, "ca.key"))
	must(t, err)
	roots := x509.NewCertPool()
	roots.AddCert(pair.Leaf)
	return pair, roots
}

// handshake connects to an address of the agent, and verifies its certificate for host.
func handshake(t *testing.T, address, host string, roots *x509.CertPool) error {
	conn, err := dialTLS(t, address, &tls.Config{ServerName: host, RootCAs: roots})
	if err == nil {
		_ = conn.Close()
	}
	return err
}

func TestANewHostKeepsTheTrustOfRunningBots(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca, dir := newAuthority(t), t.TempDir()
		n := newNode(t, ca, answerWith("answered", http.StatusOK, ""))
		shared := func(c *botproxy.Config) { c.Dir, c.FIXHosts = dir, []string{fixHost} }
		start(t, ca, shared, n).stop()

		// The CA was created when the machine had another name, by a program that derives key identifiers differently.
		old, _ := readCA(t, dir)
		old.Leaf.RawSubject, old.Leaf.Subject.CommonName, old.Leaf.SubjectKeyId = nil, "Warder agent on another machine", []byte("identifier")
		der, err := x509.CreateCertificate(rand.Reader, old.Leaf, old.Leaf, old.Leaf.PublicKey, old.PrivateKey)
		must(t, err)
		botsCopy := filepath.Join(t.TempDir(), "copy.pem")
		for _, path := range []string{botsCopy, filepath.Join(dir, "ca.pem")} {
			must(t, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600))
		}
		_, oldRoots := readCA(t, dir)
		earlier := start(t, ca, shared, n)

		upgraded := newNode(t, ca, answerWith("answered", http.StatusOK, ""))
		upgraded.moreHosts = []string{addedHost}
		a := start(t, ca, shared, upgraded)
		widened, newRoots := readCA(t, dir)
		if !bytes.Equal(widened.Leaf.SubjectKeyId, old.Leaf.SubjectKeyId) {
			t.Error("the key identifier has changed, by which OpenSSL finds the CA")
		}
		response, err := proxyClient(t, a, botsCopy).Get("https://" + brokerHost + "/?key=" + lease)
		must(t, err)
		response.Body.Close()

		fix := a.listenForFIX(t, true)
		for _, roots := range []*x509.CertPool{oldRoots, newRoots} {
			for _, address := range []string{a.url, earlier.url, fix} {
				must(t, handshake(t, address, brokerHost, roots))
			}
			must(t, handshake(t, fix, fixHost, roots))
			nameless, err := dialTLS(t, fix, &tls.Config{InsecureSkipVerify: true}) // sends no server name
			must(t, err)
			_, err = nameless.ConnectionState().PeerCertificates[0].Verify(x509.VerifyOptions{Roots: roots, DNSName: fixHost})
			nameless.Close()
			must(t, err)
		}
		must(t, handshake(t, a.url, addedHost, newRoots))
		if invalid, _ := errors.AsType[x509.CertificateInvalidError](handshake(t, a.url, addedHost, oldRoots)); invalid.Reason != x509.CANotAuthorizedForThisName {
			t.Errorf("the old CA file must not be valid for the new host: %v", invalid)
		}

		start(t, ca, func(c *botproxy.Config) { c.Dir, c.FIXHosts = dir, []string{"fix.added.test"} }, n)
		_, lastRoots := readCA(t, dir)
		must(t, handshake(t, a.url, addedHost, lastRoots)) // an agent with other hosts takes none away
	})
}

func TestTheLogNamesTheCAFileWhenABotRejectsTheCertificate(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca, lines := newAuthority(t), make(chan string, 16)
		a := start(t, ca, func(c *botproxy.Config) {
			c.Log = func(format string, args ...any) { lines <- fmt.Sprintf(format, args...) }
		}, newNode(t, ca, nil))
		if handshake(t, a.url, brokerHost, x509.NewCertPool()) == nil {
			t.Fatal("a bot that trusts no CA has accepted the certificate")
		}
		silent := dial(t, a.url) // Node closes the connection without an alert
		_ = tls.Client(silent, &tls.Config{
			ServerName: brokerHost, InsecureSkipVerify: true, VerifyConnection: func(tls.ConnectionState) error { return silent.Close() },
		}).Handshake()
		for range 2 {
			line := <-lines
			for !strings.Contains(line, "TLS handshake error") {
				line = <-lines
			}
			if !strings.Contains(line, "must trust the current "+a.CAFile()) {
				t.Errorf("the log names no next step: %s", line)
			}
		}
	})
}

func TestADeletedCAGetsANewKey(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, file := range []string{"ca.pem", "ca.key"} {
			ca, dir := newAuthority(t), t.TempDir()
			n, inDir := newNode(t, ca, nil), func(c *botproxy.Config) { c.Dir = dir }
			start(t, ca, inDir, n).stop()
			stolen, _ := readCA(t, dir)
			must(t, os.Remove(filepath.Join(dir, file)))
			a := start(t, ca, inDir, n)
			replaced, roots := readCA(t, dir)
			if bytes.Equal(replaced.Leaf.RawSubjectPublicKeyInfo, stolen.Leaf.RawSubjectPublicKeyInfo) {
				t.Errorf("without %s, the CA has kept its key", file)
			}
			must(t, handshake(t, a.url, brokerHost, roots))
		}
	})
}
