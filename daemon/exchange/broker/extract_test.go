package broker_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"testing"

	"warder/daemon/exchange/secretfield"
	"warder/internal/testkit/usertexttest"
)

func extract(t testing.TB, field string, given []byte) (string, error) {
	t.Helper()
	name, field, _ := strings.Cut(field, " ")
	value, err := profile(t, name).ExtractField(field, given)
	return string(value), err
}

func pemText(label string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}))
}

// newECKey returns a private key and its public key in DER.
func newECKey(t testing.TB) (private, public []byte) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	private, privateErr := x509.MarshalECPrivateKey(key)
	public, publicErr := x509.MarshalPKIXPublicKey(key.Public())
	if err := errors.Join(privateErr, publicErr); err != nil {
		t.Fatal(err)
	}
	return private, public
}

func TestFieldsAreFoundAsPeopleBringThem(t *testing.T) {
	der, public := newECKey(t)
	key := pemText("EC PRIVATE KEY", der)
	download := fmt.Sprintf("{\n   \"name\": \"organizations/1/apiKeys/2\",\n   \"privateKey\": %q\n}\n", key)
	for _, c := range []struct {
		field, want string
		texts       []string
	}{
		{"binance secret", "s3cr3t", []string{"s3cr3t", " s3cr3t \n\n", `"s3cr3t"` + "\n", "'s3cr3t'", "  “s3cr3t”", "s3cr3t\u200b\u00a0"}},
		{"kraken secret", "a2V5a2V5+w==", []string{"a2V5a2V5\n+w==\n", `"a2V5a2V5+w=="`}},
		{"okx passphrase", `my key: {"it's"}`, []string{`my key: {"it's"}` + " \n"}},
		{"okx passphrase", `"quoted"`, []string{`'"quoted"'`}},
		{"coinbase api_key", "organizations/1/apiKeys/2", []string{download}},
		{"coinbase api_key", "1-2", []string{`{"id":"1-2","privateKey":"AAAA"}`}},
		{"coinbase ed25519_seed", "AA+/", []string{`{"id":"1-2","privateKey":"AA\u002B\/"}`}},
		{"coinbase ec_key", key, []string{
			key, download, fmt.Sprintf("%q", key), strings.ReplaceAll(key, "\n", `\n`), strings.ReplaceAll(key, "\n", " "),
			strings.ReplaceAll(key, "\n", "\n    "), pemText("EC PARAMETERS", []byte{6, 8}) + key, "Bag Attributes\n" + key + pemText("PUBLIC KEY", public),
			strings.ReplaceAll(key, "EC PRIVATE", "PRIVATE"), base64.StdEncoding.EncodeToString(der),
		}},
	} {
		for _, text := range c.texts {
			for name, saved := range usertexttest.Saved(text) {
				if got, err := extract(t, c.field, saved); err != nil || got != c.want {
					t.Errorf("%s, %q, %s: got %q, %v", c.field, text, name, got, err)
				}
			}
		}
	}
	if got, err := extract(t, "coinbase ec_key", der); err != nil || got != key {
		t.Errorf("DER: got %q, %v", got, err)
	}
	for name, saved := range usertexttest.Saved(` "value"` + "\n") {
		if got, err := extract(t, "static any", saved); err != nil || got != string(saved) {
			t.Errorf("a static value, %s: got %q, %v", name, got, err)
		}
	}
}

