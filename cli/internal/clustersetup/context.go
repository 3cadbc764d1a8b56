package clustersetup

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/gofrs/flock"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/settings"
	"warder/internal/durable"
)

const keyFile, certificateFile, caFile = "key.pem", "certificate.pem", "ca.pem"

// ownFile returns the path of a file in the context's directory.
func (s *setup) ownFile(name string) string { return filepath.Join(filepath.Dir(s.contextFile), name) }

// lockContext keeps other runs away from the context's directory.
func (s *setup) lockContext() (unlock func(), err error) {
	lock, isLocked := flock.New(s.ownFile(".setup.lock")), false
	if err = os.MkdirAll(s.ownFile(""), 0o700); err == nil {
		isLocked, err = lock.TryLock()
	}
	switch {
	case err != nil:
		return nil, failure.New("give --context with a file in a directory that you can write", "%w", err)
	case !isLocked:
		return nil, failure.New("wait until it ends", "another warder setup is running with the context %s", s.contextFile)
	}
	return func() { _ = lock.Unlock() }, nil // the lock also ends with the process
}

// writeContext generates the operator's key, and gets its certificate from issue. It writes the context file last.
func (s *setup) writeContext(first *node, issue func(first *node, csr []byte) (_ *warderv1.Certificate, endpoints []string, _ error)) error {
	keyPEM, csr, err := certfile.NewKeyAndCSR(s.operator)
	if err != nil {
		return err
	}
	certificate, endpoints, err := issue(first, csr.Raw)
	if err != nil {
		return err
	}
	if len(s.Flags.Endpoints) > 0 {
		endpoints = s.Flags.Endpoints
	}
	s.Notice("writing your context to " + s.contextFile)
	context := settings.Context{
		Endpoints: endpoints, TrustDomain: first.status.GetTrustDomain(), CA: caFile, Certificate: certificateFile, Key: keyFile,
	}
	err = errors.Join(
		durable.WriteFile(s.ownFile(keyFile), keyPEM, 0o600),
		durable.WriteFile(s.ownFile(certificateFile), []byte(certificate.GetChainPem()), 0o644),
		durable.WriteFile(s.ownFile(caFile), []byte(certificate.GetCaCertificatePem()), 0o644),
	)
	if err == nil {
		err = durable.WriteFile(s.contextFile, context.YAML(), 0o600)
	}
	if err != nil {
		return failure.New(runAgain, "write your context: %w", err)
	}
	return errors.Join(os.Remove(s.markFile()), first.readStatus(s.Context()))
}
