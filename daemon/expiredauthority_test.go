package daemon_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/pki"
)

// longAgo is the clock offset at which a cluster creates an authority that has expired today.
const longAgo = -pki.RootTTL - oneYear

// newAncientFixture returns a cluster whose clock shows the time longAgo. It has one secret, and is rotating its authority.
func newAncientFixture(t *testing.T) *backupFixture {
	t.Parallel()
	f := &backupFixture{t: t, dir: t.TempDir()}
	f.clockOffset.Store(int64(longAgo))
	f.startEmptyNode("one")
	f.node.initCluster(t)
	f.setUpRecovery("shares")
	const secret = `{"namespace":"default","name":"old","profile":"static","fields":[{"name":"secret","value":"YW5jaWVudA=="}]}`
	f.node.checkReason(t, "storing a secret", f.node.operator, warderv1connect.CredentialServicePutCredentialProcedure, secret, "")
	f.node.checkReason(t, "rotating", f.node.operator, warderv1connect.ClusterServiceRotateAuthorityProcedure, `{}`, "")
	return f
}

// regainAccess gets an operator's certificate over the local socket, and uses it.
func (f *backupFixture) regainAccess() {
	f.t.Helper()
	const context = " --context $DIR/rescue/context.yaml"
	f.retry("operator certificate admin --socket $SOCKET --out $DIR/rescue")
	f.retry("credential list" + context)
	f.warder("credential show default/old --reveal"+context, "ancient")
	f.warder("audit search --action cluster.rotate-authority --format json"+context, "automatic/RotateAuthority")
	second := newTestNode(f.t, "second")
	second.launch(f.t)
	f.retry("operator join --socket " + filepath.Join(second.cfg.DataDir, "warder.sock") + context)
}

// retry runs a command until it succeeds.
func (f *backupFixture) retry(command string) {
	f.t.Helper()
	eventually(f.t, command, func() error {
		if _, stderr, code := f.try(command, ""); code != 0 {
			return errors.New(stderr)
		}
		return nil
	})
}

func TestRestoreReplacesAnExpiredAuthority(t *testing.T) {
	for _, restore := range []string{"backup restore", "recovery run $SHARES"} {
		t.Run(strings.Fields(restore)[0], func(t *testing.T) {
			f := newAncientFixture(t)
			f.backUp("--socket $SOCKET --to $DIR/export", "full")
			f.loseDisk()
			restore += " --socket $SOCKET --from $DIR/export --yes"
			f.warder(restore+" --dry-run", "!authority")
			f.clockOffset.Store(0)
			f.warder(restore, "authority expired", "warder operator certificate")
			f.regainAccess()

			// Somebody may have stolen an old authority's key over the years. Setting the clocks back must not make it useful.
			roots, err := os.ReadFile(filepath.Join(f.dir, "rescue", "ca.pem"))
			f.check(err)
			if count := strings.Count(string(roots), "BEGIN CERTIFICATE"); count != 1 {
				t.Errorf("the cluster trusts %d authorities; want only the new one", count)
			}
		})
	}
}

func TestClusterStartsAfterBothAuthoritiesHaveExpired(t *testing.T) {
	f := newAncientFixture(t)
	f.check(f.run.end())
	f.clockOffset.Store(0)
	f.run = f.node.launch(t)
	f.regainAccess()
}
