package registry

import (
	"time"

	"warder/daemon/core/identity"
	"warder/keystore/kv"
)

// signInWriteInterval is the shortest time between two updates of an operator's LastSignIn.
// Each update conflicts with a concurrent revocation. Without the interval, a thief could delay a revocation by signing in repeatedly.
const signInWriteInterval = time.Hour

// EnabledTx reads an identity as part of a transaction. It returns ErrEpoch if the identity is disabled.
func EnabledTx(tx *kv.Tx, p identity.Principal) (Identity, error) {
	found, err := GetTx(tx, p)
	if err == nil && found.State != Enabled {
		return Identity{}, ErrEpoch
	}
	return found, err
}

// RecordSignInTx returns ErrEpoch unless the identity is enabled and has the given epoch. For an operator, it also updates LastSignIn.
func RecordSignInTx(tx *kv.Tx, p identity.Principal, epoch uint64, signIn identity.SignIn) error {
	found, err := EnabledTx(tx, p)
	switch {
	case err != nil:
		return err
	case found.Epoch != epoch:
		return ErrEpoch
	case p.Kind != identity.Operator, found.LastSignIn != nil && signIn.Time.Sub(found.LastSignIn.Time) < signInWriteInterval:
		return nil
	}
	found.LastSignIn = &signIn
	return put(tx, found)
}
