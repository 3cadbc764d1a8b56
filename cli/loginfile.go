package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"warder/api/client"
	"warder/api/sessioncert"
	warderv1 "warder/api/warder/v1"
)

// loginPath returns the file with the certificate and the key of "warder login". They share a file, so that one rename replaces both.
func (a *app) loginPath() string { return a.besideContext(".login.pem") }

// besideContext returns the context file's path with another extension.
func (a *app) besideContext(extension string) string {
	path, _ := a.contextPath()
	return strings.TrimSuffix(path, ".yaml") + extension
}

// readLogin returns the certificate of the last sign-in, or [fs.ErrNotExist].
// It returns an error if the file holds a certificate without a session.
// This check keeps login and logout from destroying a long-lived key.
func (a *app) readLogin() (*x509.Certificate, error) {
	certificate, err := readCertificate(a.loginPath())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err != nil || sessioncert.Read(certificate) == nil {
		return nil, errorWithHint("move the file away", "%s is unreadable, or does not come from warder login", a.loginPath())
	}
	return certificate, nil
}

// checkLoginNotExpired returns an error if s uses an expired sign-in.
// Commands do not fall back to the context's own certificate, which may belong to an identity with more rights.
func (a *app) checkLoginNotExpired(s settings) error {
	if s.Certificate != a.loginPath() {
		return nil
	}
	certificate, err := readCertificate(s.Certificate)
	if err == nil && time.Now().After(certificate.NotAfter) {
		return errorWithHint("run warder login, or warder logout", "your sign-in expired at %s", certificate.NotAfter.UTC().Format(time.RFC3339))
	}
	return err
}

// loginFunc proves a person's identity, and returns the certificate for a certificate request. c has no certificate.
type loginFunc func(ctx context.Context, c *client.Client, csr []byte) (*warderv1.Certificate, error)

// logIn generates a key, gets its certificate from prove, and saves both. It also ends the previous session.
func (a *app) logIn(ctx context.Context, prove loginFunc) error {
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	previous, err := a.readLogin()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	c, s, err := a.dialWithKeyPair("")
	if err != nil {
		return err
	}
	defer c.Close()
	key, keyPEM, err := newKey()
	if err != nil {
		return err
	}
	csr, err := createCSR(key, "login")
	if err != nil {
		return err
	}
	certificate, err := prove(ctx, c, csr)
	if err != nil {
		return err
	}
	pair, err := tls.X509KeyPair([]byte(certificate.GetChainPem()), keyPEM)
	if err != nil {
		return errorWithHint("report this as a bug of the server", "the new certificate does not match the key: %w", err)
	}
	principal, until := principalOf(pair.Leaf), formatTime(certificate.GetNotAfter())
	if err := a.saveLoginContext(s, principal, []byte(certificate.GetCaCertificatePem())); err != nil {
		return err
	}
	if err := a.saveLogin(ctx, previous, append([]byte(certificate.GetChainPem()), keyPEM...)); err != nil {
		return err
	}
	return a.show(map[string]string{"principal": principal, "validUntil": until}, func(t *table) {
		t.row("signed in as", principal)
		t.row("valid until", until)
	})
}

// dialWithKeyPair returns a client that uses the certificate and key in one file, or no certificate if path is empty. It needs no context file.
func (a *app) dialWithKeyPair(path string) (*client.Client, settings, error) {
	s, err := a.settings()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, s, err
	}
	if len(s.Endpoints) == 0 {
		return nil, s, errorWithHint("give --endpoint https://HOST:PORT and --ca FILE; your administrator knows both", "no cluster is known yet")
	}
	s.Certificate, s.Key = path, path
	c, err := a.dialWithoutToken(s)
	return c, s, err
}

// saveLoginContext creates the context file at the first sign-in. Later it only updates the CA file, as a renewal does.
func (a *app) saveLoginContext(s settings, principal string, roots []byte) error {
	path, _ := a.contextPath()
	if _, err := os.Stat(path); err == nil {
		if err := updateCAFile(s.CA, roots); err != nil {
			a.printNoticef("CA file %s was not updated: %v", s.CA, err)
		}
		return nil
	}
	signedIn, err := parsePrincipal(principal, "")
	if err != nil {
		return err
	}
	ca := a.besideContext(".ca.pem")
	if err := updateCAFile(ca, roots); err != nil { // the file exists only after an interrupted first sign-in
		if err := writeNewFile(ca, roots, 0o644); err != nil {
			return err
		}
	}
	s.CA, s.Namespace = filepath.Base(ca), cmp.Or(a.flags.namespace, signedIn.GetNamespace())
	text, err := yaml.Marshal(s)
	if err != nil {
		return err
	}
	return writeNewFile(path, text, 0o600)
}

// saveLogin writes a session's certificate and key. previous is the certificate in the existing file, or nil.
func (a *app) saveLogin(ctx context.Context, previous *x509.Certificate, text []byte) error {
	if previous == nil {
		return writeNewFile(a.loginPath(), text, 0o600)
	}
	if err := os.Chmod(a.loginPath(), 0o600); err != nil { // the new file gets the old one's mode
		return errorWithHint("check the file", "replace the previous sign-in: %w", err)
	}
	if err := a.endLogin(ctx, previous); err != nil {
		a.printNoticef("the previous session was not ended: %s", shortError(err))
	}
	if err := replaceSharedFile(a.loginPath(), text); err != nil {
		return errorWithHint("check the disk", "replace the previous sign-in: %w", err)
	}
	return nil
}

// endLogin ends the session of the saved sign-in. A session that has already ended is no error.
func (a *app) endLogin(ctx context.Context, saved *x509.Certificate) error {
	if time.Now().After(saved.NotAfter) {
		return nil
	}
	c, _, err := a.dialWithKeyPair(a.loginPath())
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.Identities.EndSession(ctx, &warderv1.EndSessionRequest{})
	if errors.Is(err, client.ReasonError(warderv1.Reason_REASON_SESSION_ENDED)) || errors.Is(err, client.ReasonError(warderv1.Reason_REASON_IDENTITY_DISABLED)) {
		return nil
	}
	return err
}
