package token_test

import (
	"context"
	"strings"
	"testing"

	"warder/daemon/core/authorization/token"
)

func FuzzPayload(f *testing.F) {
	f.Add(`{"iss":"a","sub":"workload:default/bot","aud":"a","iat":1,"nbf":1,"exp":9,"jti":"x","cnf":{"x5t#S256":"y"},"epoch":3,` +
		`"authorization_details":[{"type":"warder","actions":["a","b"],"resource":{"type":"t","namespace":"n","name":"m"}}],"max_uses":5}`)
	f.Fuzz(func(t *testing.T, text string) {
		claims, ok := token.DecodePayload([]byte(text))
		if !ok {
			return
		}
		if again, err := token.EncodePayload(claims); err != nil || string(again) != text {
			t.Errorf("%q is accepted, but its claims are encoded as %q, %v", text, again, err)
		}
		if strings.ContainsAny(text, " \t\r\n\\") {
			t.Errorf("%q is accepted, although it has spaces or escapes", text)
		}
	})
}

func FuzzVerify(f *testing.F) {
	c := newCluster(f)
	good, _ := c.issue(f, newRequest())
	f.Add(good)
	f.Add("..")
	f.Fuzz(func(t *testing.T, raw string) {
		if _, err := c.service.Verify(t.Context(), raw, certificate); err == nil && raw != good {
			t.Errorf("%q is accepted, but was never issued", raw)
		}
	})
}

func BenchmarkIssue(b *testing.B) {
	c := newCluster(b)
	request := newRequest()
	b.ReportAllocs()
	for b.Loop() {
		if _, _, err := c.service.Issue(request); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkVerifyFirst(b *testing.B) {
	c := newCluster(b)
	raw, _ := c.issue(b, newRequest())
	b.ReportAllocs()
	for b.Loop() {
		if _, ok := c.service.VerifySignature(raw); !ok {
			b.Fatal("the token does not verify")
		}
	}
}

func BenchmarkVerifyAgain(b *testing.B) {
	c := newCluster(b)
	raw, _ := c.issue(b, newRequest())
	b.ReportAllocs()
	for b.Loop() {
		if _, err := c.service.Verify(context.Background(), raw, certificate); err != nil {
			b.Fatal(err)
		}
	}
}
