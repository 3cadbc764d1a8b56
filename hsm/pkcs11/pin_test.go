package pkcs11_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"

	"warder/hsm"
	"warder/hsm/pkcs11"
)

type reconnecting interface {
	IsFailing() bool
	AllowLogin()
}

func TestChangedPINIsReadAgain(t *testing.T) {
	t.Parallel()
	var source atomic.Value
	source.Store(userPIN)
	b := newProxiedToken(t, func(c *pkcs11.Config) {
		c.CurrentPIN = func(context.Context) ([]byte, error) { return []byte(source.Load().(string)), nil }
	})
	const lostSessions, crash = "!C_DecryptInit drop 0", "!C_Decrypt crash 0"
	for _, step := range []struct {
		name, pin, fault string
		byOperator       bool
		logins           int
		want             error
	}{
		{"the login outlasts a change of the source", "wrong 1", "", false, 0, nil},
		{"the next login sends only the source's PIN", "wrong 1", lostSessions, false, 1, hsm.ErrPINRefused},
		{"nobody can repeat a refused PIN", "wrong 1", "", true, 0, hsm.ErrPINRefused},
		{"a corrected PIN is tried", userPIN, "", false, 1, nil},
		{"a new child gets the source's PIN", "wrong 2", crash, false, 1, hsm.ErrPINRefused},
		{"a second wrong PIN", "wrong 3", "", false, 1, hsm.ErrPINRefused},
		{"a third attempt needs an operator", userPIN, "", false, 0, hsm.ErrPINRefused},
		{"the last attempt is never used", userPIN, "C_GetTokenInfo flags 0x20000", true, 0, hsm.ErrPINRefused},
		{"the token is locked", userPIN, "C_Login rv 0xa4", true, 1, hsm.ErrPINLocked},
		{"the token is unlocked", userPIN, "", true, 1, nil},
		{"a running child leaves the last attempt too", userPIN, "C_GetTokenInfo flags 0x20000\nC_DecryptInit rv 0x101", false, 0, hsm.ErrPINRefused},
	} {
		before := b.count(t, "C_Login")
		source.Store(step.pin)
		b.fail(t, step.fault)
		if step.byOperator {
			b.token.(reconnecting).AllowLogin()
		}
		for _, err := range []error{b.token.Check(t.Context()), b.decrypt(t.Context())} {
			if !errors.Is(err, step.want) {
				t.Fatalf("%s: got %v, want %v", step.name, err, step.want)
			}
		}
		if logins := b.count(t, "C_Login") - before; logins != step.logins {
			t.Errorf("%s: %d logins, want %d", step.name, logins, step.logins)
		}
		if step.want != nil && !b.token.(reconnecting).IsFailing() {
			t.Errorf("%s: the token does not report its failure", step.name)
		}
	}
}

// SoftHSM without its folder reports only that the key is missing.
func TestAnyFaultAsksForAHealthCheck(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, nil)
	for range 2 { // the second call caches the key's handle
		if _, err := b.token.NodeKey(t.Context()); err != nil || b.token.(reconnecting).IsFailing() {
			t.Fatalf("a working token fails: %v", err)
		}
	}
	b.rename(t, b.tokens, b.tokens+".away")
	if _, err := b.token.NodeKey(t.Context()); !b.token.(reconnecting).IsFailing() {
		t.Errorf("the token reports no failure after: %v", err)
	}
}
