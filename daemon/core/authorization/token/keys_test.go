package token_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/authorization/token"
	"warder/keystore/keyring"
)

func TestKeyRotation(t *testing.T) {
	c := newCluster(t)
	old, _ := c.issue(t, newRequest())
	if err := c.service.Rotate(t.Context()); err != nil {
		t.Fatal(err)
	}
	keys := func() int {
		t.Helper()
		published, err := c.service.JWKS()
		if err != nil {
			t.Fatal(err)
		}
		return strings.Count(string(published), `"kid"`)
	}
	if n := keys(); n != 2 {
		t.Fatalf("got %d published keys, want the old and the new one", n)
	}
	header := func(raw string) string { text, _, _ := strings.Cut(raw, "."); return text }
	if raw, _ := c.issue(t, newRequest()); header(raw) != header(old) {
		t.Error("the new key signs before every node has loaded it")
	}
	c.now = noon.Add(3 * time.Minute)
	fresh, _ := c.issue(t, newRequest())
	if header(fresh) == header(old) {
		t.Error("the old key still signs after the rotation")
	}
	for name, raw := range map[string]string{"old": old, "new": fresh} {
		if _, err := c.service.Verify(t.Context(), raw, certificate); err != nil {
			t.Errorf("a token of the %s key is refused: %v", name, err)
		}
	}
	c.now = noon.Add(2 * time.Hour)
	c.service.Sweep(t.Context())
	if err := c.service.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	if n := keys(); n != 1 {
		t.Errorf("got %d published keys after the old key's tokens have expired, want 1", n)
	}
	if _, err := c.service.Parse(t.Context(), old); !errors.Is(err, token.ErrExpired) {
		t.Errorf("token of a deleted key: got %v, want %v", err, token.ErrExpired)
	}
	for range token.MaxKeys - 1 {
		if err := c.service.Rotate(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.service.Rotate(t.Context()); !errors.Is(err, token.ErrTooManyKeys) {
		t.Errorf("one rotation too many: got %v, want %v", err, token.ErrTooManyKeys)
	}
}

// TestKeyIsKeptUntilItsLastTokenExpires issues a token with the longest lifetime just before the next key starts to sign. No
// sweep may delete the old key before this token expires, not even a sweep on a node whose clock is a minute ahead.
func TestKeyIsKeptUntilItsLastTokenExpires(t *testing.T) {
	c := newCluster(t)
	if err := c.service.Rotate(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.now = noon.Add(2*time.Minute - time.Second)
	request := newRequest()
	request.TTL = token.MaxTTL
	raw, claims := c.issue(t, request)
	c.now = claims.ExpiresAt().Add(-time.Second)
	c.serveAt(t, time.Minute).Sweep(t.Context())
	if err := c.service.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := c.service.Verify(t.Context(), raw, certificate); err != nil {
		t.Errorf("the token is refused in its last second: %v", err)
	}
}

func TestOldKeyIsRotatedOnce(t *testing.T) {
	c := newCluster(t)
	before, _ := c.service.JWKS()
	c.now = noon.Add(30*24*time.Hour - time.Hour)
	c.service.Sweep(t.Context())
	if err := c.service.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	if early, _ := c.service.JWKS(); string(early) != string(before) {
		t.Error("the key is replaced before it is 30 days old")
	}
	c.now = c.now.Add(2 * time.Hour)
	for range 3 { // three nodes do so
		c.service.Sweep(t.Context())
	}
	if err := c.service.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	after, err := c.service.JWKS()
	if err != nil || strings.Count(string(after), `"kid"`) != 2 || len(after) <= len(before) {
		t.Errorf("after 30 days, the keys are %s, %v; want one new key", after, err)
	}
}

func TestSealedNodeRefusesTokens(t *testing.T) {
	c := newCluster(t)
	raw, claims := c.issue(t, newRequest())
	if _, err := c.service.Verify(t.Context(), raw, certificate); err != nil {
		t.Fatal(err)
	}
	c.holder.Clear()
	if err := c.service.Reload(t.Context()); !errors.Is(err, keyring.ErrSealed) || !errors.Is(c.service.Problem(), keyring.ErrSealed) {
		t.Errorf("load: %v, problem: %v; want %v", err, c.service.Problem(), keyring.ErrSealed)
	}
	_, _, issueErr := c.service.Issue(newRequest())
	_, verifyErr := c.service.Verify(t.Context(), raw, certificate)
	_, keysErr := c.service.JWKS()
	for _, err := range []error{issueErr, verifyErr, keysErr, c.service.CheckValid(claims)} {
		if !errors.Is(err, keyring.ErrSealed) {
			t.Errorf("on a sealed node: got %v, want %v", err, keyring.ErrSealed)
		}
	}
}

// TestOtherNodesSeeRevocationsAndNewKeys uses two services, like two nodes.
func TestOtherNodesSeeRevocationsAndNewKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		other := c.serve(t, "cluster-a", 0)
		var running sync.WaitGroup
		defer running.Wait()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		running.Go(func() { _ = other.Run(ctx) })
		synctest.Wait()
		raw, claims := c.issue(t, newRequest())
		if _, err := other.Verify(t.Context(), raw, certificate); err != nil {
			t.Fatal(err)
		}
		if err := c.service.Revoke(t.Context(), operator, claims.ID); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if _, err := other.Verify(t.Context(), raw, certificate); !errors.Is(err, token.ErrRevoked) {
			t.Errorf("token that another node revoked: got %v, want %v", err, token.ErrRevoked)
		}
		if err := c.service.Rotate(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.now = noon.Add(4 * time.Minute)
		fresh, _ := c.issue(t, newRequest())
		synctest.Wait()
		if _, err := other.Verify(t.Context(), fresh, certificate); err != nil {
			t.Errorf("a token is refused because another node created its key: %v", err)
		}
	})
}

func TestAKeyFromTheFutureDoesNotPutOffTheNextRotation(t *testing.T) {
	c := newCluster(t)
	c.now = noon.AddDate(0, 0, 400)
	c.service.Sweep(t.Context())
	c.now = noon.AddDate(0, 0, 31)
	c.service.Sweep(t.Context())
	if err := c.service.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	if keys, err := c.service.JWKS(); err != nil || strings.Count(string(keys), `"kid"`) != 3 {
		t.Errorf("the keys are %s, %v; want the first one, the one from the future, and a new one", keys, err)
	}
}
