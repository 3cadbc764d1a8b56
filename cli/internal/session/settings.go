package session

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/settings"
)

// LoginPath returns the file with the certificate and the key of "warder login". They share a file, so that one rename replaces both.
func (sess *Session) LoginPath() string { return sess.BesideContext(".login.pem") }

// BesideContext returns the context file's path with another extension.
func (sess *Session) BesideContext(extension string) string {
	path, _ := sess.ContextPath()
	return strings.TrimSuffix(path, ".yaml") + extension
}

// checkLoginNotExpired returns an error if s uses an expired sign-in.
// Commands do not fall back to the context's own certificate, which may belong to an identity with more rights.
func (sess *Session) checkLoginNotExpired(s settings.Context) error {
	if s.Certificate != sess.LoginPath() {
		return nil
	}
	certificate, err := certfile.Read(s.Certificate)
	if err == nil && time.Now().After(certificate.NotAfter) {
		return failure.New("run warder login, or warder logout", "your sign-in expired at %s", certificate.NotAfter.UTC().Format(time.RFC3339))
	}
	return err
}

const defaultNamespace = "default"

// endpointVariable is the environment variable that lists the nodes to call, separated by commas.
const endpointVariable = "WARDER_ENDPOINT"

// ContextPath returns the path of the context file, and whether the user named it.
func (sess *Session) ContextPath() (path string, named bool) {
	if path := cmp.Or(sess.Flags.Context, sess.Getenv("WARDER_CONTEXT")); path != "" {
		return path, true
	}
	dir := cmp.Or(sess.Getenv("XDG_CONFIG_HOME"), filepath.Join(sess.Home(), ".config"))
	return filepath.Join(dir, "warder", "context.yaml"), false
}

// Home returns the user's home directory.
func (sess *Session) Home() string { return cmp.Or(sess.Getenv("HOME"), sess.Getenv("USERPROFILE")) }

// ReadSettings reads the context file. Flags override it. WARDER_ENDPOINT overrides its endpoints, unless --context names the file.
// After "warder login", the certificate and the key are those of the sign-in.
// If it returns an error, the settings contain only what the flags and WARDER_ENDPOINT say.
func (sess *Session) ReadSettings() (settings.Context, error) {
	path, named := sess.ContextPath()
	s, err := settings.Read(path)
	if errors.Is(err, fs.ErrNotExist) && !named {
		err = nil
	}
	if err != nil {
		err = failure.New("correct the file, or choose another one with --context", "context file %s: %w", path, err)
	}
	if _, missing := os.Stat(sess.LoginPath()); err == nil && missing == nil && sess.Flags.Certificate == "" && sess.Flags.Key == "" {
		s.Certificate, s.Key = sess.LoginPath(), sess.LoginPath()
	}
	if sess.Workload != nil { // the workload's identity is in its issuer's namespace
		s.Certificate, s.Key = "", ""
		s.Namespace, _ = input.SplitName(sess.Workload.issuer, s.Namespace)
	}
	s.CA = cmp.Or(sess.Flags.CA, s.CA)
	s.Certificate = cmp.Or(sess.Flags.Certificate, s.Certificate)
	s.Key = cmp.Or(sess.Flags.Key, s.Key)
	s.Namespace = cmp.Or(sess.Flags.Namespace, s.Namespace, defaultNamespace)
	s.TrustDomain = cmp.Or(sess.Flags.TrustDomain, s.TrustDomain)
	switch fromEnvironment := sess.Getenv(endpointVariable); {
	case len(sess.Flags.Endpoints) > 0:
		s.Endpoints = sess.Flags.Endpoints
	case fromEnvironment != "" && sess.Flags.Context == "":
		s.Endpoints = strings.Fields(strings.ReplaceAll(fromEnvironment, ",", " "))
	}
	return s, err
}
