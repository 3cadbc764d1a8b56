package crl

import (
	"crypto/x509"
	"math/big"
	"testing"
	"time"
)

func TestWhenTheFileKeepsItsList(t *testing.T) {
	now := time.Now()
	list := func(number int64, signedInHours time.Duration) *x509.RevocationList {
		return &x509.RevocationList{Number: big.NewInt(number), ThisUpdate: now.Add(signedInHours * time.Hour)}
	}
	unnumbered := &x509.RevocationList{ThisUpdate: now.Add(-2 * time.Hour)}
	for name, c := range map[string]struct {
		file, fetched *x509.RevocationList
		want          bool
	}{
		"the same list":                         {list(5, -2), list(5, -2), true},
		"a node lags behind":                    {list(5, -2), list(4, -3), true},
		"another node signed it earlier":        {list(5, -2), list(5, -3), true},
		"a higher number":                       {list(5, -2), list(6, -3), false},
		"the same number, signed later":         {list(5, -2), list(5, -1), false},
		"a restore has lowered the number":      {list(5, -2), list(4, -1), false},
		"the file's list is not yet valid":      {list(5, 2), list(4, -1), false},
		"neither list is valid yet":             {list(5, 2), list(4, 1), true},
		"the file's list has no number":         {unnumbered, list(4, -3), false},
		"the fetched list has no number":        {list(5, -1), unnumbered, false},
		"only the fetched list is not in force": {list(5, -2), list(5, 1), false},
	} {
		if got := isAsNew(c.file, c.fetched); got != c.want {
			t.Errorf("%s: kept is %t", name, got)
		}
	}
}

func TestListsOfOneIssuerHaveItsNameAndItsKey(t *testing.T) {
	list := func(name, key string) *x509.RevocationList {
		return &x509.RevocationList{RawIssuer: []byte(name), AuthorityKeyId: []byte(key)}
	}
	for name, c := range map[string]struct {
		a, b *x509.RevocationList
		want bool
	}{
		"the same CA":                {list("plant", "1"), list("plant", "1"), true},
		"the CA's next key":          {list("plant", "1"), list("plant", "2"), false},
		"two roots that name no key": {list("root", ""), list("other root", ""), false},
	} {
		if got := hasIssuerOf(c.a)(c.b); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
