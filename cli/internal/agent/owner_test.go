//go:build unix && root

package agent_test

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
)

func ownerOf(t *testing.T, path string) string {
	t.Helper()
	info, err := os.Stat(path)
	check(t, err)
	return fmt.Sprint(info.Sys().(*syscall.Stat_t).Uid, ":", info.Sys().(*syscall.Stat_t).Gid)
}

func TestOwnerOfAFile(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := startNode(t)
		n.writeContext(t, year)
		for i, test := range []struct {
			folder   os.FileMode
			uid, gid int
			flags    string
			want     string
		}{
			{0o755, 0, 33, "", "0:33"},
			{0o755, 33, 34, "", "33:34"},
			{0o777, 0, 33, "", "0:33"},
			{0o777, 33, 34, "", "0:0"}, // anybody could have put the file there
			{0o777, 33, 34, "--owner 35:root", "35:0"},
			{0o755, 0, 0, "--owner :36", "0:36"},
		} {
			path := filepath.Join(n.dir, fmt.Sprint(i), "password")
			check(t, os.Mkdir(filepath.Dir(path), 0o700))
			check(t, os.Chmod(filepath.Dir(path), test.folder))
			check(t, os.WriteFile(path, []byte("old"), 0o600))
			check(t, os.Chown(path, test.uid, test.gid))
			if got := n.run(t.Context(), "agent secrets --once --mode 0640 --file "+path+"=db:PASSWORD "+test.flags); got.code != 0 || ownerOf(t, path) != test.want {
				t.Errorf("%+v: the owner is %s: %s", test, ownerOf(t, path), got.stderr)
			}
		}
		for _, owner := range []string{"no-such-user", ":"} {
			if got := n.run(t.Context(), "agent secrets --once --file $DIR/x=db:PASSWORD --owner "+owner); got.code != 1 {
				t.Errorf("--owner %s: exit code %d: %s", owner, got.code, got.stderr)
			}
		}
	})
}

func TestOwnerOutlastsADeletion(t *testing.T) {
	withAgent(t, year, func(t *testing.T, a *secretsAgent) {
		check(t, os.Chown(filepath.Join(a.dir, "db"), 0, 33))
		a.fail("db", warderv1.Reason_REASON_PERMISSION_DENIED)
		a.wantFilesAt(26*time.Minute, "app")
		a.fail("db", noFailure)
		a.wantFilesAt(51*time.Minute, "app both db")
		if got := ownerOf(t, filepath.Join(a.dir, "db")); got != "0:33" {
			t.Errorf("the owner is %s", got)
		}
	})
}
