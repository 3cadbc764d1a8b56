package client_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
)

func TestServersOfOtherClustersAreRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca, other := newAuthority(t), newAuthority(t)
		n := newNode(t, ca)
		tests := map[string]func(*client.Config){
			"another CA":           func(c *client.Config) { c.CA = other.pool },
			"another trust domain": func(c *client.Config) { c.TrustDomain = "other.test" },
			"by host name":         func(c *client.Config) { c.TrustDomain = "" },
		}
		for name, change := range tests {
			_, err := status(t, dial(t, ca, change, n))
			if !errors.Is(err, client.ErrUnreachable) || n.calls.Load() != 0 {
				t.Errorf("%s: got %v after %d calls", name, err, n.calls.Load())
			}
			if failure, ok := errors.AsType[*client.Error](err); ok && failure.Attempts != 1 {
				t.Errorf("%s: a server that is not trusted was tried %d times", name, failure.Attempts)
			}
		}
	})
}

// TestOnlyNodesAreServers lets workloads and other callers with a valid certificate answer instead of a node. The client must
// refuse them.
func TestOnlyNodesAreServers(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca, soon := newAuthority(t), time.Now().Add(time.Hour)
		for name, certificate := range map[string]tls.Certificate{
			"a workload":                     ca.issue(t, "spiffe://"+trustDomain+"/ns/a/workload/bot", soon),
			"a workload called node":         ca.issue(t, "spiffe://"+trustDomain+"/ns/node/workload/node", soon),
			"a node of a similar domain":     ca.issue(t, "spiffe://evil-"+trustDomain+"/node/n1", soon),
			"a certificate for clients only": ca.issue(t, "spiffe://"+trustDomain+"/node/n1", soon, x509.ExtKeyUsageClientAuth),
		} {
			n := newNode(t, ca)
			n.server.TLS.Certificates = []tls.Certificate{certificate}
			if _, err := status(t, dial(t, ca, nil, n)); !errors.Is(err, client.ErrUnreachable) || n.calls.Load() != 0 {
				t.Errorf("%s: got %v after %d calls", name, err, n.calls.Load())
			}
		}
	})
}

func TestReasonsForRefusedClientCertificates(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		memnet.SetLatency(t, time.Millisecond) // net/http drops an alert that arrives before it has begun the first request
		ca, other := newAuthority(t), newAuthority(t)
		n := newNode(t, ca)
		const id = "spiffe://" + trustDomain + "/ns/a/workload/bot"
		tests := map[string]struct {
			certificate func(context.Context) (*tls.Certificate, error)
			want        warderv1.Reason
		}{
			"none":       {nil, warderv1.Reason_REASON_UNAUTHENTICATED},
			"expired":    {client.StaticCertificate(ca.issue(t, id, time.Now().Add(-time.Hour))), warderv1.Reason_REASON_CERTIFICATE_EXPIRED},
			"another CA": {client.StaticCertificate(other.issue(t, id, time.Now().Add(time.Hour))), warderv1.Reason_REASON_CERTIFICATE_UNKNOWN},
		}
		for name, test := range tests {
			_, err := status(t, dial(t, ca, func(c *client.Config) { c.Certificate = test.certificate }, n))
			if got := client.Reason(err); got != test.want {
				t.Errorf("%s: got %v (%v), want %v", name, got, err, test.want)
			}
		}
	})
}
