package botproxy

import (
	"testing"
	"time"
)

func TestKeptLeaseIsRenewedWithoutUse(t *testing.T) {
	longAgo := time.Now().Add(-100 * time.Hour)
	idle := func(lease string) leaseRecord {
		return leaseRecord{Lease: lease, Used: longAgo, Renewed: longAgo, Expires: time.Now().Add(time.Hour)}
	}
	renewer := newLeaseRenewer(72*time.Hour, []leaseRecord{idle("kept"), idle("other")})
	renewer.keep("kept")
	if due := renewer.dueForRenewal(); len(due) != 1 || due[0].Lease != "kept" {
		t.Errorf("these leases are due: %v, want only the kept one", due)
	}
}
