package secrets_test

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
	"warder/internal/testkit/usertexttest"
)

//suite:slow
func TestInputAsPeopleGiveIt(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		testnode.Case(t, "typed values", func() { checkValuesAsPeopleTypeThem(t, f) })
		testnode.Case(t, "keys", func() { checkKeysAsOpenSSLWritesThem(t, f) })
		testnode.Case(t, "files", func() { checkFilesAsPeopleSaveThem(t, f) })
		testnode.Case(t, "long policies", func() { checkTheLimitOfAPolicyIsTheSameInEachEncoding(f) })
	})
}

func checkFilesAsPeopleSaveThem(t *testing.T, f *testnode.Fixture) {
	const policy = "// für alle\npermit (principal, action == Action::\"token.issue\", resource);\n"
	f.Warder("identity create operator:system/ann --group admins --out $DIR/ann")
	clean := map[string]string{"policy": policy, "secret": "\"s3cr3t\" \n"}
	for _, name := range []string{"context.yaml", "ca.pem", "certificate.pem", "key.pem"} {
		clean["ann/"+name] = f.ReadFile("ann/" + name)
	}
	count := 0
	for form := range usertexttest.Saved(policy) {
		for name, text := range clean {
			f.WriteFile(name, usertexttest.Saved(text)[form])
		}
		f.Warder("whoami --context $DIR/ann/context.yaml", "operator:system/ann")
		f.Warder("policy put default/all $DIR/policy")
		if got := f.Warder("policy show default/all"); got != policy {
			t.Errorf("%s: the stored policy is %q", form, got)
		}
		count++
		name := fmt.Sprintf("default/key-%d", count)
		f.Warder("credential put " + name + " --profile binance --field api_key=@$DIR/secret --field secret=@$DIR/secret")
		f.Warder("credential rotate " + name + " --no-check --field api_key=@$DIR/secret --field secret=@$DIR/secret")
		for _, version := range []string{"1", "2"} {
			f.Warder("credential show "+name+" --reveal --field secret --version "+version, `\As3cr3t\z`)
		}
	}
}

func checkKeysAsOpenSSLWritesThem(t *testing.T, f *testnode.Fixture) {
	for _, args := range [][]string{
		{"ecparam", "-genkey", "-name", "prime256v1", "-out", "key"},
		{"ec", "-in", "key", "-pubout", "-out", "public"},
		{"ec", "-in", "key", "-out", "clean"},
	} {
		openssl := exec.CommandContext(t.Context(), "openssl", args...)
		openssl.Dir = f.Dir
		testnode.FailOn(t, openssl.Run())
	}
	f.WriteFile("download", fmt.Appendf(nil, `{"name": "organizations/1/apiKeys/2", "privateKey": %q}`, f.ReadFile("key")))
	const put = "credential put default/coinbase --profile coinbase --field api_key=@$DIR/download --field ec_key=@$DIR/"
	f.Fails(put+"public", "ec_key: the value is a public key")
	f.Warder(put + "key")
	f.Warder("credential rotate default/coinbase --no-check --field api_key=@$DIR/download --field ec_key=@$DIR/download")
	for _, version := range []string{"1", "2"} {
		if got := f.Warder("credential show default/coinbase --reveal --field ec_key --version " + version); got != f.ReadFile("clean") {
			t.Errorf("version %s has another key than openssl", version)
		}
	}
	f.Warder("credential sign default/coinbase GET https://api.coinbase.com/api/v3/brokerage/accounts", "Bearer ey")
}

func checkValuesAsPeopleTypeThem(t *testing.T, f *testnode.Fixture) {
	f.WriteFile("key", []byte("key"))
	f.Warder("credential put default/binance --profile binance --field api_key=@$DIR/key --field secret=@$DIR/key")
	f.Fails("limit set default/binance --max-order-quantity BTCUSDT=0,5", "BTCUSDT=0,5 has a comma in a number")
	f.Fails("limit set default/binance --symbols BTCUSDT --max-order-value 1,000", `"1,000" has a comma`)
	f.Fails("audit search --resource default/binance", "TYPE:NAMESPACE/NAME", "!not every node")
	f.Warder("audit search --since 2026-01-31", "credential.write")
	if _, notice, _ := f.Try("audit search --since 1h --until 2h", ""); !strings.Contains(notice, "the range of time is empty") {
		t.Errorf("an empty range: %q", notice)
	}
	f.Fails("whoami --context /dev/zero", "/dev/zero is too large")
	f.Fails("status --ca /dev/zero", "/dev/zero is too large")
	f.Fails("resume --symbol BTC\x1b[2J", "BTC", "!\x1b")
	f.Fails("policy put default/all $DIR/\x1b[2J", `\\x1b\[2J`, "!\x1b")
	f.Fails("policy delete default/gr\xfc\xdfe --yes", "not sent", "UTF-8", "!no answer")
	f.WriteFile("latin1", []byte("\n// Gr\xfc\xdfe\n"))
	f.Fails("policy put default/all $DIR/latin1", "line 2 is not text in UTF-8", "!no answer")

	f.Warder("identity create workload:default/web --out $DIR/web")
	f.Pipe(`permit (principal is Workload, action in [Action::"token.issue", Action::"credential.read"], resource);`,
		"policy put default/web -")
	const asWeb = " --context $DIR/web/context.yaml"
	token := strings.TrimSpace(f.Warder("token issue --grant credential.read=credential:default/binance" + asWeb))
	for _, text := range []string{token + " ", `"` + token + "\"\n\n"} {
		f.WriteFile("token", usertexttest.Saved(text)["UTF-16LE"])
		f.Warder("credential show default/binance --token @$DIR/token"+asWeb, "profile +binance")
	}
}

func checkTheLimitOfAPolicyIsTheSameInEachEncoding(f *testnode.Fixture) {
	const statement = "forbid (principal is Device, action, resource);"
	f.Warder("identity create device:shop/forbidden")
	longest := statement + strings.Repeat("\n", 64<<10-len(statement))
	for form, file := range usertexttest.Saved(longest) {
		f.WriteFile("policy", file)
		f.Warder("policy put shop/long $DIR/policy")
		f.WriteFile("policy", usertexttest.Saved(longest + "\n")[form])
		f.Fails("policy put shop/long $DIR/policy", "the limit is 65536 bytes")
	}
}
