package trading_test

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/rpc/rpctest"
	"warder/daemon/trading/lease"
)

// The IDs of leases and tokens look alike, and both RPCs report success for either.
func TestRevocationOutlastsTheLongestLease(t *testing.T) {
	for _, method := range []string{"LeaseService/RevokeLease", "TokenService/RevokeToken"} {
		s := newServer(t)
		s.PutPolicy(t, "default", rpctest.PermitAll)
		bot, lastSecond := accesstest.CallerNamed(identity.Workload, "default", "bot"), time.Now().Add(lease.MaxTTL-time.Second)
		id := lease.ID(token.NewID(token.Unmarked, bot.Principal)).String()
		if response := s.Post(bot, method, fmt.Sprintf(`{"id":%q}`, id)); response.Code != http.StatusOK {
			t.Fatalf("%s: %d %s", method, response.Code, response.Body)
		}

		later, err := token.New(token.Config{DB: s.DB, Identities: s.Registry, Issuer: "https://test", Clock: func() time.Time { return lastSecond }})
		if err == nil {
			err = later.Reload(t.Context())
		}
		if err != nil {
			t.Fatal(err)
		}
		later.Sweep(t.Context())
		if err := errors.Join(later.Reload(t.Context()), later.CheckRevoked(bot.Principal, id)); !errors.Is(err, token.ErrRevoked) {
			t.Errorf("30 days after %s: got %v, want %v", method, err, token.ErrRevoked)
		}
	}
}
