package agent

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/delivery"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
	"warder/cli/internal/settings"
	"warder/internal/durable"
	"warder/internal/wait"
)

// The files that "warder agent --out" writes.
const (
	// agentPairFile has both the certificate and its key, so that one rename replaces both.
	agentPairFile    = "session.pem"
	agentRootsFile   = "cluster-ca.pem"
	agentContextFile = "context.yaml"
	// agentAliveFile says that an agent will replace a session that ends. The agent touches it regularly, and deletes it when it is refused.
	agentAliveFile = "session.alive"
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
	_ = os.Remove(filepath.Join(dir, agentAliveFile)) // otherwise, it soon becomes too old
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
		err := signIn(ctx)
		if err == nil {
			err = writeWorkloadContext(sess, s, dir)
		}
		if err != nil {
			sess.Notice("the session has ended, and the agent cannot replace it: " + delivery.Describe(err))
		}
		return err
	}
	c, err := sess.NewClient(s, config)
	if err != nil {
		return err
	}
	defer c.Close()
	for pause := time.Duration(0); session.Sleep(ctx, pause) == nil; {
		pause = wait.Backoff{First: time.Second, Max: period}.Next(pause)
		_, err := c.Consumers.WaitForSecrets(ctx, &warderv1.WaitForSecretsRequest{Timeout: durationpb.New(period)})
		if err == nil {
			pause = time.Second / 10
		}
		alive, code := filepath.Join(dir, agentAliveFile), connect.CodeOf(err)
		if dir != "" && (code == connect.CodeUnauthenticated || code == connect.CodePermissionDenied) {
			_ = os.Remove(alive) // it may be gone already
		} else if dir != "" {
			_ = os.Chtimes(alive, time.Time{}, time.Now()) // after a refusal, only a sign-in creates it again
		}
	}
	return nil
}

// awaitSidecar is [client.Config].SignInAgain for a certificate that another agent may replace. While that agent tries, the end of the
// session is an outage. Without such an agent it stays a refusal, or a revocation would leave the values in place.
func awaitSidecar(certificate string) func(context.Context) error {
	const maxSilence = 5 * time.Minute
	var tried atomic.Value // the hash of the file at the latest call
	return func(ctx context.Context) error {
		before := tried.Load()
		if err := session.Sleep(ctx, time.Second); err != nil {
			return err
		}
		pair, _ := os.ReadFile(filepath.Clean(certificate)) // the next connection reports an error
		tried.Store(sha256.Sum256(pair))
		alive, err := os.Stat(filepath.Join(filepath.Dir(certificate), agentAliveFile))
		if err == nil && time.Since(alive.ModTime()) < maxSilence && before == tried.Load() {
			return &client.Error{Message: "the session has ended, and the sidecar has no new one yet"}
		}
		return nil
	}
}

// writeWorkloadContext writes a context with the current certificate, unless dir is empty. It writes the context file last, so that other
// programs can wait for it.
func writeWorkloadContext(sess *session.Session, s settings.Context, dir string) error {
	if dir == "" {
		return nil
	}
	sess.Workload.Writing.Lock()
	defer sess.Workload.Writing.Unlock()
	const hint = "choose a directory that the agent can write"
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return failure.New(hint, "write the context: %w", err)
	}
	s.CA, s.Certificate, s.Key = agentRootsFile, agentPairFile, agentPairFile
	current := sess.Workload.Current.Load()
	for _, file := range []struct {
		name    string
		content []byte
	}{{agentPairFile, current.PairPEM}, {agentRootsFile, current.RootsPEM}, {agentAliveFile, nil}, {agentContextFile, s.YAML()}} {
		if err := durable.WriteFile(filepath.Join(dir, file.name), file.content, 0o600); err != nil {
			return failure.New(hint, "write the context: %w", err)
		}
	}
	sess.Workload.Shared = true
	return nil
}
