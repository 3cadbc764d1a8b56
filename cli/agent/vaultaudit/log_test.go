package vaultaudit_test

import (
	"fmt"
	"strings"
	"testing"

	"warder/cli/agent/vaultaudit"
)

// The entries have the members that Vault 2.0.1 writes.
const log = `{"type":"request","auth":{"display_name":"approle","metadata":{"role_name":"web"}},"request":{"path":"twice"}}
{"type":"response","request":{"path":"auth/k8s/login"},"response":{"auth":{"accessor":"a","metadata":{"role":"web"}}}}
@cee: {"type":"response","auth":{"accessor":"a","display_name":"k8s-prod-web"},"request":{"path":"after-prefix"}}
{"type":"response","auth":{"accessor":"a"},"request":{"path":"auth/token/create"},"response":{"auth":{"accessor":"b"}}}
{"type":"response","auth":{"accessor":"b","display_name":"token"},"request":{"path":"by-child"},"response":{"data":{"k":1}}}
{"type":"response","auth":{"display_name":"k8s-prod-shop-web","metadata":{"role":"old"}},"request":{"path":"by-old-token"}}
{"type":"response","auth":{"accessor":"a"},"request":{"path":"deleted"},"response":{"data":{"http_status_code":404}}}
{"type":"response","auth":{"accessor":"a","policy_results":{"allowed":false}},"request":{"path":"denied"}}
{"type":"response","auth":{"accessor":"a"},"request":{"path":"invalid"},"response":{"data":{"error":"hmac"}}}
{"type":"response","request":{"path":"auth/oidc/oidc/callback"},"response":{"auth":{"accessor":"c","metadata":{"role":"dev"}}}}
{"type":"response","auth":{"accessor":"c","display_name":"sso-ann","metadata":{"role":"dev"}},"request":{"path":"by-person"}}
{"type":"response","auth":{"display_name":"token","metadata":{"role":"chosen"}},"request":{"path":"by-plain-token"}}
no JSON
{"type":"respon`

func TestReadFindsTheServedRequestsOfRoles(t *testing.T) {
	var got []string
	long := strings.Repeat("x", 17<<20) + "\n"
	skipped, err := vaultaudit.Read(strings.NewReader(long+log), []string{"k8s", "k8s/prod"}, func(r vaultaudit.Request) error {
		got = append(got, fmt.Sprintf("%s/%s %s %t", r.Role.Mount, r.Role.Name, r.Path, r.IsFound))
		return nil
	})
	const want = "k8s/web auth/k8s/login false, k8s/web after-prefix false, k8s/web auth/token/create false, k8s/web by-child true, " +
		"k8s/prod/old by-old-token false, k8s/web deleted false"
	if strings.Join(got, ", ") != want || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
	if skipped != (vaultaudit.Skipped{Refused: 2, WithoutRole: 3, Unreadable: 2}) {
		t.Errorf("skipped %+v", skipped)
	}
}

func TestRecentForgetsOnlyUnusedKeys(t *testing.T) {
	recent := vaultaudit.NewRecent[int](10)
	recent.Put("used", 1)
	for i := range 100 {
		recent.Put(fmt.Sprint(i), i)
		if value, _ := recent.Get("used"); value != 1 {
			t.Fatalf("after %d further keys, the used one is gone", i)
		}
	}
	if _, isKnown := recent.Get("70"); isKnown {
		t.Error("it keeps more than twice its size")
	}
}

func FuzzRead(f *testing.F) {
	f.Add(log)
	f.Fuzz(func(t *testing.T, text string) {
		_, err := vaultaudit.Read(strings.NewReader(text), nil, func(r vaultaudit.Request) error {
			if r.Role.Mount == "" || r.Role.Name == "" {
				t.Errorf("a request without a role: %+v", r)
			}
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	})
}
