package secrets_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

func (f programFixture) hasFile(name string) bool {
	_, err := os.Stat(filepath.Join(f.Dir, name))
	return err == nil
}

func TestTokenFileOfARefusedIdentityGoesBeforeItExpires(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFederationFixture(t)
		names := []string{"revoked", "disabled", "bystander"}
		for _, name := range names {
			f.Warder("identity create workload:shop/" + name + " --out $DIR/" + name)
			p := f.start(strings.ReplaceAll("agent secrets --federate $DIR/X/token=shop/cloud:a --context $DIR/X/context.yaml", "X", name),
				"--federate-ttl=1m")
			defer p.exitCode()
			defer p.stop()
			p.await(&p.stderr, "wrote")
		}
		f.Warder("identity revoke workload:shop/revoked --yes")
		f.Warder("identity disable workload:shop/disabled --yes")
		time.Sleep(30 * time.Second)
		for _, name := range names {
			if got := f.hasFile(name + "/token"); got != (name == "bystander") {
				t.Errorf("after half of its lifetime, the token of %s exists: %t", name, got)
			}
		}
	})
}

func TestRefusedFilesGoWhileAnotherWaitsForItsTurn(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		names, command := []string{"first", "rotated", "middle", "bystander", "last"}, "agent secrets --refresh 1s --spread 1h"
		for _, name := range names {
			f.set("put shop/"+name+" --profile static", "key", "old")
			command += " --file $DIR/REPLICA-" + name + "=shop/" + name + ":key"
		}
		replicas := []string{"a", "b"} // one of them can have its turn at once
		for _, replica := range replicas {
			p := f.start(strings.ReplaceAll(command, "REPLICA", replica))
			defer p.exitCode()
			defer p.stop()
			p.await(&p.stderr, "wrote .*-last")
		}
		f.set("rotate shop/rotated --grace 1d", "key", "new")
		time.Sleep(3 * time.Second)
		f.Pipe(`forbid (principal is Workload, action, resource is Credential)
			when { [Credential::"shop/first", Credential::"shop/middle", Credential::"shop/last"].contains(resource) };`, "policy put shop/less -")
		time.Sleep(3 * time.Second)
		if !slices.ContainsFunc(replicas, func(replica string) bool { return f.ReadFile(replica+"-rotated") == "old" }) {
			t.Fatal("no replica waits for its turn")
		}
		for _, replica := range replicas {
			for _, name := range names {
				if got := f.hasFile(replica + "-" + name); got != (name == "rotated" || name == "bystander") {
					t.Errorf("the file %s of the replica %s exists: %t", name, replica, got)
				}
			}
		}
	})
}
