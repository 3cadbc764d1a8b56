package vaultendpoint

import (
	"context"
	"crypto/tls"
	"sync/atomic"
	"time"

	"warder/api/client"
	"warder/cli/internal/failure"
	"warder/internal/wait"
)

// certificateInterval is how often the endpoint looks for a renewed certificate.
const certificateInterval = 10 * time.Second

// certificateFiles has the last valid pair of a certificate and its key.
type certificateFiles struct {
	certificate, key string
	current          atomic.Pointer[tls.Certificate]
}

func readCertificateFiles(certificate, key string) (*certificateFiles, error) {
	files := &certificateFiles{certificate: certificate, key: key}
	if _, err := files.reload(); err != nil {
		return nil, failure.New("give the server's certificate and its key, in PEM", "the endpoint's TLS certificate: %w", err)
	}
	return files, nil
}

func (c *certificateFiles) reload() (hasChanged bool, _ error) {
	pair, err := client.CertificateFiles(c.certificate, c.key)(context.Background())
	if err != nil {
		return false, err
	}
	before := c.current.Swap(pair)
	return before != nil && !before.Leaf.Equal(pair.Leaf), nil
}

// follow reads the files again until ctx ends. A renewal may replace one before the other, so only a second failure is logged.
func (c *certificateFiles) follow(ctx context.Context, noticef func(format string, args ...any)) {
	for failures := 0; wait.Sleep(ctx, certificateInterval) == nil; failures++ {
		hasChanged, err := c.reload()
		switch {
		case err == nil:
			failures = -1
		case failures == 1:
			noticef("warning: the endpoint keeps its TLS certificate, because it cannot use the files: %s", err)
		}
		if hasChanged {
			noticef("the endpoint has a new TLS certificate, which is valid until %s", c.notAfter().Format(time.RFC3339))
		}
	}
}

func (c *certificateFiles) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	return c.current.Load(), nil
}

func (c *certificateFiles) notAfter() time.Time { return c.current.Load().Leaf.NotAfter }
