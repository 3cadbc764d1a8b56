package devices_test

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"warder/api/feed"
	"warder/internal/testkit/testnode"
)

func (f fleetFixture) trust() *feed.Trust {
	_, text := f.client(nil).send(feed.TrustPath("plant"), "", nil)
	trust, err := feed.ParseTrust(text)
	f.Check(err)
	return trust
}

func TestSuspensionIsAHold(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newAgingFleet(t, "")
		paused, bystander := f.enrolOverEST("paused", "meters"), f.enrolOverEST("bystander", "meters")
		f.Check(paused.signReading())
		f.Check(bystander.signReading())
		for suspend, resume := range map[string]string{
			"device suspend plant/paused":                "device resume plant/paused",
			"device suspend plant/paused --yes":          "identity enable device:plant/paused",
			"identity disable device:plant/paused --yes": "device resume plant/paused",
		} {
			noticesOf(f.Fixture, suspend, "!readings")
			f.wantReadings(paused, 0, suspend)
			f.wantReadings(bystander, 1, suspend)
			f.Warder(resume)
			f.wantReadings(paused, 1, resume)
		}
		f.Warder("device suspend plant/paused")
		f.Warder("device replace plant/paused --keep-readings --yes")
		f.wantReadings(paused, 1, "after the replacement of a suspended device")
		f.Warder("device suspend plant/paused")
		f.Warder("device revoke plant/paused --yes", "revoked")
		f.wantReadings(paused, 0, "after a revocation has ended the suspension")
	})
}

func TestRunningVerifierLiftsOnlyAHold(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newAgingFleet(t, "")
		device := f.enrolOverEST("a", "meters")
		f.Check(device.signReading())
		token, _, _ := bytes.Cut(device.readings, []byte("\n"))
		first := f.trust()
		verifier := feed.NewVerifier(first, feed.Options{Clock: f.Node.Clock})
		want := func(when string, trust *feed.Trust, want error) {
			t.Helper()
			verifier.SetTrust(trust)
			if _, err := verifier.Verify(token); !errors.Is(err, want) {
				t.Errorf("%s: got %v, want %v", when, err, want)
			}
		}
		want("at first", first, nil)
		f.skip(time.Minute)
		f.Warder("device suspend plant/a")
		want("suspended", f.trust(), feed.ErrRevoked)
		want("suspended, with an older trust", first, feed.ErrRevoked)
		f.Warder("device resume plant/a")
		resumed := f.trust()
		want("resumed", resumed, nil)
		f.Warder("device revoke plant/a --yes")
		want("revoked", f.trust(), feed.ErrRevoked)
		want("revoked, with an earlier trust", resumed, feed.ErrRevoked)
	})
}
