package registry

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
)

// InRestore answers a restore's questions about identities.
var InRestore = backup.Identities{Check: checkRegistered, EndedOnlyBy: endedOnlyBy}

func checkRegistered(tx *kv.Tx, p identity.Principal) error {
	_, err := GetTx(tx, p)
	return err
}

// endedOnlyBy leaves out the caller itself, because it may be an intruder.
func endedOnlyBy(restored, other *kv.Tx, caller identity.Principal) (victims []identity.Principal, _ error) {
	err := restored.EachChanged(recordPrefix(), other, func(item kv.Item, otherValue []byte) error {
		own, _ := decodeItem(&item)        // a damaged record lets nobody in
		theirs, _ := decode(otherValue, 0) // zero if it is missing
		if own.Principal != caller && theirs.wasEndedOnlyBy(caller, own.Epoch) {
			victims = append(victims, own.Principal)
		}
		return nil
	})
	return victims, err
}

// KeepRevocations keeps the operators and workloads out that another state has revoked or disabled. Package fleet does that for devices.
func KeepRevocations(ctx context.Context, m backup.Merge) error {
	others, err := scanTx(m.Other, recordPrefix())
	if err != nil {
		return err
	}
	others = slices.DeleteFunc(others, func(i Identity) bool { return i.Principal.Kind == identity.Device })
	return kvwrite.Each(ctx, m.Restored, others, 32, func(tx *kv.Tx, other Identity) error {
		own, err := GetTx(tx, other.Principal)
		switch {
		case errors.Is(err, ErrNotFound):
			reportLostAdministrator(m, other)
			return keepDisabledNewcomer(tx, m, other)
		case err != nil:
			return err
		case m.Readmitted[own.Principal]:
			reportKeyless(m, own, own, other)
			return nil
		}
		merged := own.withRevocationsOf(other, m)
		reportKept(m, own, merged)
		reportKeyless(m, own, merged, other)
		if merged.Epoch == own.Epoch && len(merged.Keys) == len(own.Keys) {
			return nil
		}
		return put(tx, merged)
	})
}

// reportLostAdministrator names an administrator who is newer than the backup, because she may have disabled all earlier ones.
func reportLostAdministrator(m backup.Merge, other Identity) {
	isActive := other.State == Enabled && other.countValidKeys(m.Now) > 0
	isAdministrator := isSystemOperator(other.Principal) && slices.ContainsFunc(other.Groups, isAdminGroup)
	if m.IsDescendant && isActive && isAdministrator {
		m.ReportKeyless(other.Principal, issueCommand(other.Principal))
	}
}

// keepDisabledNewcomer registers a disabled identity that is newer than the backup, without any right. Otherwise a sign-in or a plan would
// create it again.
func keepDisabledNewcomer(tx *kv.Tx, m backup.Merge, other Identity) error {
	if other.State != Disabled {
		return nil
	}
	m.Report("identity "+other.Principal.String(), "was created, and then disabled")
	return put(tx, Identity{
		Principal: other.Principal, State: Disabled, Created: m.Now.UTC(), CreatedBy: other.CreatedBy,
		Epoch: other.Epoch, PrunedEpoch: other.PrunedEpoch, Revoked: other.Revoked, EndedBy: other.EndedBy, ProofsAfter: other.ProofsAfter,
	})
}

// withRevocationsOf returns the identity without what has ended in another state. A change raises its epoch, or only removes keys.
func (i Identity) withRevocationsOf(other Identity, m backup.Merge) Identity {
	merged := i
	// Two histories can reach the same epoch for different reasons, so the time of the revocation counts too.
	hasEnded := other.Epoch > i.Epoch || other.Revoked.After(i.Revoked)
	staysDisabled := other.State == Disabled && (m.IsLater || hasEnded)
	if hasEnded || m.IsDescendant {
		merged.Keys = slices.DeleteFunc(slices.Clone(i.Keys), func(key Key) bool { return !other.HasKey(key.Hash) })
	}
	if staysDisabled && i.State == Enabled {
		merged.State, hasEnded = Disabled, true
	}
	if !hasEnded {
		return merged
	}
	merged.Epoch, merged.LastSignIn = i.Epoch+1, nil
	merged.CatchUp(other)
	if other.Revoked.After(i.Revoked) {
		merged.Revoked = other.Revoked
	}
	if other.ProofsAfter.After(i.ProofsAfter) {
		merged.ProofsAfter = other.ProofsAfter
	}
	if i.State == Enabled && other.IsPruned() {
		merged.PrunedEpoch = merged.Epoch
	}
	return merged
}

func (i Identity) countValidKeys(now time.Time) (count int) {
	for _, key := range i.Keys {
		if key.Ends.After(now) {
			count++
		}
	}
	return count
}

func reportKept(m backup.Merge, before, after Identity) {
	object := "identity " + before.Principal.String()
	if after.State != before.State {
		m.Report(object, "was disabled")
	}
	switch {
	case after.countValidKeys(m.Now) < before.countValidKeys(m.Now):
		m.Report(object, "was revoked")
	case after.Epoch != before.Epoch && after.State == before.State:
		m.Report(object, "was revoked or disabled, which has ended its sessions and factors")
	}
}

// reportKeyless names an identity that has lost its last key in the merge, or that has got its newest key after the backup.
func reportKeyless(m backup.Merge, before, after, other Identity) {
	if after.State != Enabled || after.IsProviderOnly() {
		return
	}
	newest, _ := other.NewestKey()
	lacksNewest := m.IsLater && newest.Ends.After(m.Now) && !after.HasKey(newest.Hash)
	hasLostAll := before.countValidKeys(m.Now) > 0 && after.countValidKeys(m.Now) == 0
	if lacksNewest || hasLostAll {
		m.ReportKeyless(after.Principal, issueCommand(after.Principal))
	}
}

// issueCommand returns the command that issues a certificate. That for an administrator needs no other administrator.
func issueCommand(p identity.Principal) string {
	if isSystemOperator(p) {
		return fmt.Sprintf("warder operator certificate %[1]s --out %[1]s", p.Name)
	}
	return fmt.Sprintf("warder identity issue %s --out %s", p, p.Name)
}

func isSystemOperator(p identity.Principal) bool {
	return p.Kind == identity.Operator && p.Namespace == LocalSocketPrincipal().Namespace
}

// isAdminGroup names policy.AdminGroup, whose package imports this one.
func isAdminGroup(group identity.Name) bool { return group.String() == "admins" }
