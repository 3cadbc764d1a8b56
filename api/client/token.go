package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
)

// TokenSource issues tokens and replaces them before they expire. Use its Token method in [Config].Token:
//
//	source := client.NewTokenSource(issuer, grants, 5*time.Minute)
//	bot, err := client.Dial(client.Config{…, Token: source.Token})
//
// It is safe for concurrent use. While one caller replaces the token, the others use the old one.
type TokenSource struct {
	issuer    *Client
	grants    []*warderv1.Grant
	ttl       time.Duration
	replacing chan struct{} // holds one element while a caller replaces the token

	mu        sync.Mutex // guards the fields below
	token     string
	replaceAt time.Time
	expiresAt time.Time
}

// NewTokenSource returns a source of tokens with the given grants and lifetime. The source requests them through issuer.
// The tokens work only with that client's certificate.
func NewTokenSource(issuer *Client, grants []*warderv1.Grant, ttl time.Duration) *TokenSource {
	return &TokenSource{issuer: issuer, grants: grants, ttl: ttl, replacing: make(chan struct{}, 1)}
}

// Token returns a valid token. After 7/12 to 2/3 of a token's lifetime, it requests a new one, so that programs do not all ask together.
// If that fails, it returns the old token until that expires.
func (s *TokenSource) Token(ctx context.Context) (string, error) {
	token, fresh := s.current(ctx)
	if fresh {
		return token, nil
	}
	select {
	case s.replacing <- struct{}{}:
	default:
		if token != "" {
			return token, nil // another caller is replacing the token
		}
		select {
		case s.replacing <- struct{}{}:
		case <-ctx.Done():
			return "", fmt.Errorf("wait for another caller to replace the token: %w", ctx.Err())
		}
	}
	defer func() { <-s.replacing }()
	if token, fresh = s.current(ctx); fresh {
		return token, nil
	}
	return s.issue(ctx, token)
}

// current returns the token, or "" if it has expired. fresh is false if the token should be replaced.
func (s *TokenSource) current(ctx context.Context) (token string, fresh bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if !now.Before(s.expiresAt) || ctx.Value(refusedTokenKey{}) == s.token {
		return "", false
	}
	return s.token, now.Before(s.replaceAt)
}

// issue requests a new token. If that fails, it returns the old token, if there is one.
func (s *TokenSource) issue(ctx context.Context, old string) (string, error) {
	if ctx.Value(refusedTokenKey{}) != nil {
		s.issuer.transport.reconnect() // its connections may present an earlier certificate
	}
	began := time.Now()
	response, err := s.issuer.Tokens.IssueToken(WithoutToken(ctx), &warderv1.IssueTokenRequest{
		Grants: s.grants, Ttl: durationpb.New(s.ttl),
	})
	if err != nil && old != "" {
		return old, nil
	}
	if err != nil {
		return "", fmt.Errorf("issue a token: %w", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.token, s.expiresAt = response.GetToken(), response.GetExpiresAt().AsTime()
	lifetime := s.expiresAt.Sub(began)
	s.replaceAt = began.Add(lifetime*2/3 - rand.N(max(lifetime/12, 1)))
	return s.token, nil
}

// refusedTokenKey is the key of a token that a [TokenSource] must not return again. Only the context passes through [Config].Token.
type refusedTokenKey struct{}

// replaceOutdatedToken returns a context with a new token, if the attempt's token has expired, or belongs to an earlier certificate.
// The node has then done nothing, so the call can be repeated. That new token is not replaced again.
func (a *attempt) replaceOutdatedToken(ctx context.Context, failure error) (_ context.Context, isReplaced bool) {
	sent := a.token.Load()
	isOutdated := errors.Is(failure, ErrTokenExpired) || Reason(failure) == warderv1.Reason_REASON_TOKEN_NOT_BOUND
	if sent == nil || sent.reissue == nil || !isOutdated {
		return ctx, false
	}
	text, err := sent.reissue(Linearizable(context.WithValue(withoutCallInfo{ctx}, refusedTokenKey{}, sent.text)))
	if err != nil || text == "" || text == sent.text {
		return ctx, false
	}
	return context.WithValue(ctx, tokenKey{}, requestToken{text: text}), true
}
