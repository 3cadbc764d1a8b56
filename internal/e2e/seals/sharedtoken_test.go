//go:build e2e

package seals_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
)

const newPIN = "0001changed-pin"

// sharedFixture is a cluster whose nodes use one token.
type sharedFixture struct {
	*fixture
	token *testcluster.SoftHSM
}

// newSharedFixture starts a node with each program. "" is the present one.
func newSharedFixture(t *testing.T, product string, programs ...string) sharedFixture {
	token := testcluster.NewSoftHSM(t)
	token.Imitate = product
	env := token.ShareToken(t)
	backups, shares := t.TempDir(), filepath.Join(t.TempDir(), "shares")
	f := sharedFixture{&fixture{t: t, backups: " --from " + backups}, token}
	f.Cluster = testcluster.New(t, testcluster.Options{
		Nodes: len(programs), RoundTrip: "200ms",
		Prepare: func(_ testing.TB, number int, n *testcluster.Node) {
			if number < len(programs) && programs[number] != "" {
				n.Program = programs[number]
			}
		},
		Config: func(t testing.TB, n *testcluster.Node) string {
			return token.Config(t, n) + "  check_interval: 2s\nbackup:\n  destination: " + backups + "\n"
		},
	})
	f.Env = append(env, "VALUE=kept")
	f.run("credential put shop/db --profile static --field password=env:VALUE")
	f.run("recovery setup --threshold 2 --holder a --holder b --holder c --exclude-hsm-keys --yes --out " + shares + local(f.Nodes[0]))
	return f
}

func (f sharedFixture) restart(n *testcluster.Node) {
	n.Stop()
	n.Start(f.t)
	f.serve(n)
}

// empty starts a node again without its data.
func (f sharedFixture) empty(n *testcluster.Node) {
	n.Stop()
	must(f.t, os.RemoveAll(n.Data))
	n.Start(f.t)
	f.await("operator status"+local(n), "sha256:")
}

func (f sharedFixture) changePIN() {
	f.token.ChangePIN(f.t, f.Nodes[0], newPIN)
	for _, n := range f.Nodes {
		f.token.SetPIN(f.t, n, newPIN)
	}
}

// wantOwnKeys checks that no two nodes have the same node key, or have opened the keyring with the same root key.
func (f sharedFixture) wantOwnKeys() (keys []string) {
	f.t.Helper()
	for _, n := range f.Nodes {
		status := f.hsmOf(n)
		for _, key := range []string{status.GetNodeKeyFingerprint(), status.GetRootKeyFingerprint()} {
			if key == "" || slices.Contains(keys, key) || !status.GetHealthy() {
				f.t.Fatalf("%s has no key of its own: %v", n.ID, status)
			}
			keys = append(keys, key)
		}
	}
	return keys
}

// rotate replaces all root keys and the data key, and waits until the nodes have destroyed their old root keys.
func (f sharedFixture) rotate() {
	f.t.Helper()
	f.run("operator rotate root --yes", "phase +done")
	f.run("operator rotate data --yes", "phase +done")
	testcluster.Eventually(f.t, "the old root keys are destroyed", time.Minute, func() error {
		list, err := f.Client.Cluster.ListMembers(f.t.Context(), &warderv1.ListMembersRequest{})
		for _, member := range list.GetMembers() {
			if want := map[bool]int{false: 2, true: 3}[member.GetCustodyCapable()]; len(member.GetHsmKeys()) != want {
				return fmt.Errorf("%s has the keys %q", member.GetId(), member.GetHsmKeys())
			}
		}
		return err
	})
}

// destroyKeysOf follows the manual, and returns the kinds of the destroyed keys.
func (f sharedFixture) destroyKeysOf(removed *testcluster.Node) (kinds []string) {
	f.t.Helper()
	page, err := os.ReadFile("../../../docs/operate/hsm.md")
	must(f.t, err)
	pinFile, label := filepath.Join(f.Nodes[0].Dir, "pin"), f.token.Label(removed)
	pin, err := os.ReadFile(pinFile)
	must(f.t, err)
	documented := func(start string, words ...string) []string {
		command := regexp.MustCompile(start + "[^`\n]*").Find(page)
		return strings.Fields(strings.NewReplacer(append(words, "MODULE", f.token.Module(), "LABEL", label)...).Replace(string(command)))
	}
	f.Env = append(f.Env, "PROXY_USER="+removed.ID)
	list := append(documented("hsm keys NODE --module", "NODE", removed.ID), "--format", "json", "--pin", "file:"+pinFile)
	var left struct{ Keys []struct{ Kind, ID string } }
	must(f.t, json.Unmarshal([]byte(f.Run(f.t, list...)), &left))
	for _, key := range left.Keys {
		for _, half := range []string{"privkey", "pubkey"} {
			args := documented("pkcs11-tool --module MODULE --token-label LABEL --login --delete-object", "TYPE", half, "ID", key.ID)
			destroy := exec.CommandContext(f.t.Context(), args[0], append(args[1:], "--pin", string(pin))...)
			destroy.Env = append(os.Environ(), f.Env...)
			if out, err := destroy.CombinedOutput(); err != nil {
				f.t.Fatalf("%s: %v\n%s", destroy, err, out)
			}
		}
		kinds = append(kinds, key.Kind)
	}
	wantText(f.t, f.Run(f.t, list...), `"keys": *\[\]`)
	return kinds
}

