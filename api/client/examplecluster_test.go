package client_test

import (
	"context"
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
)

// exampleNode is a fake node with one credential, which it reveals only with its token.
type exampleNode struct {
	warderv1connect.UnimplementedCredentialServiceHandler
	warderv1connect.UnimplementedTokenServiceHandler
}

type hasTokenKey struct{}

func (exampleNode) IssueToken(_ context.Context, r *warderv1.IssueTokenRequest) (*warderv1.IssueTokenResponse, error) {
	return &warderv1.IssueTokenResponse{Token: "example-token", ExpiresAt: timestamppb.New(time.Now().Add(r.GetTtl().AsDuration()))}, nil
}

func (exampleNode) RevealCredential(ctx context.Context, r *warderv1.RevealCredentialRequest) (*warderv1.RevealCredentialResponse, error) {
	if name := r.GetNamespace() + "/" + r.GetName(); name != "shop/db" {
		return nil, reason.New(warderv1.Reason_REASON_NOT_FOUND, "no credential "+name)
	}
	if ctx.Value(hasTokenKey{}) != true {
		return nil, reason.New(warderv1.Reason_REASON_UNAUTHENTICATED, "the request needs a token")
	}
	return &warderv1.RevealCredentialResponse{Fields: []*warderv1.SecretField{{Name: "password", Value: []byte("correct horse")}}}, nil
}

// exampleCluster starts an exampleNode, and returns the configuration of its clients.
func exampleCluster() (config client.Config, stop func()) {
	mux := http.NewServeMux()
	rpcs := connect.NewServer()
	warderv1connect.RegisterCredentialServiceHandler(rpcs, exampleNode{})
	warderv1connect.RegisterTokenServiceHandler(rpcs, exampleNode{})
	connecthttp.Mount(mux, rpcs)
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		hasToken := strings.HasSuffix(r.Header.Get("Authorization"), " example-token")
		mux.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), hasTokenKey{}, hasToken)))
	}))
	authorities := x509.NewCertPool()
	authorities.AddCert(server.Certificate())
	// Examples run in real time, so a stall of the machine must reach no limit. HTTP/2 would add one for pings.
	return client.Config{
		Endpoints: []string{server.URL}, CA: authorities, Timeout: time.Hour, AttemptTimeout: time.Hour, DialTimeout: time.Hour,
	}, server.Close
}
