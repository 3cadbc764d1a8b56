package pkcs11_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
	"warder/hsm/pkcs11"
)

// otherProgramVerb makes the test binary act as another application, which stores its keys on the token.
const otherProgramVerb = "other-program"

// runOtherProgram stores an RSA-3072 key that allows only PKCS #1 v1.5 padding, and an EC key that a search for decrypting keys finds.
func runOtherProgram(module string) int {
	ctx := p11.New(module)
	err := ctx.Initialize()
	slots, slotsErr := ctx.GetSlotList(true)
	session, sessionErr := ctx.OpenSession(slots[0], p11.CKF_SERIAL_SESSION|p11.CKF_RW_SESSION)
	err = errors.Join(err, slotsErr, sessionErr, ctx.Login(session, p11.CKU_USER, userPIN))
	generate := func(mechanism uint, size *p11.Attribute) {
		_, _, failure := ctx.GenerateKeyPair(session, []*p11.Mechanism{p11.NewMechanism(mechanism, nil)}, []*p11.Attribute{size}, []*p11.Attribute{
			p11.NewAttribute(p11.CKA_TOKEN, true), p11.NewAttribute(p11.CKA_DECRYPT, true), p11.NewAttribute(p11.CKA_LABEL, "payroll"),
			p11.NewAttribute(p11.CKA_ALLOWED_MECHANISMS, p11.CKM_RSA_PKCS),
		})
		err = errors.Join(err, failure)
	}
	generate(p11.CKM_RSA_PKCS_KEY_PAIR_GEN, p11.NewAttribute(p11.CKA_MODULUS_BITS, hsm.RSABits))
	generate(p11.CKM_EC_KEY_PAIR_GEN, p11.NewAttribute(p11.CKA_EC_PARAMS, []byte{6, 8, 0x2a, 0x86, 0x48, 0xce, 0x3d, 3, 1, 7}))
	if err = errors.Join(err, ctx.Finalize()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

func TestKeysOfOtherApplicationsAreLeftAlone(t *testing.T) {
	t.Parallel()
	for _, product := range []string{"", "yubihsm"} {
		config := imitation(t, product)
		run(t, "", "env", append(config.Env, os.Args[0], otherProgramVerb, softHSM(t))...)
		report, err := pkcs11.Check(t.Context(), config)
		if err := errors.Join(err, report.RootKey, report.NodeKey); err != nil {
			t.Fatalf("%q: check: %v", product, err)
		}
		token := open(t, config)
		created, err := token.CreateRootKey(t.Context(), "warder-root-1")
		if err := errors.Join(err, token.Close()); err != nil {
			t.Fatalf("%q: %v", product, err)
		}
		token = open(t, config)
		found, err := token.RootKey(t.Context(), created.Fingerprint())
		if err != nil {
			t.Fatalf("%q: after a restart: %v", product, err)
		}
		sealed, err := hsm.EncryptOAEP(found.Public(), token.Info().OAEP, []byte("keyring"))
		plain, decryptErr := found.Decrypt(t.Context(), sealed)
		if err := errors.Join(err, decryptErr, token.Check(t.Context()), token.DestroyKey(t.Context(), found.Fingerprint())); err != nil || string(plain) != "keyring" {
			t.Errorf("%q: decrypted %q: %v", product, plain, err)
		}
		if n := storedKeys(t, config); n != 2 {
			t.Errorf("%q: the token has %d objects; want the other application's two", product, n)
		}
	}
}

// A YubiHSM generates the key, and then stores its ID as an opaque object.
func TestYubiHSMThatMayNotWriteOpaqueObjects(t *testing.T) {
	t.Parallel()
	p := newProxy(t)
	p.config.Env = append(p.config.Env, "PROXY_IMITATE=yubihsm")
	token := open(t, p.config)
	if _, err := token.CreateRootKey(t.Context(), "root"); err != nil {
		t.Fatal(err)
	}
	for fault, capability := range map[string]string{"C_GenerateKeyPair late 0x200": "put-opaque", "C_GenerateKeyPair rv 0x200": "generate-asymmetric-key"} {
		p.fail(t, fault)
		_, root := token.CreateRootKey(t.Context(), "root")
		_, node := token.NodeKey(t.Context())
		for _, err := range []error{root, node} {
			if !errors.Is(err, hsm.ErrMechanism) || !strings.Contains(err.Error(), capability) {
				t.Errorf("%s: got %v; want the capability %s named", fault, err, capability)
			}
		}
		if n := storedKeys(t, p.config); n != 2 {
			t.Errorf("%s: the token has %d objects; want those of the first key", fault, n)
		}
	}
}

func TestYubiHSMWithAFullAuditLog(t *testing.T) {
	t.Parallel()
	p := newProxy(t)
	p.config.Env = append(p.config.Env, "PROXY_IMITATE=yubihsm")
	token := open(t, p.config)
	key, err := token.CreateRootKey(t.Context(), "root")
	if err != nil {
		t.Fatal(err)
	}
	p.fail(t, "C_Decrypt rv 0x31", "C_GenerateKeyPair rv 0x31")
	_, decrypted := key.Decrypt(t.Context(), make([]byte, hsm.RSABits/8))
	checked := token.Check(t.Context())
	_ = token.Close() // the failed check has ended the module's process
	_, opened := pkcs11.Open(t.Context(), p.config)
	for what, err := range map[string]error{"decrypt": decrypted, "check": checked, "open": opened} {
		if err == nil || !strings.Contains(err.Error(), "audit log") {
			t.Errorf("%s: got %v; want the audit log named", what, err)
		}
	}
}

// OpenSC shows no reader at all if pcscd refuses the user.
func TestCardBehindPolkit(t *testing.T) {
	t.Parallel()
	p := newProxy(t)
	p.config.Env = append(p.config.Env, "PROXY_IMITATE=opensc")
	p.fail(t, "C_GetSlotList rv 0")
	for _, p.config.RequireNodeKey = range []bool{false, true} {
		if _, err := pkcs11.Open(t.Context(), p.config); !errors.Is(err, hsm.ErrTokenMissing) || !strings.Contains(err.Error(), "org.debian.pcsc-lite.access_pcsc") {
			t.Errorf("got %v; want the action of polkit named", err)
		}
	}
}

// Another application has filled the token when the module's process starts. That says nothing about what the token can do.
func TestDeviceKeysSignWithAFullToken(t *testing.T) {
	t.Parallel()
	t.Run("SoftHSM", func(t *testing.T) { signWithFullToken(t, newProxy(t), hsm.ECDSAP256SHA256) })
	t.Run("NSS", func(t *testing.T) {
		skipSlowNSSKeys(t)
		signWithFullToken(t, newProxyFor(t, nssToken(t)), hsm.RSA2048PKCS1SHA256, hsm.ECDSAP256SHA256)
	})
}

func signWithFullToken(t *testing.T, p *proxy, algorithms ...hsm.SigningAlgorithm) {
	t.Helper()
	token, kek, digest := open(t, p.config), hsm.KEKID{1}, make([]byte, hsm.DigestSize)
	_, rootErr := token.CreateRootKey(t.Context(), "warder-root-1") // for the health check
	errs := []error{rootErr, token.CreateKEK(t.Context(), kek)}
	var keys []hsm.WrappedKey
	for _, algorithm := range algorithms {
		key, err := token.GenerateWrapped(t.Context(), kek, algorithm)
		keys, errs = append(keys, key), append(errs, err)
	}
	if err := errors.Join(append(errs, token.Close())...); err != nil {
		t.Fatal(err)
	}
	noNewKeys := []string{"C_GenerateKey rv 0x31", "C_GenerateKeyPair rv 0x31"} // CKR_DEVICE_MEMORY
	p.fail(t, append(noNewKeys, "C_UnwrapKey rv 0x31")...)
	token = open(t, p.config)
	if _, err := token.SignWrapped(t.Context(), kek, keys[0], digest); !errors.Is(err, hsm.ErrTokenFull) {
		t.Errorf("without room to unwrap a key: got %v, want %v", err, hsm.ErrTokenFull)
	}
	p.fail(t, "C_WrapKey rv 0x30") // CKR_DEVICE_ERROR
	if _, err := token.SignWrapped(t.Context(), kek, keys[0], digest); err == nil {
		t.Error("the probe has passed despite a device error")
	}
	p.fail(t, noNewKeys...)
	for _, key := range keys {
		if _, err := token.SignWrapped(t.Context(), kek, key, digest); err != nil {
			t.Errorf("%s, without room for new keys: %v", key.Algorithm, err)
		}
	}
	if _, err := token.GenerateWrapped(t.Context(), kek, hsm.ECDSAP256SHA256); !errors.Is(err, hsm.ErrTokenFull) {
		t.Errorf("a new key: got %v, want %v", err, hsm.ErrTokenFull)
	}
	p.fail(t)
	if _, err := token.GenerateWrapped(t.Context(), kek, hsm.ECDSAP256SHA256); err != nil {
		t.Errorf("after room was made: %v", err)
	}
}
