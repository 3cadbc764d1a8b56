package authorization

import (
	"slices"
	"testing"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access/accesstest"
)

func TestDevicesShareOneTroubleForEachDayOfExpiry(t *testing.T) {
	now := time.Date(2027, 3, 1, 9, 0, 0, 0, time.UTC)
	ending := func(kind identity.Kind, name string, hours time.Duration) registry.Identity {
		return registry.Identity{Principal: accesstest.CallerNamed(kind, "plant", name).Principal, Keys: []registry.Key{{Ends: now.Add(hours * time.Hour)}}}
	}
	var got []string
	for _, trouble := range certificateTroubles([]registry.Identity{
		ending(identity.Device, "a", 1), ending(identity.Device, "b", 2), ending(identity.Device, "c", 24), ending(identity.Operator, "ann", 1), ending(identity.Workload, "job", -1),
	}, now) {
		got = append(got, trouble.Kind.String()+" "+trouble.Subject)
	}
	want := []string{
		"certificate-ending operator:plant/ann 2027-03-01T10:00:00Z", "certificate-ended workload:plant/job 2027-03-01T08:00:00Z",
		"certificate-ending plant 2027-03-01", "certificate-ending plant 2027-03-02",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
