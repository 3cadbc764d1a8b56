package pkcs11

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
	"warder/internal/testkit/ruletest"
)

func TestNoLoginIsTriedThatCouldLockThePINOrMustFail(t *testing.T) {
	check := func(token p11.TokenInfo) error { return (&engine{config: Config{Sessions: 4}}).checkBeforeLogin(token) }
	ruletest.Accepted(t, map[string]error{
		"just enough sessions": check(p11.TokenInfo{MaxSessionCount: 6}),
		"an unknown number":    check(p11.TokenInfo{MaxSessionCount: p11.CK_UNAVAILABLE_INFORMATION}),
	})
	ruletest.RefusedAs(t, hsm.ErrUnavailable, map[string]error{"too few sessions": check(p11.TokenInfo{MaxSessionCount: 5})})
	ruletest.RefusedAs(t, errLastAttempt, map[string]error{"the last attempt": check(p11.TokenInfo{Flags: p11.CKF_USER_PIN_FINAL_TRY})})
}

func TestWhichSettingsNameAToken(t *testing.T) {
	pin := func(context.Context) ([]byte, error) { return nil, nil }
	usual := Config{Module: "/module.so", Label: "warder", PIN: pin, Sessions: 1, Timeout: time.Second, Executable: []string{"warder"}}
	check := func(change func(*Config)) error { return ruletest.With(usual, change).validate() }
	ruletest.Accepted(t, map[string]error{
		"the longest label":              check(func(c *Config) { c.Label = strings.Repeat("a", 32) }),
		"only the longest serial number": check(func(c *Config) { c.Label, c.Serial = "", strings.Repeat("1", 16) }),
	})
	ruletest.RefusedAs(t, hsm.ErrBadInput, map[string]error{
		"neither":                check(func(c *Config) { c.Label = "" }),
		"a longer label":         check(func(c *Config) { c.Label = strings.Repeat("a", 33) }),
		"a longer serial number": check(func(c *Config) { c.Serial = strings.Repeat("1", 17) }),
		"no sessions":            check(func(c *Config) { c.Sessions = 0 }),
	})
}

func TestTheSizeOfAWrappedKey(t *testing.T) {
	e := &engine{}
	e.wrap.form = wrapRFC5649
	parse := func(blob, public int) error {
		key := hsm.WrappedKey{Blob: append([]byte{byte(wrapRFC5649)}, make([]byte, blob)...), Public: make([]byte, public)}
		return ruletest.Err(e.parseWrappedKey(key))
	}
	ruletest.Accepted(t, map[string]error{"the smallest": parse(16, 0), "the largest": parse(4096, 1024)})
	ruletest.RefusedAs(t, hsm.ErrBadInput, map[string]error{
		"smaller":             parse(8, 0),
		"larger":              parse(4104, 0),
		"no whole blocks":     parse(17, 0),
		"a larger public key": parse(16, 1025),
	})
}

func TestADestroyedKeyIsNotExpectedAgain(t *testing.T) {
	isExpected := func(isDestroyed bool) (byChild, byParent bool) {
		fingerprint := hsm.Fingerprint{1}
		destroyed := map[string]bool{fingerprint.String(): isDestroyed}
		child, parent := &engine{expected: keySet{}, destroyed: destroyed}, &expectedKeys{keys: keySet{}, destroyed: destroyed}
		ruletest.Accepted(t, map[string]error{"finding it": child.checkAgainstExpected(fingerprint.String(), fingerprint, nil)})
		parent.afterOperation(opClaimRoot, [][]byte{fingerprint[:]}, nil)
		return len(child.expected) > 0, len(parent.keys) > 0
	}
	for _, isDestroyed := range []bool{false, true} {
		byChild, byParent := isExpected(isDestroyed)
		ruletest.Equal(t, "the module's process", byChild, !isDestroyed)
		ruletest.Equal(t, "the node", byParent, !isDestroyed)
	}
}

func TestAWrongPINIsForgottenOnlyIfItIsTheStoredOne(t *testing.T) {
	storedAfter := func(refused pinHash) string {
		h := &childSupervisor{config: Config{Logger: slog.New(slog.DiscardHandler)}}
		h.login = loginState{pin: []byte("1"), hash: pinHash{1}, refused: map[pinHash]error{}}
		h.recordRefusal(refused, hsm.ErrPINRefused)
		return string(h.login.pin)
	}
	ruletest.Equal(t, "the stored PIN", storedAfter(pinHash{1}), "\x00")
	ruletest.Equal(t, "an earlier PIN", storedAfter(pinHash{2}), "1")
}

func TestNoOperationThatCreatesOrDestroysAKeyIsRepeated(t *testing.T) {
	ruletest.False(t, map[string]bool{
		"a new root":      opCreateRoot.isRetryable(),
		"its destruction": opDestroyRoot.isRetryable(),
		"a new KEK":       opCreateKEK.isRetryable(),
	})
	ruletest.True(t, map[string]bool{"a signature": opSignWrapped.isRetryable()})
}
