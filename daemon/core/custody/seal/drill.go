package seal

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"time"

	"warder/api/recovery"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/keyring"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// drillTimeout is the longest time between the start and the end of a drill.
const drillTimeout = 5 * time.Minute

var (
	// ErrDrillFailed means that the caller has not proved that the shares work.
	ErrDrillFailed = problem.Public(problem.InvalidArgument, "the recovery drill failed",
		problem.Hint("if no other shares pass, replace them now: warder recovery setup"))
	// ErrDrillOutdated means that a drill's challenge is no longer valid. It says nothing about the shares.
	ErrDrillOutdated = problem.Public(problem.Conflict, "the drill has expired, or the keyring changed or another drill passed meanwhile: run the drill again")
)

// Drill identifies a started test of the recovery shares. The cluster does not store a Drill: the caller sends it back, to any node.
// The drill's nonce depends on all fields, so changing one makes the proof invalid.
type Drill struct {
	Number  uint64 // one more than the number of drills that have passed, so that a proof works only once
	Epoch   uint64 // of the sealed keyring
	Started time.Time
}

// StartDrill returns a challenge that only the recovery key can answer. It changes nothing.
func (k *Keeper) StartDrill(ctx context.Context) (Drill, recovery.Challenge, error) {
	state, err := kvread.View(ctx, k.cfg.DB, k.readDrillState)
	if err != nil {
		return Drill{}, recovery.Challenge{}, err
	}
	drill := Drill{Number: state.record.Drills + 1, Epoch: state.epoch, Started: k.cfg.Clock().UTC()}
	challenge, err := k.newChallenge(ctx, state, drill)
	return drill, challenge, err
}

func (k *Keeper) newChallenge(ctx context.Context, state drillState, drill Drill) (recovery.Challenge, error) {
	public, err := recovery.ParsePublicKey(state.record.PublicKey)
	if err != nil {
		return recovery.Challenge{}, err
	}
	challenge := recovery.Challenge{KeyID: state.record.KeyID}
	if challenge.Nonce, err = public.Encrypt(recovery.DrillNonce, state.nonce(drill)); err != nil {
		return recovery.Challenge{}, fmt.Errorf("encrypt the drill's nonce: %w", err)
	}
	if challenge.KeyringEntry, err = keyring.WrappedSecret(state.sealed, recoveryRecipientID(state.record.KeyID)); err != nil {
		return recovery.Challenge{}, fmt.Errorf("%w: %w", ErrDrillFailed, err)
	}
	if custody := state.record.Custody; custody != nil {
		challenge.EncryptedTransportKey, challenge.StoredCustodyKey = custody.TransportKey.EncryptedPrivate, custody.Ciphertext
		if challenge.CurrentCustodyKey, err = k.exportCustodyKey(ctx, custody.ID, custody.TransportKey); err != nil {
			return recovery.Challenge{}, err
		}
	}
	return challenge, nil
}

// CheckDrill opens the sealed keyring with a result of [recovery.Key.Prove]. It changes nothing.
// It returns [ErrDrillFailed] or [ErrDrillOutdated] if it refuses the proof.
func (k *Keeper) CheckDrill(ctx context.Context, drill Drill, proof []byte) error {
	return k.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		_, err := k.checkProof(ctx, tx, drill, proof)
		return err
	})
}

// FinishDrill checks a proof like [Keeper.CheckDrill], and stores the time of the drill.
func (k *Keeper) FinishDrill(ctx context.Context, drill Drill, proof []byte) (Recovery, error) {
	var record Recovery
	err := k.cfg.DB.Update(ctx, func(tx *kv.Tx) (err error) {
		if record, err = k.checkProof(ctx, tx, drill, proof); err != nil {
			return err
		}
		record.Drills, record.LastDrill = drill.Number, k.cfg.Clock().UTC()
		return kvjson.Put(tx, recoveryRecordKey(), record)
	})
	if err != nil {
		return Recovery{}, err
	}
	return record, nil
}

func (k *Keeper) checkProof(ctx context.Context, tx *kv.Tx, drill Drill, proof []byte) (Recovery, error) {
	state, err := k.readDrillState(tx)
	if err != nil {
		return Recovery{}, err
	}
	if drill.Number != state.record.Drills+1 || drill.Epoch != state.epoch || k.cfg.Clock().Sub(drill.Started).Abs() > drillTimeout {
		return Recovery{}, ErrDrillOutdated
	}
	backupKey, err := state.record.OpenBackupKey(state.ring)
	if err != nil {
		return Recovery{}, err
	}
	secret, err := recovery.OpenProof(backupKey, state.nonce(drill), proof)
	if err != nil {
		return Recovery{}, fmt.Errorf("%w: the proof does not match the challenge and the cluster's backup key", ErrDrillFailed)
	}
	unwrapped := func(context.Context, []byte) ([]byte, error) { return secret, nil } // the holders have unwrapped the secret
	if _, err := keyring.Unseal(ctx, state.sealed, unwrapper{recoveryRecipientID(state.record.KeyID), unwrapped}); err != nil {
		return Recovery{}, fmt.Errorf("%w: the proof does not open the sealed keyring", ErrDrillFailed)
	}
	return state.record, nil
}

// drillState is what both steps of a drill read.
type drillState struct {
	record Recovery
	ring   *keyring.Keyring
	sealed []byte
	epoch  uint64 // of sealed
}

func (k *Keeper) readDrillState(tx *kv.Tx) (state drillState, err error) {
	if state.record, err = ReadRecovery(tx); err != nil {
		return drillState{}, err
	}
	if state.ring, err = k.cfg.Holder.Keyring(); err != nil {
		return drillState{}, err
	}
	if state.sealed, _, err = tx.Keyring(); err != nil {
		return drillState{}, err
	}
	header, err := keyring.ParseHeader(state.sealed)
	state.epoch = header.Epoch
	return state, err
}

// nonce returns a value that every unsealed node can compute, and that callers cannot predict.
func (s drillState) nonce(drill Drill) []byte {
	key := s.ring.Derive("recovery drill")
	mac := hmac.New(sha256.New, key[:])
	fmt.Fprintf(mac, "%s %d %d %d", s.record.KeyID, drill.Number, drill.Epoch, drill.Started.UnixNano())
	return mac.Sum(nil)
}
