package cli

import (
	"context"
	"crypto/x509"
	"os"
	"path/filepath"

	"go.yaml.in/yaml/v3"

	"warder/internal/durable"
)

// The files that "warder agent --out" writes.
const (
	// agentPairFile has both the certificate and its key, so that one rename replaces both.
	agentPairFile    = "session.pem"
	agentRootsFile   = "cluster-ca.pem"
	agentContextFile = "context.yaml"
)

// checkSignInFlags checks --out and --once.
func (a *app) checkSignInFlags(o agentOptions) error {
	switch {
	case o.once && o.out == "":
		return errorWithHint("add --out with a directory for the context", "--once requires --out")
	case o.out == "":
		return nil
	case a.workload == nil:
		return errorWithHint("add --sign-in NAMESPACE/ISSUER", "--out requires --sign-in")
	}
	if _, err := os.Stat(filepath.Join(o.out, agentPairFile)); err == nil {
		return nil // a restarted agent replaces its own files
	}
	return checkNotExist(filepath.Join(o.out, agentContextFile), filepath.Join(o.out, agentRootsFile))
}

// signInOnce signs in and leaves a context in dir.
func (a *app) signInOnce(dir string) error {
	s, err := a.settings()
	if err != nil {
		return err
	}
	own, err := a.ownCertificate(s)
	if err != nil {
		return err
	}
	if err := a.writeWorkloadContext(s, dir); err != nil {
		return err
	}
	return a.showIdentity(filepath.Join(dir, agentContextFile), s, own)
}

// keepSigningIn signs in again before each certificate expires, until ctx ends. It keeps the context in dir up to date.
func (a *app) keepSigningIn(ctx context.Context, s settings, dir string) error {
	if err := a.writeWorkloadContext(s, dir); err != nil {
		return err
	}
	written := a.workload.current.Load().Leaf // changes only after a successful write, so that the renewer retries a failed write
	return a.runRenewer(ctx, renewer{
		current: func() (*x509.Certificate, error) { return written, nil },
		renew: func(ctx context.Context) error {
			if err := a.signInWorkload(ctx, s); err != nil {
				return err
			}
			if err := a.writeWorkloadContext(s, dir); err != nil {
				return err
			}
			written = a.workload.current.Load().Leaf
			return nil
		},
		afterExpiry: true,
	})
}

// writeWorkloadContext writes a context with the current certificate, unless dir is empty. It writes the context file last, so that other
// programs can wait for it.
func (a *app) writeWorkloadContext(s settings, dir string) error {
	if dir == "" {
		return nil
	}
	const hint = "give --out a directory that the agent can write"
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return errorWithHint(hint, "write the context: %w", err)
	}
	s.CA, s.Certificate, s.Key = agentRootsFile, agentPairFile, agentPairFile
	text, err := yaml.Marshal(s)
	if err != nil {
		return err
	}
	current := a.workload.current.Load()
	for _, file := range []struct {
		name    string
		content []byte
	}{{agentPairFile, current.pairPEM}, {agentRootsFile, current.rootsPEM}, {agentContextFile, text}} {
		if err := durable.WriteFile(filepath.Join(dir, file.name), file.content, 0o600); err != nil {
			return errorWithHint(hint, "write the context: %w", err)
		}
	}
	a.workload.shared = true
	return nil
}
