package seal_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"warder/daemon/core/custody/seal"
)

// TestDamagedNodeIdentityIsRefused changes each byte of node.json, and then makes the file readable by other users.
func TestDamagedNodeIdentityIsRefused(t *testing.T) {
	dir := t.TempDir()
	identity := seal.NodeIdentity{ClusterID: clusterID, Node: "n1", Commitment: make([]byte, 32), PrivateKey: []byte("private")}
	if err := identity.Save(dir); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "node.json")
	good, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for at := range good {
		bad := slices.Clone(good)
		bad[at] ^= 0x04
		if err := os.WriteFile(path, bad, 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := seal.LoadNodeIdentity(dir); err == nil && got.Node+string(got.PrivateKey) != identity.Node+string(identity.PrivateKey) {
			t.Fatalf("a changed bit at byte %d gives another identity", at)
		}
	}
	if err := os.WriteFile(path, good, 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path, 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := seal.LoadNodeIdentity(dir); err == nil {
		t.Error("a file that other users can read was accepted")
	}
}
