package secrets_test

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"

	"warder/internal/sockets"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

//suite:slow
func TestARoleMustWorkAtItsAddress(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, server := newDatabaseFixture(t)
		const pooler = "127.0.0.1:6432"
		var isUp atomic.Bool
		memnet.Route(t, pooler, func(ctx context.Context, network, _ string) (net.Conn, error) {
			if !isUp.Load() {
				return nil, errors.New("connection refused")
			}
			return sockets.Network{}.Dial(ctx, network, server.Address)
		})
		const put, start = putRole + " --address " + pooler, "rotation start shop/db --no-wait"
		for _, mode := range []string{"inherit", "unset", "disable"} {
			f.Fails(put+" --tls "+mode, "nothing was stored.*could not log in at "+pooler, "--no-check")
		}
		f.Warder("database list -n shop --format json", "!"+pooler)

		f.Warder(put + " --no-check")
		f.Warder(put + " --ttl 2h") // a stored role keeps its doubts
		f.Warder("secret put shop/db --generate note")
		f.Warder("rotation source shop/db --database shop/app --field username,password --overlap 1s")
		f.Warder("rotation start shop/db", "rotation +done")
		f.Warder("export $DIR/config -n shop")
		f.Match("export", f.ReadFile("config/shop/database-roles/app.yaml"), []string{"no_check: true"})

		isUp.Store(true)
		f.Warder(put + " --ttl 2h")
		f.Warder("apply $DIR/config --check")
		f.WriteFile("config/shop/database-roles/other.yaml", []byte("{database: main, role: app, addresses: ['"+pooler+"']}"))
		f.Warder("apply $DIR/config --dry-run")
		isUp.Store(false)
		f.Fails("apply $DIR/config --dry-run", "could not connect to "+pooler, "no_check")
		f.Warder("secret put shop/new --generate note")
		const setNew = "rotation source shop/new --database shop/app --field username,password"
		f.Fails(setNew, "nothing was stored.*trial.*could not log in at "+pooler, "--no-check")
		f.Fails("rotation source shop/new", "has no source")
		f.Warder(setNew + " --no-check")
		f.Warder("rotation source shop/new --overlap 1m") // a change needs no trial
		f.Fails("rotation source shop/new", "trial.*could not log in")
		f.Fails(put+" --ttl 1h", "could not log in")
		f.Warder(start)
		f.Await("rotation status shop/db", "testing the new value.*could not log in at "+pooler+".*--no-check")
		isUp.Store(true)
		f.Await("rotation status shop/db", "rotation +done")
		isUp.Store(false)
		f.Warder("rotation start shop/db --revoke-after 1s", "rotation +done") // after a leak

		server.SQL(t, "postgres", "CREATE ROLE other", "GRANT other TO app WITH ADMIN OPTION")
		f.Fails(put+" --ttl 2h --no-check", "ADMIN OPTION on another role")
	})
}
