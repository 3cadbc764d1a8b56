package session

import (
	"context"
	"crypto/x509"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// renewals simulates a certificate in virtual time and records its renewals.
type renewals struct {
	life  time.Duration
	own   *x509.Certificate
	down  func() bool // reports whether the cluster is unreachable
	tries int
	left  []time.Duration // remaining validity at each renewal
}

func issue(life time.Duration) *x509.Certificate {
	return &x509.Certificate{NotBefore: time.Now(), NotAfter: time.Now().Add(life)}
}

func (r *renewals) renewer() *Renewer {
	r.own = issue(r.life)
	return &Renewer{
		Current: func() (*x509.Certificate, error) { return r.own, nil },
		Renew: func(context.Context) error {
			r.tries++
			if r.down != nil && r.down() {
				return errors.New("cluster unreachable")
			}
			r.left = append(r.left, time.Until(r.own.NotAfter))
			r.own = issue(r.life)
			return nil
		},
		report: func(string, ...any) {},
	}
}

// TestCertificatesAreRenewedInTime runs the renewer for twenty validity periods, with certificates valid for a month, an hour and a
// minute.
func TestCertificatesAreRenewedInTime(t *testing.T) {
	for _, life := range []time.Duration{30 * 24 * time.Hour, time.Hour, time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			r := &renewals{life: life}
			ctx, cancel := context.WithTimeout(t.Context(), 20*life)
			defer cancel()
			if err := r.renewer().run(ctx); err != nil {
				t.Errorf("%s: run returned %v after a stop, want nil", life, err)
			}
			if len(r.left) < 28 || len(r.left) > 35 {
				t.Errorf("%s: renewed %d times in twenty validity periods, want 28 to 35", life, len(r.left))
			}
			for _, left := range r.left {
				if left < life/4 || left > life/2 {
					t.Errorf("%s: renewed with %s left", life, left)
				}
			}
		})
	}
}

// TestRenewalSucceedsAfterAnOutage makes the cluster unreachable until one day before the certificate expires. The renewer must keep
// trying and renew it then.
func TestRenewalSucceedsAfterAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &renewals{life: 30 * 24 * time.Hour}
		back := time.Now().Add(29 * 24 * time.Hour)
		r.down = func() bool { return time.Now().Before(back) }
		ctx, cancel := context.WithTimeout(t.Context(), r.life)
		defer cancel()
		if err := r.renewer().run(ctx); err != nil || len(r.left) != 1 {
			t.Errorf("run returned %v after %d renewals, want nil and 1", err, len(r.left))
		}
		if r.tries < 100 || r.tries > 400 { // it tries for nine to twelve days, at most once an hour
			t.Errorf("%d attempts, want 100 to 400", r.tries)
		}
	})
}

func TestTheRenewerStopsWhenTheCertificateExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &renewals{life: time.Hour, down: func() bool { return true }}
		began := time.Now()
		if err := r.renewer().run(t.Context()); err == nil || time.Since(began) > time.Hour+5*time.Minute {
			t.Errorf("run returned %[2]v after %[1]s, want an error when the certificate expires", time.Since(began), err)
		}
	})
}

func TestAgentSignsInAgainAfterALongOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		simulated := renewals{life: time.Hour, down: func() bool { return time.Since(start) < 3*time.Hour }}
		r := simulated.renewer()
		r.AfterExpiry = true
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Hour+4*time.Minute)
		defer cancel()
		if err := r.run(ctx); err != nil || time.Now().After(simulated.own.NotAfter) {
			t.Errorf("no valid certificate four minutes after the outage: %v", err)
		}
	})
}

func TestAMachineRenewsWithinAMinuteOfWaking(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		simulated := renewals{life: 30 * 24 * time.Hour}
		r, wakes := simulated.renewer(), time.Now().Add(time.Second)
		r.clock = func() time.Time {
			if time.Now().Before(wakes) {
				return time.Now()
			}
			return time.Now().Add(25 * 24 * time.Hour)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := r.run(ctx); err != nil || simulated.tries != 1 {
			t.Errorf("run returned %v after %d renewals, want nil and 1", err, simulated.tries)
		}
	})
}

func TestAFastClockNeitherRepeatsNorStopsRenewals(t *testing.T) {
	const life = 24 * time.Hour
	for _, ahead := range []time.Duration{20 * time.Hour, 400 * life} {
		for _, correctedAfter := range []time.Duration{time.Hour, 10 * life} {
			synctest.Test(t, func(t *testing.T) {
				simulated := renewals{life: life}
				r, start := simulated.renewer(), time.Now()
				r.AfterExpiry = true
				r.clock = func() time.Time {
					if time.Since(start) < correctedAfter {
						return time.Now().Add(ahead)
					}
					return time.Now()
				}
				ctx, cancel := context.WithTimeout(t.Context(), 2*life)
				defer cancel()
				if err := r.run(ctx); err != nil || simulated.tries > 8 || time.Until(simulated.own.NotAfter) < life/4 {
					t.Errorf("%s ahead for %s: run returned %v after %d renewals, with %s left",
						ahead, correctedAfter, err, simulated.tries, time.Until(simulated.own.NotAfter))
				}
			})
		}
	}
}
