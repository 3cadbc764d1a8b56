package secrets_test

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/daemon/secrets/database/engine"
	"warder/daemon/secrets/database/postgres"
	"warder/internal/sockets"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/testnode"
	"warder/internal/testkit/virtualtime"
)

// The checks share a server, because its start costs more than they do.
func TestUsersEndAtARealServer(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		server := testnode.StartDatabase(t)
		checkNoSettingStopsARevocation(t, server)
		checkAuthQueryOfTheGuide(t, server)
	})
}

func checkNoSettingStopsARevocation(t *testing.T, server *programs.Postgres) {
	const secondName = "127.0.0.2:5432"
	memnet.Route(t, secondName, func(ctx context.Context, network, _ string) (net.Conn, error) {
		return sockets.Network{}.Dial(ctx, network, server.Address)
	})
	network := engine.Network{Sockets: memnet.Of(t), Private: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}}
	settings := engine.Server{
		Address: server.Address, Standbys: []string{secondName}, DBName: "postgres", SpareDBName: "postgres", Admin: "warder", TLS: engine.NoTLS,
	}
	revoke := func() error {
		conn, err := postgres.Engine{}.Connect(t.Context(), settings, network, testnode.CanarySecret)
		if err != nil {
			return err
		}
		defer conn.Close()
		if len(conn.Rivals(t.Context())) > 0 {
			t.Error("the server's second name counts as a rival")
		}
		virtualtime.SleepRealTime(50 * time.Millisecond)
		return errors.Join(conn.Lock(t.Context(), "web"), conn.Drop(t.Context(), "web", "app"))
	}
	const alter = "ALTER DATABASE postgres "
	for _, change := range []string{
		"SET idle_session_timeout = 1", "SET idle_session_timeout = 40", "SET local_preload_libraries = missing", "CONNECTION LIMIT 0",
	} {
		server.SQL(t, "template1", "DROP ROLE IF EXISTS web", "CREATE ROLE web LOGIN IN ROLE app ADMIN warder", alter+"RESET ALL", alter+change)
		err := revoke()
		if err != nil && strings.Contains(err.Error(), "statement timeout") { // the machine has stalled; a node would repeat it too
			err = revoke()
		}
		if left := server.SQL(t, "template1", "SELECT rolname FROM pg_roles WHERE rolname = 'web'"); err != nil || left != "" {
			t.Errorf("after %s, the users %q are left: %v", change, left, err)
		}
	}
}

func checkAuthQueryOfTheGuide(t *testing.T, server *programs.Postgres) {
	page, err := os.ReadFile("../../docs/guides/databases.md")
	found := regexp.MustCompile("(?s)## Use PgBouncer\n.*?```sql\n(.*?)```.*?auth_query = (.*?)\n").FindStringSubmatch(string(page))
	if found == nil {
		t.Fatalf("the guide has no auth_query: %v", err)
	}
	server.SQL(t, "postgres", found[1], "CREATE ROLE pooled PASSWORD 'password'")
	for state, isAdmitted := range map[string]bool{
		"LOGIN VALID UNTIL '2999-01-01'": true, "LOGIN VALID UNTIL '2001-01-01'": false, "NOLOGIN VALID UNTIL '2999-01-01'": false,
	} {
		got := server.SQL(t, "postgres", "ALTER ROLE pooled "+state, "SET ROLE pgbouncer", strings.Replace(found[2], "$1", "'pooled'", 1))
		if strings.HasPrefix(got, "pooled SCRAM") != isAdmitted {
			t.Errorf("for a user with %s, PgBouncer gets %q", state, got)
		}
	}
}
