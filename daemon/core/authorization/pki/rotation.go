package pki

import (
	"context"
	"crypto/x509"
	"errors"
	"iter"
	"slices"
	"strings"
	"time"

	"warder/api/sessioncert"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// Phase is a step of a rotation of the CA. The new CA issues all certificates from the start of the first phase.
type Phase string

// The phases, in their order.
const (
	PhaseNodes   Phase = "nodes"   // each member trusts both CAs and renews its own certificate
	PhaseCallers Phase = "callers" // callers renew their certificates, and those of the old CA expire
	PhaseDrop    Phase = "drop"    // each member stops trusting the old CA
	PhaseDone    Phase = "done"
)

const (
	// RotateBefore is how long before its certificate expires the CA is replaced. It is much longer than MaxTTL.
	RotateBefore = RootTTL / 3
	// dropDelay is how long the old CA stays trusted after the last certificate of a caller has expired. An operator has this time to
	// correct wrong clocks.
	dropDelay = 24 * time.Hour
)

// The errors of rotations.
var (
	ErrRotating    = problem.Public(problem.IllegalState, "the authority is already being rotated: see `warder operator status`, or end the rotation with `warder operator rotate authority --drop-old`")
	ErrNoRotation  = problem.Public(problem.NotFound, "the authority has never been rotated")
	ErrNoOldCA     = problem.Public(problem.IllegalState, "there is no old authority to drop: first run `warder operator rotate authority`")
	ErrSelfLockout = problem.Public(problem.IllegalState, "the old authority issued your own certificate: first run `warder identity renew`")
	ErrSessionDrop = problem.Public(problem.IllegalState, "your certificate comes from a sign-in and expires soon: use one from `warder identity issue`, so that an operator keeps access")
)

// Rotation is the stored record of the last rotation.
type Rotation struct {
	Phase   Phase     `json:"phase"`
	Started time.Time `json:"started"`
	Updated time.Time `json:"updated"` // when the phase began
	// DropAfter is the earliest end of PhaseCallers, even if all callers have renewed their certificates. A caller may have lost the response
	// to its renewal, or may still use a copy of its old certificate.
	DropAfter time.Time `json:"drop_after"`
}

// Callers lists the registered identities.
type Callers interface {
	All() iter.Seq[registry.Identity]
	// Problem returns why the list could not be loaded.
	Problem() error
}

// RotationStatus is the last rotation and its progress.
type RotationStatus struct {
	Rotation
	Generation uint64               // of the new CA
	Nodes      []string             // the members that have not completed the phase, sorted
	Callers    []identity.Principal // the identities that still depend on the old CA, sorted
	Total      int                  // the number of members and identities
}

// StartRotation replaces the CA and deletes the old CA's key. The old CA's certificate stays trusted. StartRotation returns [ErrRotating]
// while the cluster still trusts the CA that the previous rotation replaced.
func (a *Authority) StartRotation(ctx context.Context, callers Callers) error {
	return a.update(ctx, func(tx *kv.Tx, s state) error { return s.startRotation(tx, callers, a.clock()) })
}

func (s state) startRotation(tx *kv.Tx, callers Callers, now time.Time) error {
	next, err := s.ca.newSuccessor(now)
	if err != nil {
		return err
	}
	return s.rotateTo(tx, next, callers, now)
}

func (s state) rotateTo(tx *kv.Tx, next *CA, callers Callers, now time.Time) error {
	if s.old != nil {
		return ErrRotating
	}
	if err := callers.Problem(); err != nil {
		return err
	}
	tx.Delete(keptKey())
	backup.Request(tx)
	lastExpiry := now
	for caller := range callers.All() {
		for _, key := range caller.Keys {
			if !key.DeviceCA && key.Ends.After(lastExpiry) {
				lastExpiry = key.Ends
			}
		}
	}
	rotation := Rotation{Started: now.UTC(), DropAfter: lastExpiry.Add(dropDelay).UTC()}
	return state{ca: next, old: s.ca.certificate, rotation: rotation}.startPhase(tx, PhaseNodes, now)
}

func (s state) startPhase(tx *kv.Tx, phase Phase, now time.Time) error {
	s.rotation.Phase, s.rotation.Updated = phase, now.UTC()
	var err error
	switch phase {
	case PhaseNodes:
		err = seal.AdvanceRemovals(tx, inventory.AuthorityRotated, now)
	case PhaseDrop:
		s.old = nil
	case PhaseDone:
		err = seal.AdvanceRemovals(tx, inventory.Secured, now)
	case PhaseCallers:
	}
	return errors.Join(err, s.put(tx))
}

// DropOld ends the trust in the old CA without waiting for anybody. requester is the certificate of the operator who asks. The new CA
// must have issued it, so that one operator keeps access. The errors are [ErrNoOldCA], [ErrSessionDrop] and [ErrSelfLockout].
func (a *Authority) DropOld(ctx context.Context, requester *x509.Certificate) error {
	return a.update(ctx, func(tx *kv.Tx, s state) error {
		if s.old == nil {
			return ErrNoOldCA
		}
		if requester == nil || sessioncert.Read(requester) != nil {
			return ErrSessionDrop
		}
		if requester.CheckSignatureFrom(s.ca.certificate) != nil {
			return ErrSelfLockout
		}
		return s.startPhase(tx, PhaseDrop, a.clock())
	})
}

// OldestTrustedGeneration returns the generation of the oldest CA whose certificates the cluster accepts.
func (a *Authority) OldestTrustedGeneration(ctx context.Context) (uint64, error) {
	s, err := a.load(ctx)
	if err != nil {
		return 0, err
	}
	if s.old != nil {
		return s.ca.generation - 1, nil
	}
	return s.ca.generation, nil
}

// AdvanceRotation starts the next phase if the present one is complete, or a rotation if the CA expires within RotateBefore. The leader
// calls it regularly. All progress is in the replicated state, so any later leader can continue.
//
// steady is the time of the steady clock, by which the trust in the old CA ends.
// It calls audit before it starts a phase. If audit fails, nothing changes.
func (a *Authority) AdvanceRotation(
	ctx context.Context, callers Callers, steady time.Time, audit func(context.Context, Phase) error,
) error {
	now := a.clock()
	next, err := kvread.View(ctx, a.db, func(tx *kv.Tx) (Phase, error) {
		s, err := a.read(tx)
		if err != nil {
			return "", err
		}
		return s.duePhase(tx, callers, now, steady)
	})
	if err != nil || next == "" {
		return err
	}
	if err := audit(ctx, next); err != nil {
		return err
	}
	return a.update(ctx, func(tx *kv.Tx, s state) error {
		if due, err := s.duePhase(tx, callers, now, steady); err != nil || due != next {
			return err // the state has changed; the next call decides again
		}
		if next == PhaseNodes {
			return s.startRotation(tx, callers, now)
		}
		return s.startPhase(tx, next, now)
	})
}

// duePhase returns the phase that should start now, or "" if there is none. PhaseNodes means a new rotation.
func (s state) duePhase(tx *kv.Tx, callers Callers, now, steady time.Time) (Phase, error) {
	if s.ca.hasExpired(now) { // nobody can get a certificate until the next rotation, so that must not wait for a day
		steady = now
	}
	due, err := s.isRotationDue(tx, now)
	if err != nil {
		return "", err
	}
	mayDrop := s.old != nil && steady.After(s.rotation.DropAfter)
	nodes, _, err := s.waitingNodes(tx)
	switch {
	case err != nil:
		return "", err
	case due && s.old == nil:
		return PhaseNodes, nil
	case mayDrop && (due || steady.After(s.old.NotAfter)): // a member that never returns must not let the new CA expire too
		return PhaseDrop, nil
	case len(nodes) > 0:
		return "", nil
	case s.rotation.Phase == PhaseNodes:
		return PhaseCallers, nil
	case s.rotation.Phase == PhaseDrop:
		return PhaseDone, nil
	case mayDrop:
		if waiting, _ := s.waitingCallers(callers, steady); len(waiting) == 0 && callers.Problem() == nil {
			return PhaseDrop, nil
		}
	}
	return "", nil
}

// RotationStatus returns the last rotation, or [ErrNoRotation].
func (a *Authority) RotationStatus(ctx context.Context, callers Callers) (status RotationStatus, err error) {
	err = a.db.View(ctx, func(tx *kv.Tx) error {
		s, err := a.read(tx)
		if err != nil {
			return err
		}
		if s.ca.generation == 0 {
			return ErrNoRotation
		}
		nodes, members, err := s.waitingNodes(tx)
		waiting, identities := s.waitingCallers(callers, a.clock())
		status = RotationStatus{Rotation: s.rotation, Generation: s.ca.generation, Nodes: nodes, Callers: waiting, Total: members + identities}
		return err
	})
	return status, err
}

// waitingNodes returns the members that have not completed the phase, and the number of all members. Members without a vote count too,
// because they also answer callers.
func (s state) waitingNodes(tx *kv.Tx) (waiting []string, total int, err error) {
	members, err := seal.Members(tx)
	for _, member := range members {
		renewed := member.TLS.Authority == s.ca.generation
		if s.rotation.Phase == PhaseNodes && !renewed || s.rotation.Phase == PhaseDrop && (!renewed || member.TLS.TrustsOld) {
			waiting = append(waiting, member.Node)
		}
	}
	slices.Sort(waiting)
	return waiting, len(members), err
}

// waitingCallers returns the identities that still depend on the old CA, and the number of all identities. An identity depends on the old
// CA if the newest certificate of one of its keys is from that CA and still valid.
func (s state) waitingCallers(callers Callers, now time.Time) (waiting []identity.Principal, total int) {
	isOld := func(key registry.Key) bool {
		return !key.DeviceCA && key.Authority+1 == s.ca.generation && key.Ends.After(now)
	}
	for caller := range callers.All() {
		total++
		if s.old != nil && slices.ContainsFunc(caller.Keys, isOld) {
			waiting = append(waiting, caller.Principal)
		}
	}
	slices.SortFunc(waiting, func(a, b identity.Principal) int { return strings.Compare(a.String(), b.String()) })
	return waiting, total
}
