package daemon_test

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
)

func TestSigningGrantEndsWhenItsHolderIsRevokedOrDisabled(t *testing.T) {
	f := newOperatorFixture(t)
	f.warder("identity create workload:plant/build --out $DIR/first")
	f.warder("key create plant/boot --purpose firmware --owner workload:plant/build")
	f.pipe(`permit (principal is Workload, action, resource);`, "policy put plant/build -")
	signIn := func(dir string) caller {
		t.Helper()
		certificate, err := tls.LoadX509KeyPair(filepath.Join(f.dir, dir, "certificate.pem"), filepath.Join(f.dir, dir, "key.pem"))
		f.check(err)
		return f.node.withToken(t, f.node.caller(t, &certificate),
			`{"grants":[{"actions":["key.sign"],"resource":{"type":"key","namespace":"plant","name":"boot"}}],"ttl":"600s"}`)
	}
	call := func(who caller, method, fields string) answer {
		t.Helper()
		return f.node.post(t, who, "/warder.v1.FirmwareService/"+method, `{"namespace":"plant","name":"boot",`+fields+"}")
	}
	sign := func(who caller, grant string) answer {
		t.Helper()
		return call(who, "SignWithGrant", fmt.Sprintf(`"grant":%q,"digest":"%s="`, grant, strings.Repeat("A", 43)))
	}
	createGrant := func(who caller) string {
		t.Helper()
		var grant struct{ ID string }
		created := call(who, "CreateSigningGrant", `"signatures":10,"ttl":"3600s","input":"sha256:`+strings.Repeat("0", 64)+`"`)
		f.check(json.Unmarshal(created.body, &grant))
		if got := sign(who, grant.ID); got.status != http.StatusOK {
			t.Fatalf("a new grant does not sign: %s, after %s", got.body, created.body)
		}
		return grant.ID
	}

	holder := signIn("first")
	grant := createGrant(holder)
	if got := sign(signIn("first"), grant); got.status != http.StatusOK {
		t.Errorf("a new token alone has ended the grant: %s", got.body)
	}
	for _, step := range []struct{ end, readmit, dir string }{
		{"disable", "enable", "first"},
		{"revoke", "issue --out $DIR/second", "second"},
	} {
		f.warder("identity " + step.end + " workload:plant/build --yes")
		if got := sign(holder, grant); got.status == http.StatusOK {
			t.Errorf("the grant signs after %s", step.end)
		}
		f.warder("identity " + step.readmit + " workload:plant/build")
		holder = signIn(step.dir)
		if got := sign(holder, grant); !strings.Contains(string(got.body), "the grant does not cover this signature") {
			t.Errorf("after %s and a new sign-in: %d %s", step.end, got.status, got.body)
		}
		grant = createGrant(holder)
	}
}
