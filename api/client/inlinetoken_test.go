package client_test

import (
	"context"
	"net/http"
	"slices"
	"testing"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"warder/api/client"
	"warder/api/codec"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
)

// requestRecorder is a node that notes the kind of each request.
type requestRecorder struct {
	warderv1connect.UnimplementedCredentialServiceHandler
	requests chan string
}

func (r *requestRecorder) RevealCredential(context.Context, *warderv1.RevealCredentialRequest) (*warderv1.RevealCredentialResponse, error) {
	return &warderv1.RevealCredentialResponse{Version: 1}, nil
}

func (r *requestRecorder) start(t *testing.T, ca *authority) *node {
	n, mux := &node{}, http.NewServeMux()
	mux.Handle("/", n.handler())
	rpcs := connect.NewServer()
	warderv1connect.RegisterCredentialServiceHandler(rpcs, r)
	connecthttp.Mount(mux, rpcs, codec.HandlerOptions(1<<20)...)
	n.serve(t, ca, http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		kind := "token"
		if request.Header.Get("Warder-Inline-Token") != "" {
			kind = "inline"
		} else if request.Header.Get("Authorization") != "" {
			kind = "read"
		}
		r.requests <- kind
		mux.ServeHTTP(w, request)
	}))
	return n
}

func (r *requestRecorder) expectRead(t *testing.T, c *client.Client, want ...string) {
	t.Helper()
	secret, err := c.ReadCredential(t.Context(), "a/db")
	var got []string
	for len(r.requests) > 0 {
		got = append(got, <-r.requests)
	}
	if err != nil || secret.Version != 1 || !slices.Equal(got, want) {
		t.Errorf("%v, %v after the requests %v, want %v", secret, err, got, want)
	}
}

func TestReadIsOneRequest(t *testing.T) {
	ca, recorder := newAuthority(t), &requestRecorder{requests: make(chan string, 16)}
	n := recorder.start(t, ca)
	c := dial(t, ca, nil, n)
	recorder.expectRead(t, c, "inline")

	withToken := dial(t, ca, func(config *client.Config) {
		config.Token = func(context.Context) (string, error) { return "narrow", nil }
	}, n)
	recorder.expectRead(t, withToken, "read")
	recorder.expectRead(t, withToken, "read")
}
