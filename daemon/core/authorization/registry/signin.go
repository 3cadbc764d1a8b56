package registry

import (
	"slices"
	"time"

	"warder/daemon/core/base/identity"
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

// RecordSignInTx returns ErrEpoch unless the identity is enabled and has the given epoch, and ErrOnlyAtProvider unless it admits the
// sign-in. For an operator, it also updates LastSignIn and SeenGroups.
func RecordSignInTx(tx *kv.Tx, p identity.Principal, epoch uint64, signIn identity.SignIn) error {
	found, err := EnabledTx(tx, p)
	switch {
	case err != nil:
		return err
	case found.Epoch != epoch:
		return ErrEpoch
	case !found.Admits(signIn):
		return ErrOnlyAtProvider
	case p.Kind != identity.Operator:
		return nil
	}
	isRecent := found.LastSignIn != nil && signIn.Time.Sub(found.LastSignIn.Time) < signInWriteInterval
	if signIn.Method == identity.MethodOIDC && !slices.Equal(found.SeenGroups, signIn.Groups) {
		found.SeenGroups = signIn.Groups
	} else if isRecent && found.Admits(*found.LastSignIn) {
		return nil
	}
	signIn.Groups = nil // SeenGroups has them
	found.LastSignIn = &signIn
	return put(tx, found)
}
