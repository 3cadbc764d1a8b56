package feed

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"fmt"
	"strings"
	"testing"

	"warder/internal/testkit/ruletest"
)

func TestWhatAReadingMayHold(t *testing.T) {
	check := func(change func(*line)) error { return ruletest.With(line{Stream: "s", Sequence: 1}, change).check() }
	ruletest.Accepted(t, map[string]error{
		"the most": check(func(l *line) { l.Stream, l.Data = strings.Repeat("s", 64), strings.Repeat("d", 64<<10) }),
	})
	ruletest.RefusedAs(t, ErrMalformed, map[string]error{
		"no stream":             check(func(l *line) { l.Stream = "" }),
		"a long stream":         check(func(l *line) { l.Stream = strings.Repeat("s", 65) }),
		"a stream of two lines": check(func(l *line) { l.Stream = "a\nb" }),
		"no number":             check(func(l *line) { l.Sequence = 0 }),
		"too much data":         check(func(l *line) { l.Data = strings.Repeat("d", 64<<10+1) }),
	})
}

func TestWhichKeysATokenCanContain(t *testing.T) {
	ruletest.Accepted(t, map[string]error{
		"P-256":   CheckKey(&ecdsa.PublicKey{Curve: elliptic.P256()}),
		"Ed25519": CheckKey(make(ed25519.PublicKey, 32)),
	})
	ruletest.Refused(t, map[string]error{
		"P-384":               CheckKey(&ecdsa.PublicKey{Curve: elliptic.P384()}),
		"a short Ed25519 key": CheckKey(make(ed25519.PublicKey, 31)),
	})
}

func TestAForgottenStreamCannotReturn(t *testing.T) {
	s := subject{forgottenStreams: 50}
	for i := range int64(16) {
		s.streams = append(s.streams, stream{id: fmt.Sprint(i), latest: 20 + i})
	}
	ruletest.Accepted(t, map[string]error{"a new stream": ruletest.Err(s.find(&line{Stream: "new", Time: 51}))})
	ruletest.RefusedAs(t, ErrRepeat, map[string]error{
		"after an older one was forgotten too": ruletest.Err(s.find(&line{Stream: "old", Time: 50})),
	})
}
