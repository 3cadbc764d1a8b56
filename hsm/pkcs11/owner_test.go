package pkcs11_test

import (
	"errors"
	"strings"
	"testing"

	"warder/hsm"
	"warder/hsm/pkcs11"
)

// node is a token that one node has opened, with that node's keys.
type node struct {
	hsm.Token
	config        pkcs11.Config
	nodeKey, root hsm.Fingerprint
}

// newNode creates a node's keys. Without a name, they have the labels of release 0.8.0.
func newNode(t *testing.T, config pkcs11.Config, name string) node {
	t.Helper()
	if name != "" {
		config.Owner = hsm.OwnerTag("example.org", name)
	}
	token := open(t, config)
	nodeKey, nodeErr := token.NodeKey(t.Context())
	root, rootErr := token.CreateRootKey(t.Context(), "warder-root-0-ABCDEFGH")
	if err := errors.Join(nodeErr, rootErr); err != nil {
		t.Fatalf("node %q: %v", name, err)
	}
	return node{token, config, nodeKey.Fingerprint(), root.Fingerprint()}
}

// restart opens the token as a member of this release.
func (n node) restart(t *testing.T, name string) hsm.Token {
	t.Helper()
	n.config.Owner, n.config.RequireNodeKey, n.config.NodeKey = hsm.OwnerTag("example.org", name), true, n.nodeKey
	token := open(t, n.config)
	if key, err := token.NodeKey(t.Context()); err != nil || key.Fingerprint() != n.nodeKey {
		t.Fatalf("node %s has lost its node key: %v", name, err)
	}
	return token
}

func TestEachNodeHasItsOwnKeys(t *testing.T) {
	t.Parallel()
	for _, product := range []string{"", "cloudhsm", "nethsm"} {
		config := imitation(t, product)
		old, first, second := newNode(t, config, ""), newNode(t, config, "n1"), newNode(t, config, "n2")
		old.restart(t, "n1") // even if a key with its label exists
		first.restart(t, "n1")
		keys, err := second.restart(t, "n2").(hsm.SharedToken).Keys(t.Context())
		owners := map[hsm.Fingerprint]string{}
		for _, key := range keys {
			owners[key.Fingerprint] = key.Owner
		}
		if err != nil || len(owners) != 6 {
			t.Fatalf("%q: want six different keys, got %v: %v", product, keys, err)
		}
		for _, n := range []node{old, first, second} {
			if owners[n.nodeKey] != n.config.Owner || owners[n.root] != n.config.Owner {
				t.Errorf("%q: the keys of owner %q are listed as %v", product, n.config.Owner, keys)
			}
		}
	}
}

func TestOnlyAClaimedRootKeyMustStay(t *testing.T) {
	t.Parallel()
	config, ctx := softToken(t), t.Context()
	first, second := newNode(t, config, "n1"), newNode(t, config, "n2")
	restarted := first.restart(t, "n1")
	_, borrowErr := restarted.RootKey(ctx, second.root)
	err := errors.Join(borrowErr, restarted.(hsm.SharedToken).ClaimRootKey(ctx, first.root), second.DestroyKey(ctx, second.root))
	if err := errors.Join(err, restarted.Check(ctx)); err != nil {
		t.Fatalf("after another node has destroyed its own key: %v", err)
	}
	if err := first.DestroyKey(ctx, first.root); err != nil {
		t.Fatal(err)
	}
	if err := restarted.Check(ctx); !errors.Is(err, hsm.ErrUnavailable) {
		t.Errorf("without the claimed key: got %v, want %v", err, hsm.ErrUnavailable)
	}
}

func TestOldOpenSCIsNamed(t *testing.T) {
	t.Parallel()
	config := imitation(t, "opensc-0.23")
	_, err := pkcs11.Check(t.Context(), config)
	if !errors.Is(err, hsm.ErrMechanism) || !strings.Contains(err.Error(), "install OpenSC 0.24") {
		t.Errorf("got %v; want OpenSC 0.24 named", err)
	}
	if n := storedKeys(t, config); n != 0 {
		t.Errorf("the token has %d objects", n)
	}
}

func TestYubiHSMLogins(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, func(c *pkcs11.Config) { c.Env = append(c.Env, "PROXY_IMITATE=yubihsm") })
	b.fail(t, "!C_DecryptInit expire 0")
	if err := b.token.Check(t.Context()); err != nil || b.count(t, "C_Initialize") != 1 || b.count(t, "C_Login") != 2 {
		t.Errorf("an expired login: %v, after %d starts and %d logins", err, b.count(t, "C_Initialize"), b.count(t, "C_Login"))
	}
	b.config.PIN = pinOf("0001short")
	_, err := pkcs11.Open(t.Context(), b.config)
	if !errors.Is(err, hsm.ErrPINRefused) || !strings.Contains(err.Error(), "8 to 64 characters") {
		t.Errorf("a short password: %v", err)
	}
}

func TestTPMLockoutIsNoLockedPIN(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, func(c *pkcs11.Config) { c.Env = append(c.Env, "PROXY_IMITATE=tpm") })
	b.fail(t, "C_DecryptInit rv 0x101", "C_Login rv 0xa4") // CKR_USER_NOT_LOGGED_IN, CKR_PIN_LOCKED
	_, openErr := pkcs11.Open(t.Context(), b.config)
	for _, err := range []error{openErr, b.token.Check(t.Context())} {
		if !errors.Is(err, hsm.ErrLockedOut) || errors.Is(err, hsm.ErrPINLocked) || !strings.Contains(err.Error(), "power cuts") {
			t.Errorf("got %v, want %v with its cause", err, hsm.ErrLockedOut)
		}
	}
	logins := b.count(t, "C_Login")
	if err := b.token.Check(t.Context()); err == nil || !strings.Contains(err.Error(), "starts again in") || b.count(t, "C_Login") != logins {
		t.Errorf("the token must wait before its next login: %v", err)
	}
}
