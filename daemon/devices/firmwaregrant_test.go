package devices_test

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

func TestSigningGrantEndsWhenItsHolderIsRevokedOrDisabled(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create workload:plant/build --out $DIR/first")
		f.Warder("key create plant/boot --purpose firmware --owner workload:plant/build")
		f.Pipe(`permit (principal is Workload, action, resource);`, "policy put plant/build -")
		signIn := func(dir string) testnode.Caller {
			t.Helper()
			certificate, err := tls.LoadX509KeyPair(filepath.Join(f.Dir, dir, "certificate.pem"), filepath.Join(f.Dir, dir, "key.pem"))
			f.Check(err)
			return f.Node.WithToken(t, f.Node.Caller(t, &certificate),
				`{"grants":[{"actions":["key.sign"],"resource":{"type":"key","namespace":"plant","name":"boot"}}],"ttl":"600s"}`)
		}
		call := func(who testnode.Caller, method, fields string) testnode.Answer {
			t.Helper()
			return f.Node.Post(t, who, "/warder.v1.FirmwareService/"+method, `{"namespace":"plant","name":"boot",`+fields+"}")
		}
		sign := func(who testnode.Caller, grant string) testnode.Answer {
			t.Helper()
			return call(who, "SignWithGrant", fmt.Sprintf(`"grant":%q,"digest":"%s="`, grant, strings.Repeat("A", 43)))
		}
		createGrant := func(who testnode.Caller) string {
			t.Helper()
			var grant struct{ ID string }
			created := call(who, "CreateSigningGrant", `"signatures":10,"ttl":"3600s","input":"sha256:`+strings.Repeat("0", 64)+`"`)
			f.Check(json.Unmarshal(created.Body, &grant))
			if got := sign(who, grant.ID); got.Status != http.StatusOK {
				t.Fatalf("a new grant does not sign: %s, after %s", got.Body, created.Body)
			}
			return grant.ID
		}

		holder := signIn("first")
		grant := createGrant(holder)
		if got := sign(signIn("first"), grant); got.Status != http.StatusOK {
			t.Errorf("a new token alone has ended the grant: %s", got.Body)
		}
		for _, step := range []struct{ end, readmit, dir string }{
			{"disable", "enable", "first"},
			{"revoke", "issue --out $DIR/second", "second"},
		} {
			f.Warder("identity " + step.end + " workload:plant/build --yes")
			if got := sign(holder, grant); got.Status == http.StatusOK {
				t.Errorf("the grant signs after %s", step.end)
			}
			f.Warder("identity " + step.readmit + " workload:plant/build")
			holder = signIn(step.dir)
			if got := sign(holder, grant); !strings.Contains(string(got.Body), "the grant does not cover this signature") {
				t.Errorf("after %s and a new sign-in: %d %s", step.end, got.Status, got.Body)
			}
			grant = createGrant(holder)
		}
	})
}
