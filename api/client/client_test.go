package client_test

import (
	"crypto/x509"
	"errors"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
)

func TestLinearizableCallsHaveAHeader(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca)
		if _, err := dial(t, ca, nil, n).System.GetStatus(client.Linearizable(t.Context()), &warderv1.GetStatusRequest{}); err != nil {
			t.Fatal(err)
		}
		if header := <-n.headers; header.Get("Warder-Consistency") != "linearizable" {
			t.Errorf("the request's headers are %v", header)
		}
	})
}

func TestRequestThatCannotBeEncodedIsNotSent(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca)
		_, err := dial(t, ca, nil, n).Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{Text: "Gr\xfc\xdfe"})
		if err == nil || !strings.Contains(err.Error(), "not sent") || !strings.Contains(err.Error(), "UTF-8") || errors.Is(err, client.ErrOutcomeUnknown) {
			t.Errorf("got %v", err)
		}
	})
}

func TestAtCallsOneEndpoint(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		first, second := newNode(t, ca), newNode(t, ca)
		c := dial(t, ca, nil, first, second)
		for _, n := range []*node{second, first, second} {
			reply, err := c.System.GetStatus(client.At(t.Context(), n.server.URL), &warderv1.GetStatusRequest{})
			if err != nil || reply.GetNodeId() != n.server.URL {
				t.Errorf("got %q, %v", reply.GetNodeId(), err)
			}
		}
		if _, err := c.System.GetStatus(client.At(t.Context(), "https://elsewhere:1"), &warderv1.GetStatusRequest{}); err == nil {
			t.Error("At accepts an endpoint that the client does not have")
		}
	})
}

func TestInvalidEndpointsAreRefused(t *testing.T) {
	bad := []client.Config{
		{},
		{Endpoints: []string{"https://a:1"}},
		{Endpoints: []string{"http://a:1"}, CA: x509.NewCertPool()},
		{Endpoints: []string{"https://a:1/path"}, CA: x509.NewCertPool()},
		{Endpoints: []string{"https://user@a:1"}, CA: x509.NewCertPool()},
		{Endpoints: []string{"unix://relative"}},
		{Endpoints: []string{"://"}},
	}
	for _, config := range bad {
		if _, err := client.Dial(config); err == nil || !strings.Contains(err.Error(), "endpoint") {
			t.Errorf("%q: got %v", config.Endpoints, err)
		}
	}
}

func FuzzDial(f *testing.F) {
	for _, seed := range []string{"https://a:1", "unix:///a", "https://[::1]:8200/", "https://a?b", "unix://a/b"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, endpoint string) {
		c, err := client.Dial(client.Config{Endpoints: []string{endpoint}, CA: x509.NewCertPool()})
		if err == nil && !strings.HasPrefix(endpoint, "https://") && !strings.HasPrefix(endpoint, "unix:///") {
			t.Errorf("endpoint %q was accepted", endpoint)
		}
		if err == nil {
			c.Close()
		}
	})
}

func TestUnixSocket(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := &node{headers: make(chan http.Header, 1)}
		n.server = &httptest.Server{URL: "local"}
		path := filepath.Join(t.TempDir(), "warder.sock")
		listener, err := memnet.Of(t).Listen("unix", path)
		if err != nil {
			t.Fatal(err)
		}
		server := &http.Server{Handler: n.handler(), ReadHeaderTimeout: time.Second}
		go func() { _ = server.Serve(listener) }()
		t.Cleanup(func() { _ = server.Close() })
		c, err := client.Dial(client.Config{Endpoints: []string{"unix://" + path}, Dial: memnet.Of(t).Dial})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		if got, err := status(t, c); err != nil || got != "local" {
			t.Errorf("got %q, %v", got, err)
		}
		if header := <-n.headers; header.Get("Accept-Encoding") == "gzip" || header.Get("Content-Encoding") != "" {
			t.Errorf("the client offers compression: %v", header)
		}
	})
}
