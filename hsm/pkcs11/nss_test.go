package pkcs11_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/hsm"
	"warder/hsm/hsmtest"
	"warder/hsm/pkcs11"
)

// nssFastPIN makes NSS hash the PIN once. By default, NSS hashes it 10,000 times to decrypt a stored key.
const nssFastPIN = "NSS_MAX_MP_PBE_ITERATION_COUNT=1"

// nssToken creates an NSS key database.
func nssToken(t testing.TB) pkcs11.Config {
	t.Helper()
	dir := t.TempDir()
	pin := filepath.Join(dir, "pin")
	if err := os.WriteFile(pin, []byte(userPIN+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, nssFastPIN, program(t, "libnss3-tools", "certutil"), "-N", "-d", "sql:"+dir, "-f", pin)
	return pkcs11.Config{
		Module: module(t, "libnss3", "/usr/lib/x86_64-linux-gnu/libsoftokn3.so", "/usr/lib/x86_64-linux-gnu/nss/libsoftokn3.so", "/usr/lib/aarch64-linux-gnu/libsoftokn3.so"),
		Label:  "NSS Certificate DB", PIN: pinOf(userPIN), Timeout: time.Hour, Executable: []string{os.Args[0], childVerb},
		Init: fmt.Sprintf("configDir='sql:%s' certPrefix='' keyPrefix='' secmod='secmod.db' flags=", dir),
		Env:  []string{nssFastPIN},
	}
}

func TestNSSContract(t *testing.T) {
	skipSlowNSSKeys(t)
	t.Parallel()
	hsmtest.Run(t, func(t *testing.T) hsm.Token {
		token := open(t, nssToken(t))
		// NSS has its own format for wrapped keys. The detail must tell this to operators.
		if i := token.Info(); !i.CustodyCapable || !strings.Contains(i.Detail, "of this make") || i.OAEP != hsm.SHA256 {
			t.Errorf("info: %+v", i)
		}
		return token
	})
}

func skipSlowNSSKeys(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("NSS takes seconds for each RSA key; the short form has TestNSSSignsWithADeviceKey and TestKMSPassesTheCheck")
	}
}

func TestNSSSignsWithADeviceKey(t *testing.T) {
	t.Parallel()
	token, kek, digest := open(t, nssToken(t)), hsm.KEKID{1}, make([]byte, hsm.DigestSize)
	createErr := token.CreateKEK(t.Context(), kek)
	key, generateErr := token.GenerateWrapped(t.Context(), kek, hsm.ECDSAP256SHA256)
	_, signErr := token.SignWrapped(t.Context(), kek, key, digest)
	if err := errors.Join(createErr, generateErr, signErr); err != nil || !strings.Contains(token.Info().Detail, "of this make") {
		t.Fatalf("%v: %+v", err, token.Info())
	}
	key.Blob[len(key.Blob)/2] ^= 1
	if _, err := token.SignWrapped(t.Context(), kek, key, digest); !errors.Is(err, hsm.ErrBadInput) {
		t.Errorf("a damaged key: got %v, want %v", err, hsm.ErrBadInput)
	}
}

func TestKMSPassesTheCheck(t *testing.T) {
	t.Parallel()
	report, err := pkcs11.Check(t.Context(), imitation(t, "kms"))
	if err := errors.Join(err, report.RootKey, report.NodeKey); err != nil || report.Info.OAEP != hsm.SHA256 || report.Info.CustodyCapable {
		t.Errorf("%v: %+v", err, report.Info)
	}
}

func TestKeyWrapWithOnlyThePKCS7Mechanism(t *testing.T) {
	t.Parallel()
	config := newProxyFor(t, nssToken(t)).config
	config.Env = append(config.Env, "PROXY_IMITATE=pkcs7")
	if info := open(t, config).Info(); !info.CustodyCapable {
		t.Error(info.Detail)
	}
}
