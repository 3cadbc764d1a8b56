package softtoken_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"warder/hsm"
	"warder/hsm/hsmtest"
	"warder/hsm/softtoken"
)

func open(t *testing.T, config softtoken.Config) hsm.Token {
	t.Helper()
	token, err := softtoken.Open(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = token.Close() })
	return token
}

func TestContract(t *testing.T) {
	t.Run("memory", func(t *testing.T) {
		hsmtest.Run(t, func(t *testing.T) hsm.Token { return open(t, softtoken.Config{NewRSAKey: hsmtest.NewRSAKey}) })
	})
	t.Run("files", func(t *testing.T) {
		hsmtest.Run(t, func(t *testing.T) hsm.Token {
			return open(t, softtoken.Config{Dir: filepath.Join(t.TempDir(), "token"), NewRSAKey: hsmtest.NewRSAKey})
		})
	})
}

func TestKeysSurviveReopening(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "token")
	config := softtoken.Config{Dir: dir, NewRSAKey: hsmtest.NewRSAKey}
	token := open(t, config)
	root, err := token.CreateRootKey(t.Context(), "root")
	if err != nil {
		t.Fatal(err)
	}
	node, err := token.NodeKey(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_ = token.Close()
	token = open(t, config)
	if _, err := token.RootKey(t.Context(), root.Fingerprint()); err != nil {
		t.Errorf("root key after reopening: %v", err)
	}
	if again, err := token.NodeKey(t.Context()); err != nil || again.Fingerprint() != node.Fingerprint() {
		t.Errorf("node key after reopening: %v", err)
	}
	eachFile(t, dir, func(path string, mode fs.FileMode) {
		if mode.Perm() != 0o600 {
			t.Errorf("%s has mode %o", path, mode.Perm())
		}
	})
}

func TestDamagedKeyFileIsNamed(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "token")
	config := softtoken.Config{Dir: dir, NewRSAKey: hsmtest.NewRSAKey}
	token := open(t, config)
	if _, err := token.NodeKey(t.Context()); err != nil {
		t.Fatal(err)
	}
	eachFile(t, dir, func(path string, _ fs.FileMode) {
		if err := os.WriteFile(path, []byte("noise"), 0o600); err != nil {
			t.Fatal(err)
		}
	})
	if _, err := token.NodeKey(t.Context()); !errors.Is(err, hsm.ErrUnavailable) {
		t.Errorf("reading a damaged key: got %v, want %v", err, hsm.ErrUnavailable)
	}
}

func TestOpenFolderIsRefused(t *testing.T) {
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if _, err := softtoken.Open(softtoken.Config{Dir: dir}); !errors.Is(err, hsm.ErrUnavailable) {
		t.Errorf("opening a folder that other users can read: got %v, want %v", err, hsm.ErrUnavailable)
	}
}

func eachFile(t *testing.T, dir string, visit func(path string, mode fs.FileMode)) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) == 0 {
		t.Fatalf("no key files (%v)", err)
	}
	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			t.Fatal(err)
		}
		visit(filepath.Join(dir, e.Name()), info.Mode())
	}
}

func TestTokenGeneratesItsOwnKeysByDefault(t *testing.T) {
	key, err := open(t, softtoken.Config{}).CreateRootKey(t.Context(), "root")
	if err != nil || key.Public().N.BitLen() != hsm.RSABits {
		t.Errorf("got no key of %d bits: %v", hsm.RSABits, err)
	}
}
