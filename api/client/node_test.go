package client_test

import (
	"context"
	"crypto/tls"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
)

// On a slow network, a call ends before the client has opened all the connections that it would try.
func TestCallThatEndsEarlyNamesTheNodeThatAnsweredInstead(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		other := newNode(t, ca)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		c := dial(t, ca, func(config *client.Config) {
			config.Endpoints = []string{client.NodeEndpoint(other.server.URL, "n2")}
			config.Timeout, config.AttemptTimeout = time.Minute, time.Minute
			certificate := config.Certificate
			var handshakes atomic.Int32
			config.Certificate = func(ctx context.Context) (*tls.Certificate, error) {
				if handshakes.Add(1) == 3 {
					cancel()
				}
				return certificate(ctx)
			}
		})

		_, err := c.System.GetStatus(ctx, &warderv1.GetStatusRequest{})
		if !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "reached only other nodes, such as n1; check that the node is running") {
			t.Errorf("got %v; want why the call ended, the node that answered, and a hint", err)
		}
		if calls := other.calls.Load(); calls != 0 {
			t.Errorf("the other node got %d requests", calls)
		}
	})
}
