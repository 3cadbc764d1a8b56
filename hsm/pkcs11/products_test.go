package pkcs11_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/hsm"
	"warder/hsm/hsmtest"
	"warder/hsm/pkcs11"
	"warder/internal/testkit/rocatest"
	"warder/internal/testkit/softtpm"
)

func tpmToken(t *testing.T) pkcs11.Config {
	t.Helper()
	tpm := softtpm.Start(t, knownPrimes(t)...)
	config := pkcs11.Config{Module: tpm.Module, Label: label, PIN: pinOf(userPIN), Env: tpm.Env, Timeout: time.Hour, Executable: []string{os.Args[0], childVerb}}
	if err := pkcs11.CreateToken(t.Context(), config); err != nil {
		t.Fatal(err)
	}
	return config
}

// imitation returns a token behind the proxy, which adds a product's refusals.
func imitation(t *testing.T, product string) pkcs11.Config {
	t.Helper()
	config := newProxy(t).config
	if product == "kms" { // it decrypts only with SHA-256, which SoftHSM lacks
		config = newProxyFor(t, nssToken(t)).config
	}
	config.Env = append(config.Env, "PROXY_IMITATE="+product)
	return config
}

func TestTPMContract(t *testing.T) {
	if testing.Short() {
		t.Skip("swtpm is slow; the short form has TestTPMKeepsKeysApart")
	}
	t.Parallel()
	hsmtest.Run(t, func(t *testing.T) hsm.Token { return open(t, tpmToken(t)) })
}

// TestTPMKeepsKeysApart destroys the oldest key, after which tpm2-pkcs11 gives new keys the handles of others.
func TestTPMKeepsKeysApart(t *testing.T) {
	t.Parallel()
	token, ctx := open(t, tpmToken(t)), t.Context()
	old, err := token.CreateRootKey(ctx, "root")
	if err != nil {
		t.Fatal(err)
	}
	node, err := token.NodeKey(ctx)
	if _, refused := old.Decrypt(ctx, make([]byte, hsm.RSABits/8)); err != nil || !errors.Is(refused, hsm.ErrBadInput) {
		t.Fatal(err, refused)
	}
	if err := token.DestroyKey(ctx, old.Fingerprint()); err != nil {
		t.Fatal(err)
	}
	_, created := token.CreateRootKey(ctx, "root")
	_, signed := node.Sign(ctx, make([]byte, hsm.DigestSize))
	if err := errors.Join(created, signed, token.Check(ctx)); err != nil {
		t.Error(err)
	}
}

func TestImitatedProducts(t *testing.T) {
	t.Parallel()
	for _, product := range []string{"yubihsm", "kms", "cloudhsm", "luna", "opensc"} {
		t.Run(product, func(t *testing.T) {
			if product == "kms" {
				skipSlowNSSKeys(t)
			}
			t.Parallel()
			hsmtest.Run(t, func(t *testing.T) hsm.Token {
				token := open(t, imitation(t, product))
				if token.Info().CustodyCapable {
					t.Error("the token claims to keep device keys")
				}
				return token
			})
		})
	}
}

// storedKeys returns the number of keys in a SoftHSM token, which has a file for each.
func storedKeys(t *testing.T, config pkcs11.Config) int {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(tokensOf(config), "*", "*-*.object"))
	if err != nil {
		t.Fatal(err)
	}
	return len(files)
}

