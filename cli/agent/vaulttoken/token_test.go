package vaulttoken_test

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
	"time"

	"warder/cli/agent/vaulttoken"
)

// FuzzToken checks that a token returns whole, and that neither another text nor another key opens.
func FuzzToken(f *testing.F) {
	f.Add("web", []byte("DER\nwith a line end"), "wvs.", 7)
	f.Add("\n\"", []byte{0}, "wvs."+strings.Repeat("A", 80), 60)
	own, _ := vaulttoken.NewSealer(bytes.Repeat([]byte{1}, 32))
	other, _ := vaulttoken.NewSealer(bytes.Repeat([]byte{2}, 32))
	f.Fuzz(func(t *testing.T, role string, certificate []byte, forged string, at int) {
		want := vaulttoken.Token{Role: strings.ToValidUTF8(role, ""), Ends: time.Unix(1<<31, 0).UTC(), Certificate: append(certificate, 1)}
		text := own.Seal(want)
		if got, isValid := own.Open(text); !isValid || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
		if _, isValid := other.Open(text); isValid {
			t.Error("another key opens the token")
		}
		changed := []byte(text)
		changed[uint(at)%uint(len(changed))] ^= 1
		for _, wrong := range []string{forged, string(changed), text[:len(text)-1]} {
			if _, isValid := own.Open(wrong); isValid {
				t.Errorf("%q opens", wrong)
			}
		}
	})
}
