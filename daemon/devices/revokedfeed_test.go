package devices_test

import (
	"strings"
	"testing"
	"time"

	"warder/daemon/core/authorization/token"
	"warder/internal/testkit/testnode"
)

func TestReadingsOfARevokedTokenNeverVerifyAgain(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "--lifetime 2h")
		device := f.enrol("a")
		sign := func(name string) (id string) {
			id = strings.Fields(f.Warder("feed token --out $DIR/" + name + ".json" + device))[1]
			f.WriteFile(name, []byte(f.Pipe("one", "feed sign --token-file $DIR/"+name+".json")))
			return id
		}
		f.Warder("token revoke " + sign("revoked"))
		sign("valid")
		for range 2 {
			f.Check(f.Run.End())
			time.Sleep(16 * 24 * time.Hour)
			f.Run = f.Node.Launch(t)
			time.Sleep(token.SweepInterval + 5*time.Second)
			f.Warder("identity renew")
		}
		f.Warder("feed trust -n plant --out $DIR/trust")
		f.Fails("feed verify --max-age 0 --trust $DIR/trust $DIR/revoked", "revoked token")
		f.Warder("feed verify --max-age 0 --trust $DIR/trust $DIR/valid")
	})
}
