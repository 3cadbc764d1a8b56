package daemon_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/pki"
	"warder/internal/testkit/testnode"
)

// longAgo is the clock offset at which a cluster creates an authority that has expired today.
const longAgo = -pki.RootTTL - testnode.Year

// newAncientFixture returns a cluster whose clock shows the time longAgo. It has one secret, and is rotating its authority.
func newAncientFixture(t *testing.T) *testnode.Fixture {
	f := &testnode.Fixture{T: t, Dir: t.TempDir()}
	f.ClockOffset.Store(int64(longAgo))
	f.StartEmptyNode("one")
	f.Node.InitCluster(t)
	f.SetUpRecovery("shares")
	const secret = `{"namespace":"default","name":"old","profile":"static","fields":[{"name":"secret","value":"YW5jaWVudA=="}]}`
	f.Node.CheckReason(t, "storing a secret", f.Node.Operator, warderv1connect.CredentialServicePutCredentialProcedure, secret, "")
	f.Node.CheckReason(t, "rotating", f.Node.Operator, warderv1connect.ClusterServiceRotateAuthorityProcedure, `{}`, "")
	return f
}

// regainAccess gets an operator's certificate over the local socket, and uses it.
func regainAccess(f *testnode.Fixture) {
	f.T.Helper()
	const context = " --context $DIR/rescue/context.yaml"
	f.Retry("operator certificate admin --socket $SOCKET --out $DIR/rescue")
	f.Retry("credential list" + context)
	f.Warder("credential show default/old --reveal"+context, "ancient")
	f.Warder("audit search --action cluster.rotate-authority --format json"+context, "automatic/RotateAuthority")
	second := testnode.New(f.T, "second")
	second.Launch(f.T)
	f.Retry("operator join --socket " + filepath.Join(second.Config.DataDir, "warder.sock") + context)
}

//suite:slow
func TestRestoreReplacesAnExpiredAuthority(t *testing.T) {
	for _, restore := range []string{"backup restore --original-is-gone", "recovery run --original-is-gone $SHARES"} {
		testnode.Subtest(t, strings.Fields(restore)[0], func(t *testing.T) {
			f := newAncientFixture(t)
			f.BackUp("--socket $SOCKET --to $DIR/export", "full")
			f.LoseDisk()
			restore += " --socket $SOCKET --from $DIR/export --yes --undo-revocations"
			f.Warder(restore+" --dry-run", "!authority")
			f.ClockOffset.Store(0)
			f.Warder(restore, "authority: it expired", "warder operator certificate")
			regainAccess(f)

			// Somebody may have stolen an old authority's key over the years. Setting the clocks back must not make it useful.
			roots, err := os.ReadFile(filepath.Join(f.Dir, "rescue", "ca.pem"))
			f.Check(err)
			if count := strings.Count(string(roots), "BEGIN CERTIFICATE"); count != 1 {
				t.Errorf("the cluster trusts %d authorities; want only the new one", count)
			}
		})
	}
}

func TestClusterStartsAfterBothAuthoritiesHaveExpired(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newAncientFixture(t)
		f.Check(f.Run.End())
		f.ClockOffset.Store(0)
		f.Run = f.Node.Launch(t)
		regainAccess(f)
	})
}