func TestAmbiguousFieldsNameTheCause(t *testing.T) {
	der, public := newECKey(t)
	key := pemText("EC PRIVATE KEY", der)
	for _, c := range []struct{ field, text, want string }{
		{"binance secret", "BINANCE_SECRET=s3cr3t", "begins with a name"},
		{"binance secret", "Secret Key: s3cr3t", "begins with a name"},
		{"binance secret", `{"secret":"s3cr3t"}`, "looks like JSON"},
		{"binance secret", "s3cr3t\u200bs3cr3t", "invisible character"},
		{"binance secret", `"s3cr3t",`, "stray quote"},
		{"binance secret", `'s3cr3t`, "stray quote"},
		{"binance secret", key, "give it as the field ed25519_key or rsa_key"},
		{"okx secret", key, "okx does not support"},
		{"okx passphrase", `"s3cr3t"`, "is in quotes"},
		{"okx passphrase", "s3cr3t\xe4", "not text in UTF-8"},
		{"coinbase ec_key", pemText("PUBLIC KEY", public), "is a public key"},
		{"coinbase ec_key", base64.StdEncoding.EncodeToString(public), "is a public key"},
		{"coinbase ec_key", "ssh-ed25519 AAAA ann@laptop", "is a public key"},
		{"coinbase ec_key", pemText("CERTIFICATE", public), "is a certificate"},
		{"coinbase ec_key", pemText("ENCRYPTED PRIVATE KEY", der), "is encrypted"},
		{"coinbase ec_key", strings.Replace(key, "\n", "\nProc-Type: 4,ENCRYPTED\n\n", 1), "is encrypted"},
		{"coinbase ec_key", pemText("OPENSSH PRIVATE KEY", der), "OpenSSH"},
		{"coinbase ec_key", key + key, "2 private keys"},
		{"coinbase ec_key", key[:100], "incomplete"},
		{"coinbase ec_key", pemText("EC PRIVATE KEY", der[:50]), "damaged"},
		{"coinbase ec_key", base64.StdEncoding.EncodeToString(der[:32]), "give it as the field ed25519_seed"},
		{"coinbase ec_key", `{"id":"1","privateKey":"` + base64.StdEncoding.EncodeToString(der[:32]) + `"}`, "give it as the field ed25519_seed"},
		{"coinbase ed25519_seed", key, "give it as the field ec_key"},
		{"coinbase ec_key", "s3cr3t", "must be a private key in PEM format"},
	} {
		_, err := extract(t, c.field, []byte(c.text))
		if !errors.Is(err, secretfield.ErrInvalid) || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("%s, %q: got %v, want %q", c.field, c.text, err, c.want)
		}
	}
}

// FuzzExtractField checks that the input stays unchanged, and that an extracted private key is found again.
func FuzzExtractField(f *testing.F) {
	der, _ := newECKey(f)
	f.Add([]byte(fmt.Sprintf(`{"name":"n","privateKey":%q}`, pemText("EC PRIVATE KEY", der))))
	f.Add([]byte("\xff\xfe\"\x00a\x00\"\x00"))
	f.Fuzz(func(t *testing.T, given []byte) {
		original := bytes.Clone(given)
		for _, field := range []string{"okx passphrase", "okx secret", "kraken secret", "coinbase ec_key"} {
			value, err := extract(t, field, given)
			if !bytes.Equal(given, original) || err != nil && !errors.Is(err, secretfield.ErrInvalid) {
				t.Fatalf("%s: %q is now %q; %v", field, original, given, err)
			}
			if again, _ := extract(t, field, []byte(value)); field == "coinbase ec_key" && again != value {
				t.Fatalf("%q became %q", value, again)
			}
		}
	})
}

func TestSessionsAreFoundAsPeopleCopyThem(t *testing.T) {
	const session, escaped = `a:1:{s:2:"id";s:3:"a/b";}f0`, `a:1:{s:2:\"id\";s:3:\"a\/b\";}f0`
	for given, want := range map[string]string{
		session + "\n": session, escaped: session, `"` + escaped + `"`: session, `'42["auth",{"session":"` + escaped + `","isDemo":0}]'`: session, "demo123": "demo123",
		`42["auth",{"sessionToken":"a"}]`: "", `42["auth",{"session":"a"`: "",
	} {
		if got, err := secretfield.ExtractSession([]byte(given)); string(got) != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %s and the error %v, want %s", given, got, err, want)
		}
	}
}
