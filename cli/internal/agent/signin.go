package agent

import (
	"context"
	"crypto/x509"
	"os"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
	"warder/cli/internal/settings"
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
func checkSignInFlags(sess *session.Session, o agentOptions) error {
	switch {
	case o.once && o.out == "":
		return failure.New("add --out with a directory for the context", "--once requires --out")
	case o.out == "":
		return nil
	case sess.Workload == nil:
		return failure.New("add --sign-in NAMESPACE/ISSUER", "--out requires --sign-in")
	}
	if _, err := os.Stat(filepath.Join(o.out, agentPairFile)); err == nil {
		return nil // a restarted agent replaces its own files
	}
	return certfile.CheckNotExist(filepath.Join(o.out, agentContextFile), filepath.Join(o.out, agentRootsFile))
}

// signInOnce signs in and leaves a context in dir.
func signInOnce(sess *session.Session, dir string) error {
	s, err := sess.ReadSettings()
	if err != nil {
		return err
	}
	own, err := sess.OwnCertificate(s)
	if err != nil {
		return err
	}
	if err := writeWorkloadContext(sess, s, dir); err != nil {
		return err
	}
	return sess.ShowIdentity(filepath.Join(dir, agentContextFile), s, own)
}

// keepSigningIn signs in again before each certificate expires, until ctx ends. It keeps the context in dir up to date.
func keepSigningIn(ctx context.Context, sess *session.Session, s settings.Context, dir string) error {
	if err := writeWorkloadContext(sess, s, dir); err != nil {
		return err
	}
	written := sess.Workload.Current.Load().Leaf // changes only after a successful write, so that the renewer retries a failed write
	return sess.RunRenewer(ctx, session.Renewer{
		Current: func() (*x509.Certificate, error) { return written, nil },
		Renew: func(ctx context.Context) error {
			if err := sess.SignInWorkload(ctx, s); err != nil {
				return err
			}
			if err := writeWorkloadContext(sess, s, dir); err != nil {
				return err
			}
			written = sess.Workload.Current.Load().Leaf
			return nil
		},
		AfterExpiry: true,
	})
}

// watchSession keeps a request waiting at a node, so that the agent signs in again as soon as its session ends. Bots, and the programs
// that use the context in dir, cannot do that themselves.
func watchSession(ctx context.Context, sess *session.Session, s settings.Context, dir string) error {
	const period = 25 * time.Second
	config, err := sess.ConfigWithoutToken(s)
	if err != nil {
		return err
	}
	signIn := config.SignInAgain
	config.CAFile, config.Timeout, config.AttemptTimeout, config.BeforeCall = s.CA, 2*period, 2*period, nil
	config.SignInAgain = func(ctx context.Context) error {
		if err := signIn(ctx); err != nil {
			return err
		}
		return writeWorkloadContext(sess, s, dir)
	}
	c, err := sess.NewClient(s, config)
	if err != nil {
		return err
	}
	defer c.Close()
	for pause := time.Duration(0); session.Sleep(ctx, pause) == nil; {
		pause = min(max(2*pause, time.Second), period)
		if _, err := c.Consumers.WaitForSecrets(ctx, &warderv1.WaitForSecretsRequest{Timeout: durationpb.New(period)}); err == nil {
			pause = time.Second / 10
		}
	}
	return nil
}

// writeWorkloadContext writes a context with the current certificate, unless dir is empty. It writes the context file last, so that other
// programs can wait for it.
func writeWorkloadContext(sess *session.Session, s settings.Context, dir string) error {
	if dir == "" {
		return nil
	}
	sess.Workload.Writing.Lock()
	defer sess.Workload.Writing.Unlock()
	const hint = "give --out a directory that the agent can write"
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return failure.New(hint, "write the context: %w", err)
	}
	s.CA, s.Certificate, s.Key = agentRootsFile, agentPairFile, agentPairFile
	current := sess.Workload.Current.Load()
	for _, file := range []struct {
		name    string
		content []byte
	}{{agentPairFile, current.PairPEM}, {agentRootsFile, current.RootsPEM}, {agentContextFile, s.YAML()}} {
		if err := durable.WriteFile(filepath.Join(dir, file.name), file.content, 0o600); err != nil {
			return failure.New(hint, "write the context: %w", err)
		}
	}
	sess.Workload.Shared = true
	return nil
}
