package lease

import (
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/internal/testkit/ruletest"
)

func TestALeaseEndsWithItsHoldersCertificate(t *testing.T) {
	now := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	s := &Service{cfg: Config{Clock: func() time.Time { return now }}}
	ruletest.Equal(t, "the certificate ends first", s.expiry(time.Hour, now.Add(time.Minute)), now.Add(time.Minute))
	ruletest.Equal(t, "the lease ends first", s.expiry(time.Minute, now.Add(time.Hour)), now.Add(time.Minute))
	ruletest.Equal(t, "no certificate", s.expiry(time.Hour, time.Time{}), now.Add(time.Hour))
}

func TestEachMisuseIsListedOnce(t *testing.T) {
	var all misuseLog
	first := Misuse{Lease: ID{1}, By: ruletest.Must(identity.ParsePrincipal("workload:desk/thief"))}
	for _, m := range []Misuse{first, first, {Lease: ID{2}, By: first.By}, {Lease: ID{1}}} {
		all.add(m)
	}
	ruletest.Equal(t, "by lease and caller", len(all.list), 3)
	for i := range byte(30) {
		all.add(Misuse{Lease: ID{3, i}})
	}
	ruletest.Equal(t, "at most", len(all.list), 32)
	ruletest.Equal(t, "the oldest that is kept", all.list[0].Lease, ID{2})
}
