package access

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"warder/api/client"
	"warder/api/sessioncert"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/cli/internal/settings"
)

// readLogin returns the certificate of the last sign-in, or [fs.ErrNotExist].
// It returns an error if the file holds a certificate without a session.
// This check keeps login and logout from destroying a long-lived key.
func readLogin(sess *session.Session) (*x509.Certificate, error) {
	certificate, err := certfile.Read(sess.LoginPath())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err != nil || sessioncert.Read(certificate) == nil {
		return nil, failure.New("move the file away", "%s is unreadable, or does not come from warder login", sess.LoginPath())
	}
	return certificate, nil
}

// logIn generates a key, lets the person sign in for its certificate, and saves both. It also ends the previous session.
func logIn(ctx context.Context, sess *session.Session, o loginOptions) error {
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	previous, err := readLogin(sess)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	c, err := dialWithKeyPair(sess, "")
	if err != nil {
		return err
	}
	defer c.Close()
	keyPEM, csr, err := certfile.NewKeyAndCSR("login")
	if err != nil {
		return err
	}
	prove := exchangeIDToken
	if o.securityKey || o.totp {
		prove = signInWithFactor
	}
	response, err := prove(ctx, c, csr, o)
	if err != nil {
		return err
	}
	certificate := response.GetCertificate()
	pair, err := tls.X509KeyPair([]byte(certificate.GetChainPem()), keyPEM)
	if err != nil {
		return failure.New("report this as a bug of the server", "the new certificate does not match the key: %w", err)
	}
	principal, until := certfile.Principal(pair.Leaf), output.Time(certificate.GetNotAfter())
	if err := saveLoginContext(sess, c.Settings, principal, []byte(certificate.GetCaCertificatePem())); err != nil {
		return err
	}
	if err := saveLogin(ctx, sess, previous, append([]byte(certificate.GetChainPem()), keyPEM...)); err != nil {
		return err
	}
	learnEndpoints(sess, response.GetEndpoints())
	return sess.Show(map[string]string{"principal": principal, "validUntil": until}, func(t *output.Table) {
		t.Row("signed in as", principal)
		t.Row("valid until", until)
	})
}

// dialWithKeyPair returns a client that uses the certificate and key in one file, or no certificate if path is empty. It needs no context file.
func dialWithKeyPair(sess *session.Session, path string) (*session.Client, error) {
	s, err := sess.ReadSettings()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if len(s.Endpoints) == 0 {
		return nil, failure.New("give --endpoint https://HOST:PORT and --ca FILE; your administrator knows both", "no cluster is known yet")
	}
	s.Certificate, s.Key = path, path
	return sess.DialWithoutToken(s)
}

// saveLoginContext creates the context file at the first sign-in. Later it only updates the CA file, as a renewal does.
func saveLoginContext(sess *session.Session, s settings.Context, principal string, roots []byte) error {
	path, _ := sess.ContextPath()
	if _, err := os.Stat(path); err == nil {
		if err := certfile.UpdateCAFile(s.CA, roots); err != nil {
			sess.Noticef("CA file %s was not updated: %v", s.CA, err)
		}
		return nil
	}
	signedIn, err := input.ParsePrincipal(principal, "")
	if err != nil {
		return err
	}
	ca := sess.BesideContext(".ca.pem")
	if err := certfile.UpdateCAFile(ca, roots); err != nil { // the file exists only after an interrupted first sign-in
		if err := certfile.WriteNew(ca, roots, 0o644); err != nil {
			return err
		}
	}
	s.CA, s.Namespace = filepath.Base(ca), cmp.Or(sess.Flags.Namespace, signedIn.GetNamespace())
	return certfile.WriteNew(path, s.YAML(), 0o600)
}

// learnEndpoints adds the other nodes to a context that only serves to sign in, so that its commands work while one node is down.
func learnEndpoints(sess *session.Session, endpoints []string) {
	path, _ := sess.ContextPath()
	if saved, err := settings.Read(path); err != nil || saved.Certificate != "" {
		return
	}
	if err := session.AddEndpoints(path, endpoints); err != nil {
		sess.Noticef("the other nodes were not added to %s: %v", path, err)
	}
}

// saveLogin writes a session's certificate and key. previous is the certificate in the existing file, or nil.
func saveLogin(ctx context.Context, sess *session.Session, previous *x509.Certificate, text []byte) error {
	if previous == nil {
		return certfile.WriteNew(sess.LoginPath(), text, 0o600)
	}
	if err := os.Chmod(sess.LoginPath(), 0o600); err != nil { // the new file gets the old one's mode
		return failure.New("check the file", "replace the previous sign-in: %w", err)
	}
	if err := endLogin(ctx, sess, previous); err != nil {
		sess.Noticef("the previous session was not ended: %s", failure.Summary(err))
	}
	if err := certfile.ReplaceShared(sess.LoginPath(), text); err != nil {
		return failure.New("check the disk", "replace the previous sign-in: %w", err)
	}
	return nil
}

// endLogin ends the session of the saved sign-in. A session that has already ended is no error.
func endLogin(ctx context.Context, sess *session.Session, saved *x509.Certificate) error {
	if time.Now().After(saved.NotAfter) {
		return nil
	}
	c, err := dialWithKeyPair(sess, sess.LoginPath())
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