func TestNodesShareAToken(t *testing.T) {
	for name, c := range map[string]struct {
		product, leftKeys string
		hasOnePIN         bool
	}{
		"SoftHSM":  {"", "node root transport", true},
		"YubiHSM":  {"yubihsm", "node root", true},
		"Luna":     {"luna", "node root", true},
		"CloudHSM": {"cloudhsm", "node root", false},
	} {
		t.Run(name, func(t *testing.T) {
			f := newSharedFixture(t, c.product, "", "", "")
			first, removed := f.Nodes[0], f.Nodes[2]
			keys := f.wantOwnKeys()
			for _, n := range f.Nodes {
				f.restart(n)
			}
			if again := f.wantOwnKeys(); !slices.Equal(again, keys) {
				t.Errorf("after a restart, the nodes use the keys %q instead of %q", again, keys)
			}
			f.rotate()
			f.wantOwnKeys()
			f.fails("hsm keys n3 --label any --module "+f.token.Module(), "first run: warder operator remove n3")

			t.Log("the cluster loses a member")
			removed.Stop()
			f.UntrackNode(removed)
			if c.hasOnePIN {
				f.removeAndChangePIN(removed)
			} else {
				f.run("operator remove n3 --yes", "phase +done")
				f.fails("operator rotate data --yes --pin-changed-for n3", "shares no HSM token")
			}
			if kinds := strings.Join(f.destroyKeysOf(removed), " "); kinds != c.leftKeys {
				t.Errorf("the removed node has left the keys %q, want %q", kinds, c.leftKeys)
			}
			for _, n := range f.Nodes {
				f.restart(n)
			}

			t.Log("all disks are lost")
			f.run("backup create")
			for _, n := range f.Nodes {
				n.Stop()
			}
			f.empty(first)
			f.run("backup restore --original-is-gone --yes" + f.backups + local(first))
			f.empty(f.Nodes[1])
			f.Join(t, f.Nodes[1])
			f.serve(f.Nodes...)
			f.run("operator rotate root --yes", "earlier root keys of n1.* open earlier backups", "warder hsm keys n1")
			f.fails("hsm keys n2 --label any --module "+f.token.Module(), "may still need its keys", "--original-is-gone")
			f.rotate()
			f.wantOwnKeys()
		})
	}
}

func (f sharedFixture) removeAndChangePIN(removed *testcluster.Node) {
	f.t.Helper()
	remove, exposure := "operator remove --yes "+removed.ID, "operator exposure "+removed.ID
	f.fails(remove, "node n3 is removed", "phase +done", "still exposed", "--pin-changed-for n3")
	f.run("operator rotate data --yes", "phase +done")
	f.fails(remove, "still exposed")
	f.fails(exposure, "exposed +shared HSM token", `exposed +data keys.*later`)
	f.changePIN()
	f.run("operator rotate data --yes --pin-changed-for "+removed.ID, "phase +done")
	f.fails(exposure, "revoked +shared HSM token")
}

func TestSharedTokenOfRelease080IsRepaired(t *testing.T) {
	old := testcluster.BuildRelease080(t)
	f := newSharedFixture(t, "", old, old, old)
	f.run("operator rotate data --yes --no-wait")
	f.await("operator status", "waiting for +n. n.")

	t.Log("the upgrade ends the rotation")
	for _, n := range f.Nodes {
		n.Stop()
	}
	for _, n := range f.Nodes {
		n.Program = os.Getenv(testcluster.BinaryEnv)
		n.Start(t)
	}
	f.serve(f.Nodes...)
	f.await("operator status", "phase +done")
	f.await("status", "n1, n2, n3 have the same node key")
	f.rotate()

	t.Log("each node joins again")
	for _, n := range f.Nodes {
		f.fails("operator remove --yes "+n.ID, "phase +done", "still exposed")
		f.empty(n)
		f.Join(t, n)
		f.await("operator status", `(?s)( yes .*){3}`)
	}
	f.changePIN()
	f.run("operator rotate data --yes --pin-changed-for n1,n2,n3", "phase +done")
	var destroyed []string
	for _, n := range f.Nodes {
		destroyed = append(destroyed, f.destroyKeysOf(n)...)
	}
	if got, want := strings.Join(destroyed, " "), "node root transport root root"; got != want {
		t.Errorf("the keys %q were destroyed, want %q", got, want)
	}
	for _, n := range f.Nodes {
		f.restart(n)
	}
	f.rotate()
	f.wantOwnKeys()
	if status := f.Run(t, "status"); strings.Contains(status, "same node key") {
		t.Errorf("the status still warns:\n%s", status)
	}
}

func TestLastReleaseSharesATokenWithNewNodes(t *testing.T) {
	f := newSharedFixture(t, "", testcluster.BuildLastRelease(t), "", "")
	for _, n := range f.Nodes {
		f.restart(n)
	}
	f.run("operator rotate root --yes --no-wait")
	f.serve(f.Nodes...)
	f.Nodes[0].Program = os.Getenv(testcluster.BinaryEnv)
	f.restart(f.Nodes[0])
	f.await("operator status", "phase +done")
	f.wantOwnKeys()
}
