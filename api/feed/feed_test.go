package feed_test

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"warder/api/feed"
)

var (
	start         = time.Unix(1_800_000_000, 0)
	clusterKey, _ = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	deviceKey, _  = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
)

func newTrust(revoked ...string) *feed.Trust {
	return &feed.Trust{Issuer: "https://example", Namespace: "plant", Time: start, Keys: []jose.JSONWebKey{{Key: clusterKey.Public(), KeyID: "1"}}, Revoked: revoked}
}

func newToken(number int) feed.Token {
	return feed.Token{
		ID: fmt.Sprintf("%032x", number), Issuer: "https://example", Subject: "device:plant/a", Purpose: "telemetry", Key: deviceKey.Public(),
		Issued: start.Add(time.Duration(number) * time.Second), Expires: start.Add(time.Hour), Series: "0011223344556677",
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// signed returns the token's line, and a line for each of count readings.
func signed(token string, key crypto.Signer, from feed.Position, at time.Time, count int) [][]byte {
	signer, out := must(feed.NewSigner(token, key, from)), []byte(nil)
	for i := range count {
		out = must(signer.Append(out, fmt.Sprint("reading\n<", i), at))
	}
	return bytes.Split(bytes.TrimSpace(out), []byte("\n"))
}

func newVerifier(options feed.Options) *feed.Verifier {
	options.Clock = func() time.Time { return start.Add(time.Minute) }
	return feed.NewVerifier(newTrust(), options)
}

func TestVerify(t *testing.T) {
	stream := feed.Position{Stream: "s"}
	with := func(change func(*feed.Token)) [][]byte {
		token := newToken(1)
		change(&token)
		return signed(must(token.JWT(clusterKey, "1")), deviceKey, stream, start, 3)
	}
	good := with(func(*feed.Token) {})
	twoUses, text := newToken(1), must(newToken(1).JWT(clusterKey, "1"))
	twoUses.Uses = 2
	limited := signed(must(twoUses.CWT(clusterKey, "1")), deviceKey, stream, start, 2)
	edToken, edKey := newToken(2), ed25519.NewKeyFromSeed(make([]byte, 32))
	edToken.Key = edKey.Public()
	shortLived := newToken(1)
	shortLived.Expires = start.Add(-time.Second)
	for name, c := range map[string]struct {
		lines   [][]byte
		options feed.Options
		want    error // of the last line; the others must pass
	}{
		"in order":         {lines: good},
		"late start":       {lines: [][]byte{good[0], good[2]}},
		"next token":       {lines: slices.Concat(good, signed(must(edToken.CWT(clusterKey, "1")), edKey, feed.Position{Stream: "s", Sequence: 3}, start, 1))},
		"Ed25519 in a JWT": {lines: signed(must(edToken.JWT(clusterKey, "1")), edKey, stream, start, 1)},
		"gap":              {lines: [][]byte{good[0], good[1], good[3]}, want: feed.ErrGap},
		"missing start":    {lines: [][]byte{good[0], good[2]}, options: feed.Options{FromStart: true}, want: feed.ErrGap},
		"repeat":           {lines: slices.Concat(good, good[:2]), want: feed.ErrRepeat},
		"changed data":     {lines: [][]byte{good[0], bytes.Replace(good[1], []byte("reading"), []byte("Reading"), 1)}, want: feed.ErrSignature},
		"changed number":   {lines: [][]byte{good[0], bytes.Replace(good[1], []byte(`"seq":1`), []byte(`"seq":2`), 1)}, want: feed.ErrSignature},
		"stale":            {lines: good[:2], options: feed.Options{MaxAge: time.Second}, want: feed.ErrStale},
		"future":           {lines: signed(text, deviceKey, stream, start.Add(3*time.Minute), 1), want: feed.ErrStale},
		"expired":          {lines: [][]byte{fmt.Appendf(nil, `{"token":%q}`, must(shortLived.JWT(clusterKey, "1"))), good[1]}, want: feed.ErrToken},
		"used up":          {lines: slices.Concat(limited, signed(must(twoUses.CWT(clusterKey, "1")), deviceKey, feed.Position{}, start, 1)), want: feed.ErrToken},
		"no token":         {lines: good[1:2], want: feed.ErrToken},
		"self-made token":  {lines: signed(must(newToken(1).CWT(deviceKey, "1")), deviceKey, stream, start, 1)[:1], want: feed.ErrToken},
		"other namespace":  {lines: with(func(t *feed.Token) { t.Subject = "device:plant-2/a" })[:1], want: feed.ErrToken},
		"other purpose":    {lines: with(func(t *feed.Token) { t.Purpose = "order" })[:1], want: feed.ErrPurpose},
		"old trust":        {lines: good[:1], options: feed.Options{MaxTrustAge: time.Second}, want: feed.ErrOldTrust},
		"not JSON":         {lines: [][]byte{[]byte("42")}, want: feed.ErrMalformed},
	} {
		v := newVerifier(c.options)
		for i, line := range c.lines {
			var want error
			if i == len(c.lines)-1 {
				want = c.want
			}
			reading, err := v.Verify(line)
			if wantReading := (want == nil || errors.Is(want, feed.ErrGap)) && !bytes.HasPrefix(line, []byte(`{"token"`)); !errors.Is(err, want) || (reading != nil) != wantReading {
				t.Errorf("%s, line %d: got %v and %v, want %v", name, i+1, reading, err, want)
			}
		}
	}
}

func TestNewTrustAppliesToKnownTokens(t *testing.T) {
	otherKey := newTrust()
	otherKey.Keys[0] = jose.JSONWebKey{Key: deviceKey.Public(), KeyID: "2"}
	lines := signed(must(newToken(1).JWT(clusterKey, "1")), deviceKey, feed.Position{}, start, 1)
	for trust, want := range map[*feed.Trust]error{newTrust(): nil, newTrust(newToken(1).ID): feed.ErrRevoked, newTrust(newToken(1).Series): feed.ErrRevoked, otherKey: feed.ErrToken} {
		v := newVerifier(feed.Options{})
		must(v.Verify(lines[0]))
		v.SetTrust(trust)
		if _, err := v.Verify(lines[1]); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func TestForgottenReadingsStayOld(t *testing.T) {
	v, all := newVerifier(feed.Options{}), [][]byte(nil)
	for i := range 40 {
		all = append(all, signed(must(newToken(i/2+1).JWT(clusterKey, "1")), deviceKey, feed.Position{}, start.Add(time.Duration(i)*time.Second), 1)...)
	}
	for _, line := range all {
		must(v.Verify(line))
	}
	for _, line := range all {
		if reading, _ := v.Verify(line); reading != nil {
			t.Errorf("%v is accepted twice", reading)
		}
	}
}

func FuzzVerify(f *testing.F) {
	for _, token := range []string{must(newToken(1).JWT(clusterKey, "1")), must(newToken(1).CWT(clusterKey, "1"))} {
		f.Add(token, signed(token, deviceKey, feed.Position{}, start, 1)[1])
	}
	f.Fuzz(func(t *testing.T, token string, line []byte) {
		v := newVerifier(feed.Options{})
		_, _ = feed.ParseTrust(line)
		_, _ = feed.TokenID(line)
		_, _ = v.Verify(fmt.Appendf(nil, `{"token":%q}`, token))
		if reading, _ := v.Verify(line); reading != nil && reading.Data != "reading\n<0" {
			t.Errorf("%v was never signed", reading)
		}
	})
}

func Example() {
	token, key := must(newToken(1).JWT(clusterKey, "1")), deviceKey // from "warder feed token"
	signer := must(feed.NewSigner(token, key, feed.Position{}))
	lines := must(signer.Append(nil, "42.7 kWh", start))

	trust := newTrust() // from "warder feed trust" and feed.ParseTrust
	verifier := feed.NewVerifier(trust, feed.Options{Clock: func() time.Time { return start }})
	for line := range bytes.Lines(lines) {
		if reading, err := verifier.Verify(line); err != nil {
			fmt.Println("do not trade on this:", err)
		} else if reading != nil {
			fmt.Println(reading.Subject, reading.Sequence, reading.Data)
		}
	}
	// Output: device:plant/a 1 42.7 kWh
}

// After a restore and a rotation, the trust has as many keys as before, and the same first one.
func TestNewTrustEndsTheTokensOfALostKey(t *testing.T) {
	withKey := func(key *ecdsa.PrivateKey, id string) *feed.Trust {
		trust := newTrust()
		trust.Keys = append(trust.Keys, jose.JSONWebKey{Key: key.Public(), KeyID: id})
		return trust
	}
	lostKey := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	lines := signed(must(newToken(1).JWT(lostKey, "lost")), deviceKey, feed.Position{}, start, 2)
	verifier := newVerifier(feed.Options{})
	verifier.SetTrust(withKey(lostKey, "lost"))
	must(verifier.Verify(lines[0]))
	must(verifier.Verify(lines[1]))
	verifier.SetTrust(withKey(must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), "next"))
	if _, err := verifier.Verify(lines[2]); !errors.Is(err, feed.ErrToken) {
		t.Errorf("got %v, want %v", err, feed.ErrToken)
	}
}
