package secrets_test

import (
	"crypto/mldsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

func TestMLDSAKeysRotateAndOutlastARestore(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.SetUpRecovery("shares")
		files := map[string]string{"empty": "", "small": strings.Repeat("x", 64<<10), "large": strings.Repeat("x", 64<<10+1)}
		signAll := func(flags, version string) {
			t.Helper()
			block, _ := pem.Decode([]byte(f.Warder("key show boot --public --version " + version)))
			public, err := x509.ParsePKIXPublicKey(block.Bytes)
			f.Check(err)
			for name, text := range files {
				f.WriteFile(name, []byte(text))
				signature, _ := base64.StdEncoding.DecodeString(strings.TrimSpace(f.Warder("key sign boot $DIR/" + name + " --algorithm ml-dsa-65" + flags)))
				if err := mldsa.Verify(public.(*mldsa.PublicKey), []byte(text), signature, nil); err != nil {
					t.Errorf("version %s, %s file: %v", version, name, err)
				}
			}
		}
		f.Warder("key create boot --algorithm ml-dsa-65 --custody sealed --purpose firmware --owner workload:default/build", "ml-dsa-65")
		signAll("", "1")
		f.Warder("key rotate boot --yes")
		f.Warder("firmware list boot", `(?s)( digest .*){3}`)
		f.Restore(f.BackUp("", "full"))
		f.Retry("key show boot")
		signAll(" --key-version 2", "2")
		signAll(" --key-version 1", "1")
		f.Warder("key destroy boot 1 --yes --stop-programs")
		f.Fails("key sign boot $DIR/large --algorithm ml-dsa-65 --key-version 1", "destroyed")
		f.Pipe(`forbid (principal, action == Action::"key.sign", resource) when { context.algorithm == "ml-dsa-65" };`, "policy put system/classic -")
		f.Warder("audit search --action key.sign", "mu [0-9a-f]{128}")
		f.Fails("key sign boot $DIR/large --algorithm ml-dsa-65", "policies system/classic")
	})
}

func TestWhatCannotUseMLDSASaysSo(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		const flags = " --purpose firmware --owner workload:default/build"
		key, err := mldsa.GenerateKey(mldsa.MLDSA44())
		f.Check(err)
		der, err := x509.MarshalPKCS8PrivateKey(key)
		f.Check(err)
		f.WriteFile("key", der)
		f.Warder("key import boot $DIR/key --custody sealed"+flags, "ml-dsa-44")
		f.Warder("key create ed --algorithm ed25519 --custody sealed" + flags)
		for command, want := range map[string]string{
			"key create other --algorithm ml-dsa-44" + flags:                            "give --custody sealed",
			"key import other $DIR/key" + flags:                                         `choose custody "sealed"`,
			"firmware sign boot ../../internal/tools/demo/meter-1.2.bin --out $DIR/out": "MCUboot cannot verify ml-dsa-44",
			"firmware certify boot --subject CN=a":                                      "cannot sign certificates with ml-dsa-44",
			"device ca create plant/ca --subject CN=a --algorithm ml-dsa-44":            "cannot sign certificates with ml-dsa-44",
			"agent sign boot --input $DIR/key --module $DIR/key -- true":                "cannot pass on signatures of ml-dsa-44",
			"key sign boot --algorithm ml-dsa-44 --digest " + strings.Repeat("00", 64):  "signs no digest",
			"key sign boot $DIR/key":                                                    "the key uses ml-dsa-44",
			"key sign ed - --algorithm ml-dsa-44":                                       "the key uses ed25519",
			"key sign boot - --algorithm ml-dsa-44 --key-version 2":                     "no such version",
		} {
			f.Fails(command, want)
		}
	})
}
