package client_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/memnet"
)

func TestTokenSource(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca)
		issuer := dial(t, ca, nil, n)
		source := client.NewTokenSource(issuer, nil, time.Minute)
		c := dial(t, ca, func(config *client.Config) { config.Token = source.Token }, n)
		var callers sync.WaitGroup
		for range 3 {
			callers.Go(func() {
				if _, err := status(t, c); err != nil {
					t.Error(err)
				}
			})
		}
		callers.Wait()
		if n.calls.Load() != 4 {
			t.Errorf("%d calls, want 3 and one for the token", n.calls.Load())
		}
		with := 0
		for range 4 {
			if header := <-n.headers; header.Get("Authorization") == "Bearer token-1" {
				with++
			}
		}
		if with != 3 {
			t.Errorf("%d calls had the token, want 3", with)
		}
	})
}

// TestAClientIssuesItsOwnTokens configures a client to issue its own tokens. The call that issues a token must itself be sent
// without one.
func TestAClientIssuesItsOwnTokens(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		var source *client.TokenSource
		c := dial(t, ca, func(config *client.Config) {
			config.Token = func(ctx context.Context) (string, error) { return source.Token(ctx) }
		}, newNode(t, ca))
		source = client.NewTokenSource(c, nil, time.Minute)
		if _, err := status(t, c); err != nil {
			t.Error(err)
		}
	})
}

func TestAnErrorSaysThatTheTokenWasRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca)
		n.refuse(warderv1.Reason_REASON_PERMISSION_DENIED)
		_, refused := status(t, dial(t, ca, nil, n))
		c := dial(t, ca, func(config *client.Config) {
			config.Token = func(context.Context) (string, error) { return "", refused }
		}, n)
		if _, err := status(t, c); !errors.Is(err, client.ErrPermissionDenied) || !strings.Contains(err.Error(), "cannot get a token: refused by the test") {
			t.Errorf("got %v", err)
		}
	})
}

// issuer issues tokens that are valid for a minute, until it is told to fail.
type issuer struct {
	warderv1connect.TokenServiceClient
	failure error
	calls   int
}

func (i *issuer) IssueToken(context.Context, *warderv1.IssueTokenRequest) (*warderv1.IssueTokenResponse, error) {
	i.calls++
	return &warderv1.IssueTokenResponse{Token: "token", ExpiresAt: timestamppb.New(time.Now().Add(time.Minute))}, i.failure
}

func TestTokensThatAreIssuedTogetherAreReplacedApart(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		tokens, sources := &issuer{}, make([]*client.TokenSource, 60)
		for i := range sources {
			sources[i] = client.NewTokenSource(&client.Client{Tokens: tokens}, nil, time.Minute)
		}
		callsAfter := func(pause time.Duration) int {
			time.Sleep(pause)
			for _, source := range sources {
				source.Token(t.Context())
			}
			return tokens.calls
		}
		callsAfter(0)
		none, some, all := callsAfter(35*time.Second), callsAfter(2500*time.Millisecond), callsAfter(2500*time.Millisecond)
		if none != 60 || some == 60 || some == 120 || all != 120 {
			t.Errorf("%d, %d and %d tokens were issued after 35, 37.5 and 40 seconds", none, some, all)
		}
	})
}

func TestATokenIsUsedUntilItExpires(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		tokens := &issuer{}
		source := client.NewTokenSource(&client.Client{Tokens: tokens}, nil, time.Minute)
		if _, err := source.Token(t.Context()); err != nil {
			t.Fatal(err)
		}
		tokens.failure = errors.New("no node answers")
		time.Sleep(59 * time.Second)
		if token, err := source.Token(t.Context()); token != "token" || err != nil {
			t.Errorf("a second before the token expires: %q, %v", token, err)
		}
		time.Sleep(time.Second)
		if token, err := source.Token(t.Context()); !errors.Is(err, tokens.failure) {
			t.Errorf("when the token expires: %q, %v", token, err)
		}
	})
}
