package pki

import (
	"context"
	"time"

	"warder/keystore/kv"
)

// hasExpired reports whether the CA has too little time left to issue a certificate.
func (c *CA) hasExpired(now time.Time) bool { return !now.Add(MinTTL).Before(c.certificate.NotAfter) }

// Expiry returns when the CA's certificate ends, and whether [Authority.ReplaceExpired] would replace the CA now.
func (a *Authority) Expiry(ctx context.Context) (notAfter time.Time, expired bool, err error) {
	s, err := a.load(ctx)
	if err != nil {
		return time.Time{}, false, err
	}
	return s.ca.certificate.NotAfter, s.ca.hasExpired(a.clock()), nil
}

// ReplaceExpired replaces the CA in a restored state if it has expired. Unlike a rotation, it ends the trust in all earlier CAs at once.
// None of their certificates is valid anymore, and their keys may have leaked since the backup.
func (a *Authority) ReplaceExpired(ctx context.Context) (replaced bool, err error) {
	now := a.clock()
	err = a.update(ctx, func(tx *kv.Tx, s state) error {
		if replaced = s.ca.hasExpired(now); !replaced {
			return nil
		}
		next, err := s.ca.newSuccessor(now)
		if err != nil {
			return err
		}
		return state{ca: next, rotation: Rotation{Started: now.UTC(), DropAfter: now.UTC()}}.startPhase(tx, PhaseDrop, now)
	})
	return replaced, err
}