func TestCheckLeavesNothingBehind(t *testing.T) {
	t.Parallel()
	for _, product := range []string{"", "yubihsm", "opensc"} {
		config := imitation(t, product)
		for _, keys := range []int{0, 2} {
			report, err := pkcs11.Check(t.Context(), config)
			if err := errors.Join(err, report.RootKey, report.NodeKey); err != nil || report.Info.CustodyCapable != (product == "") {
				t.Fatalf("%q: %v: %+v", product, err, report.Info)
			}
			if got := storedKeys(t, config); got != keys {
				t.Errorf("%q: the token has %d objects; want %d", product, got, keys)
			}
			token := open(t, config)
			if _, err := token.CreateRootKey(t.Context(), "root"); errors.Join(err, token.Close()) != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestCheckNamesWhatFails(t *testing.T) {
	t.Parallel()
	p := newProxy(t)
	p.fail(t, "C_SignInit mech 0x1041")
	report, err := pkcs11.Check(t.Context(), p.config)
	if err != nil || report.RootKey != nil || !errors.Is(report.NodeKey, hsm.ErrMechanism) || !strings.Contains(report.NodeKey.Error(), "P-256") {
		t.Errorf("%v: %+v", err, report)
	}
	if n := storedKeys(t, p.config); n != 0 {
		t.Errorf("the token has %d objects", n)
	}
}

func TestCreateTokenNeverErasesOne(t *testing.T) {
	t.Parallel()
	config := softToken(t)
	token := open(t, config)
	if _, err := token.NodeKey(t.Context()); errors.Join(err, token.Close()) != nil {
		t.Fatal(err)
	}
	other := config
	other.PIN = pinOf("another PIN")
	if err := pkcs11.CreateToken(t.Context(), other); !errors.Is(err, hsm.ErrBadInput) {
		t.Errorf("a label that is taken: %v", err)
	}
	other.Label = "second"
	if err := pkcs11.CreateToken(t.Context(), other); err != nil {
		t.Fatal(err)
	}
	open(t, other)
	config.RequireNodeKey = true
	open(t, config)
}

func TestCheckAgreesWithANode(t *testing.T) {
	t.Parallel()
	for product, works := range map[string]bool{"nethsm": true, "kms": true, "nolabels": false} {
		config := imitation(t, product)
		report, err := pkcs11.Check(t.Context(), config)
		if err := errors.Join(err, report.RootKey, report.NodeKey); (err == nil) != works || storedKeys(t, config) != 0 {
			t.Errorf("%s: the check leaves %d objects, and returns %v", product, storedKeys(t, config), err)
		}
		if _, err := open(t, config).NodeKey(t.Context()); (err == nil) != works {
			t.Errorf("%s: the node key: %v", product, err)
		}
	}
}

func TestMissingCustodyHasItsTrueReason(t *testing.T) {
	t.Parallel()
	p := newProxy(t)
	for fault, want := range map[string]string{"C_UnwrapKey ignore 1": "ignored the requested protection", "C_WrapKey mech 0x210a\nC_WrapKey rv 0x69": "NOT_WRAPPABLE"} {
		p.fail(t, fault)
		token := open(t, p.config)
		if info := token.Info(); token.Close() != nil || info.CustodyCapable || !strings.Contains(info.Detail, want) {
			t.Errorf("%s: %+v", fault, info)
		}
	}
}

func TestManualDestroysTheKeysOfANode(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/operate/hsm.md")
	command := regexp.MustCompile("softhsm2-util --delete[^`]*").Find(page)
	if command == nil {
		t.Fatalf("the manual names no command (%v)", err)
	}
	b := newProxiedToken(t, nil)
	if err := b.token.Close(); err != nil {
		t.Fatal(err)
	}
	run(t, b.config.Env[0], "sh", "-c", strings.ReplaceAll(string(command), "LABEL", "'"+label+"'"))
	if n := storedKeys(t, b.config); n != 0 {
		t.Errorf("the token has %d objects", n)
	}
}

func TestCheckRefusesROCA(t *testing.T) {
	config, primes := softToken(t), filepath.Join(t.TempDir(), "primes")
	if err := os.WriteFile(primes, []byte(strings.Repeat(rocatest.Primes, 16)), 0o600); err != nil {
		t.Fatal(err)
	}
	config.Env = append(config.Env, "RSA_PRIMES="+primes, "RSA_COUNT="+primes+".count")
	report, err := pkcs11.Check(t.Context(), config)
	if err != nil || !errors.Is(report.RootKey, hsm.ErrMechanism) || !strings.Contains(report.RootKey.Error(), "CVE-2017-15361") {
		t.Errorf("got %v, and for the root key %v", err, report.RootKey)
	}
}

func TestAdviceFollowsTheStandard(t *testing.T) {
	t.Parallel()
	if _, err := pkcs11.Open(t.Context(), imitation(t, "few-writers")); !strings.Contains(fmt.Sprint(err), "allows only 2 sessions") {
		t.Errorf("with few read/write sessions: %v", err)
	}
	p := newProxy(t)
	token := open(t, p.config)
	p.fail(t, "C_GenerateKey rv 0x201")
	err := token.CreateKEK(t.Context(), hsm.KEKID{1})
	if !errors.Is(err, hsm.ErrTokenFull) || !strings.Contains(err.Error(), "CKR_TOKEN_RESOURCE_EXCEEDED") {
		t.Errorf("without resources: %v", err)
	}
	p.fail(t, "C_GenerateKey rv 0xa3") // CKR_PIN_EXPIRED, which a token returns after a successful login
	if err := token.CreateKEK(t.Context(), hsm.KEKID{1}); !strings.Contains(fmt.Sprint(err), "change it with the vendor's tool") {
		t.Errorf("with an expired PIN: %v", err)
	}
}
