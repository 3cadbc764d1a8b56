package issuer

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"warder/daemon/core/base/identity"
)

func FuzzNameFrom(f *testing.F) {
	for _, seed := range []string{"ann.lee@example.com", "@", "--İ--", strings.Repeat("a", 39) + ".b"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, address string) {
		longest := nameFrom(address) + "-" + strings.Repeat("0", 20)
		if _, err := identity.ParseName(longest); err != nil {
			t.Errorf("%q gives %q: %v", address, longest, err)
		}
	})
}

func FuzzMapGroups(f *testing.F) {
	for _, seed := range []string{`{"groups":["devs","x"]}`, `{"groups":"devs"}`, `{"groups":[["devs"]]}`, `{"_claim_names":{"groups":"a"}}`} {
		f.Add(seed)
	}
	developers := identity.Group{Namespace: identity.MustName("shop"), Name: identity.MustName("developers")}
	people := People{Mappings: []GroupMapping{{From: "devs", To: developers}}}
	f.Fuzz(func(t *testing.T, payload string) {
		var c claims
		if json.Unmarshal([]byte(payload), &c) != nil {
			return
		}
		groups, err := people.mapGroups(c)
		claim, _ := json.Marshal(c["groups"])
		if err != nil && !errors.Is(err, errClaim) {
			t.Errorf("%s: the refusal %v does not name its cause", payload, err)
		}
		if len(groups) > 0 && (err != nil || !strings.Contains(string(claim), `"devs"`)) {
			t.Errorf("%s gives %v and %v", payload, groups, err)
		}
	})
}
