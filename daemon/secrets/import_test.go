package secrets_test

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
	"warder/internal/testkit/usertexttest"
)

func TestImportAndExportOfOneCredential(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		text := "EMPTY=\nexport DATABASE_URL=postgres://a:pa$$@db/shop # primary\nKEY=\"one\ntwo's\"\n"
		for i := range 37 {
			text += fmt.Sprintf("VARIABLE_%d=%[1]d\n", i)
		}
		f.WriteFile(".env", usertexttest.Saved(text)["UTF-16LE"])
		f.Warder("credential import $DIR/.env shop/app --dry-run", `DATABASE_URL +shop/app +DATABASE_URL +create`, "nothing was stored", "!postgres")
		f.Fails("credential show shop/app", "not found")
		f.Warder("credential import $DIR/.env shop/app --format json", `"action": "create"`, "!postgres")
		f.Warder("credential show shop/app --reveal --field DATABASE_URL", `\Apostgres://a:pa\$\$@db/shop\z`)
		f.Warder("credential show shop/app --reveal --field EMPTY", `\A\z`)
		want := f.Warder("credential export shop/app --type json", `"KEY": "one\\ntwo's"`, `"VARIABLE_36": "36"`)
		for _, fileType := range []string{"env", "json", "yaml"} {
			f.Warder("credential export shop/app --out $DIR/copy." + fileType)
			f.Warder("credential import $DIR/copy." + fileType + " shop/" + fileType)
			if got := f.Warder("credential export --format json shop/" + fileType); got != want {
				t.Errorf("%s: got %s, want %s", fileType, got, want)
			}
		}
		if info, err := os.Stat(filepath.Join(f.Dir, "copy.env")); err != nil || info.Mode() != 0o600 {
			t.Errorf("the exported file: %v, %v", info, err)
		}
		f.Fails("credential export shop/app --out $DIR/copy.env", "exists")
		f.Fails("credential export shop/app --out=", "--out is empty", "!postgres")

		f.Fails("credential import $DIR/.env shop/app", "shop/app exists", "--existing")
		f.Pipe("A=1", "credential import - shop/app --type env --existing skip")
		f.Pipe("B=2", "credential import - shop/app --type env --existing update")
		f.Warder("credential export shop/app --type env", "B=2", "VARIABLE_36", "!(?m)^A=")
		f.Pipe("C=3", "credential import - shop/app --type env --existing replace")
		f.Warder("credential export shop/app --type env", `\AC=3\n\z`)
	})
}

func TestImportMapsNames(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		for text, want := range map[string]string{
			"first: 1\nDATABASE_URL: a\ndatabase.url: b": `line 3: "database.url" and "DATABASE_URL" \(line 2\) would both become the credential shop/database-url`,
			"first: 1\ndb: {a b: 1,\n  a_b: 2}":          "line 3: .* line 2 would both become the field a_b",
			"first: 1\n密码: 2":                            "line 2: .* gives no name",
		} {
			f.WriteFile("bad.yaml", []byte(text))
			f.Fails("credential import $DIR/bad.yaml -n shop", want)
		}
		f.Warder("credential list -A", "!shop")
		f.Fails("credential put shop/prod/db --profile static --field a=env:KEY", "next: try shop/prod-db")
		f.Fails("credential put DATABASE_URL --profile static --field a=env:KEY", "next: try database-url")

		f.WriteFile("all.yaml", []byte("DATABASE_URL: x\nprod/db: {user: ann}\nprod:\n  web: {tls key: !!binary /wA=}\n"))
		f.Warder("credential import $DIR/all.yaml -n shop", "DATABASE_URL +shop/database-url +value", "prod/db/user +shop/prod-db +user", "prod/web/tls key +shop/prod-web +tls_key")
		f.Warder("credential import $DIR/all.yaml other/one", "other/one +prod.web.tls_key")
		f.Warder("credential put shop/binance --profile binance --field api_key=env:KEY --field secret=env:KEY")
		f.Fails("credential export -n shop --type json", "prod-web:tls_key is not text", "!ann")
		f.Warder("credential export -n shop --dry-run", "would export +shop/prod-db", "!ann", "!binance")
		exported := f.Warder("credential export -n shop", "!binance")
		f.Pipe(exported, "credential import - --type yaml -n copy")
		if got := f.Warder("credential export -n copy"); got != exported {
			t.Errorf("got %s, want %s", got, exported)
		}

		f.Warder("credential list --all-namespaces", `(?s)copy/prod-db.*other/one.*shop/binance`)
		if _, notice, _ := f.Try("credential list", ""); !strings.Contains(notice, "--all-namespaces also lists copy, other, shop") {
			t.Errorf("the notice is %q", notice)
		}
		f.Pipe(`forbid (principal, action == Action::"credential.read", resource == Namespace::"other");`, "policy put system/hidden -")
		f.Warder("credential list --all-namespaces", "shop/binance", "!other")
		f.Warder("identity create workload:shop/web --out $DIR/web")
		f.Pipe(`permit (principal is Workload, action in [Action::"token.issue", Action::"credential.read"], resource);`, "policy put shop/web -")
		f.Warder("credential list -A --format json --context $DIR/web/context.yaml", "prod-db", "!copy")
	})
}

