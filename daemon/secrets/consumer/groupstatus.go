package consumer

import (
	"cmp"
	"context"
	"slices"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/group"
)

// member is one member's use of one secret.
type member struct {
	*group.Member
	view   group.View
	group  groupKey
	secret Secret
}

// eachMember visits the members that use a secret, or any for the zero Handle.
func (t *Tracker) eachMember(ctx context.Context, only credential.Handle, onlyTroubled bool, visit func(member)) error {
	isSelected := func(name string) bool { return only == credential.Handle{} || name == only.String() }
	matches := func(r *groupRecord) bool {
		return (r.IsTroubled || !onlyTroubled) && slices.ContainsFunc(r.Names, isSelected)
	}
	return t.eachGroup(ctx, matches, func(key groupKey, view group.View, facts *groupFacts) {
		for _, m := range view.Members {
			for name := range m.Uses {
				if isSelected(name) {
					visit(member{m, view, key, facts.secret(name)})
				}
			}
		}
	})
}

func (m member) name() string { return m.secret.Handle.String() }

// troubleEntry describes a member that has not worked with the active version.
func (m member) troubleEntry(state State) Entry {
	trouble, active := m.Troubles[m.name()], activeOf(m.secret.Credential)
	e := Entry{
		Key: Key(m.Key), Secret: m.secret.Handle, Version: active, Since: cmp.Or(trouble.Time, m.Since), Active: active,
		Host: m.Host, Program: m.view.Program, State: state, Detail: trouble.Cause,
		Blocks: m.view.Blocks(m.Member, m.name()), group: m.group,
	}
	good := Version(m.view.Secrets[m.name()].Good)
	if good != active && !m.secret.HasEnded(good, trouble.Fields) {
		e.Good = good
	}
	return e
}

// hasFailed leaves out a member that is trying the last good version, because that may yet clear the active one.
func (m member) hasFailed() bool {
	trouble := m.Troubles[m.name()]
	isComparing := trouble.Verdict != group.Failed && m.view.IsSwitching(m.Member)
	return trouble.IsFailure() && !isComparing
}

// failedMembers is the part of [Tracker.Failures] that comes from groups.
func (t *Tracker) failedMembers(ctx context.Context, only credential.Handle) (entries []Entry, _ error) {
	err := t.eachMember(ctx, only, true, func(m member) {
		if m.hasFailed() {
			entries = append(entries, m.troubleEntry(Failed))
		}
	})
	return entries, err
}

// addMembers adds what the groups know to the entries of their members.
func (t *Tracker) addMembers(ctx context.Context, entries []Entry, only credential.Handle) ([]Entry, error) {
	type use struct {
		Key
		credential.Handle
	}
	positions := map[use]int{}
	for i, e := range entries {
		if !e.IsDependent {
			positions[use{e.Key, e.Secret}] = i
		}
	}
	err := t.eachMember(ctx, only, false, func(m member) {
		_, hasTrouble := m.Troubles[m.name()]
		if at, isListed := positions[use{Key(m.Key), m.secret.Handle}]; isListed {
			m.describe(&entries[at])
		} else if hasTrouble || m.view.Blocks(m.Member, m.name()) {
			entries = append(entries, m.troubleEntry(Down))
			m.describe(&entries[len(entries)-1])
		}
	})
	return entries, err
}

func (m member) describe(e *Entry) {
	trouble, hasTrouble := m.Troubles[m.name()]
	if m.view.Blocks(m.Member, m.name()) {
		e.Blocks, e.QuietSince, e.Expires = true, time.Time{}, time.Time{}
	}
	if hasTrouble {
		e.group = m.group
	}
	switch {
	case e.Doubt != "", e.State == Silent && !hasTrouble: // the consumer's own entry says more
	case trouble.IsFailure():
		e.State, e.Detail = Old, "it is trying its previous version, after this with the active one: "+trouble.Cause
	case m.State == group.Left && !hasTrouble:
		e.Detail = cmp.Or(e.Detail, "it was stopped before it was ready, and may start again")
	case m.IsDown():
		e.State, e.Detail = Down, m.describeDown()
	case e.State == Current && e.Blocks:
		e.Detail = "it was down before, so it blocks until it has run for a minute"
	case e.State == Current:
		e.IsUntested = !m.HasProbe
		if m.view.IsOnProbation(m.Member, m.name()) {
			e.Blocks, e.IsOnProbation, e.Detail = true, true, "it has switched, but can still fail in its first minute"
		}
	case e.State != Old:
	case m.view.IsStoppedFor(m.Identity, m.name()):
		e.Detail = "its group has stopped after a failure"
	case m.view.HasTwoDown():
		e.Detail = "its group has stopped, because two programs are down"
	}
}

func (m member) describeDown() string {
	trouble, hasTrouble := m.Troubles[m.name()]
	if !hasTrouble {
		return "the program does not work"
	}
	if !m.view.Blocks(m.Member, m.name()) {
		return trouble.Cause + "; the active version works elsewhere"
	}
	return trouble.Cause + "; nothing has passed the active version yet; check the program, and run warder rotation forget " +
		m.name() + " down"
}

// StoppedByTwo returns the members that are down in groups that cannot go on to an active version because of that.
func (t *Tracker) StoppedByTwo(ctx context.Context) (entries []Entry, _ error) {
	err := t.eachMember(ctx, credential.Handle{}, true, func(m member) {
		isWaiting := func(other *group.Member) bool {
			return !other.Turn.IsZero() && Version(other.Uses[m.name()]) != activeOf(m.secret.Credential)
		}
		if m.IsDown() && m.view.HasTwoDown() && slices.ContainsFunc(m.view.Members, isWaiting) {
			entries = append(entries, m.troubleEntry(Down))
		}
	})
	return entries, err
}