//suite:slow
func TestLargeCredentials(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		value := make([]byte, 1<<20)
		rand.NewChaCha8([32]byte{}).Read(value)
		f.WriteFile("large", value)
		f.Warder("credential put shop/keystore --profile static --field jks=@$DIR/large")
		f.Fails("credential update shop/keystore --field more=env:KEY", "1048579 bytes in total; at most 1048576")
		value[0]++
		f.WriteFile("large", value)
		f.Warder("credential update shop/keystore --field jks=@$DIR/large --grace 0s")
		f.Warder("operator rotate data --yes")
		f.Check(f.Run.End())
		f.Run = f.Node.Launch(t)
		testnode.Eventually(t, "the restarted node returns the value", func() error {
			if got, stderr, _ := f.Try("credential show shop/keystore --reveal --field jks", ""); got != string(value) {
				return fmt.Errorf("got %d other bytes; %s", len(got), stderr)
			}
			return nil
		})

		var text strings.Builder
		for i := range 500 {
			fmt.Fprintf(&text, "VARIABLE_WITH_LONG_NAME_%03d=%s\n", i, base64.StdEncoding.EncodeToString(value[i:i+1500]))
		}
		f.Pipe(text.String(), "credential import - shop/many --type env")
		if got := f.Warder("credential export shop/many --type env"); strings.ReplaceAll(got, "'", "") != text.String() {
			t.Errorf("the export has %d bytes, and differs from the import", len(got))
		}
		f.Fails("credential update shop/many --field more=env:KEY", "1 to 500 fields")
	})
}

func TestPagesOfCredentialsHaveALimitedSize(t *testing.T) {
	if testing.Short() {
		t.Skip("it stores 36,000 fields; TestPagesWhileTheListChanges is the quick test of pages")
	}
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		const credentials, versions = 20, 8 // with 14 KiB of names in each version
		var text strings.Builder
		for i := range credentials {
			fmt.Fprintf(&text, "c%d:\n", i)
			for field := range 227 {
				fmt.Fprintf(&text, "  %063d: x\n", field)
			}
		}
		for range versions {
			f.Pipe(text.String(), "credential import - --type yaml --existing replace")
		}
		ann := dialAdministrator(t, f)
		first, err := ann.Credentials.ListCredentials(t.Context(), &warderv1.ListCredentialsRequest{Namespace: "default"})
		if err != nil || proto.Size(first) > 2<<20 || first.GetNextPageToken() == "" {
			t.Errorf("the first page has %d bytes; %v", proto.Size(first), err)
		}
		if got := strings.Count(f.Warder("credential list"), "default/c"); got != credentials {
			t.Errorf("the list has %d credentials, want %d", got, credentials)
		}
	})
}

func dialAdministrator(t *testing.T, f *testnode.Fixture) *client.Client {
	dir := filepath.Join(f.Dir, "ann")
	f.Warder("identity create operator:system/ann --group admins --out " + dir)
	ann, err := client.Dial(client.Config{
		Dial:      memnet.Of(t).Dial,
		Endpoints: []string{"https://" + f.Node.Config.API.Advertise}, CAFile: filepath.Join(dir, "ca.pem"), TrustDomain: testnode.TrustDomain, Timeout: testnode.Timeout,
		AttemptTimeout: testnode.Timeout, Certificate: client.CertificateFiles(filepath.Join(dir, "certificate.pem"), filepath.Join(dir, "key.pem")),
	})
	testnode.FailOn(t, err)
	t.Cleanup(ann.Close)
	return ann
}

// TestPagesWhileTheListChanges deletes and adds credentials between two pages, while another caller lists them too.
func TestPagesWhileTheListChanges(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		var text strings.Builder
		var want, got []string
		for i := range 150 {
			fmt.Fprintf(&text, "c%03d: x\n", i)
			want = append(want, fmt.Sprintf("c%03d", i))
		}
		f.Pipe(text.String(), "credential import - --type yaml")
		ann, request := dialAdministrator(t, f), &warderv1.ListCredentialsRequest{Namespace: "default", PageSize: 40}
		for page := 0; page == 0 || request.PageToken != ""; page++ {
			reply, err := ann.Credentials.ListCredentials(t.Context(), request)
			testnode.FailOn(t, err)
			for _, c := range reply.GetCredentials() {
				got = append(got, c.GetName())
			}
			request.PageToken = reply.GetNextPageToken()
			switch page {
			case 0:
				f.Warder("credential delete c039 --yes") // the page token names it
				f.Warder("credential delete c040 --yes")
			case 1:
				f.PutSecret("default/a")
				f.Warder("credential list", "default/a", "!c040", "c149")
			}
		}
		if want = slices.Delete(want, 40, 41); !slices.Equal(got, want) {
			t.Errorf("got %v", got)
		}
	})
}

func TestAListCanLeaveTheSecretsOut(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.PutSecret("default/a")
		f.PutSecret("shop/a")
		f.Warder("credential put default/key" + exchangeKey)
		request := &warderv1.ListCredentialsRequest{Namespace: "default", PageSize: 1, WithoutSecrets: true, WithOtherNamespaces: true}
		reply, err := dialAdministrator(t, f).Credentials.ListCredentials(t.Context(), request)
		testnode.FailOn(t, err)
		if reply.GetCredentials()[0].GetName() != "key" || !slices.Equal(reply.GetOtherNamespaces(), []string{"shop"}) {
			t.Errorf("got %v; want one page with the key, and the namespace shop", reply)
		}
	})
}

func TestAnExportWaitsForOneApprovalAtATime(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewApprovalFixture(t, "credential.delete")
		f.Pipe(`@approvals("1") forbid (principal, action == Action::"credential.reveal", resource is Credential)
			when { resource.name like "guarded*" };
			permit (principal in Group::"system/security", action == Action::"approval.approve", resource == Policy::"system/guard");`,
			"policy put system/guard - --socket $SOCKET")
		f.Warder("secret put default/guarded-a --generate password")
		f.Warder("secret put default/guarded-b --generate password")
		result := f.Wait("secret export --namespace default", "reject")
		f.Match("export", result, []string{"guarded-a", "can no longer be approved"})
		f.Warder("approval list", "!pending")
	})
}
