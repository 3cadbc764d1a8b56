package credential

import (
	"context"
	"crypto/sha256"
	"errors"
	"maps"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/internal/vaultorigin"
	"warder/keystore"
	"warder/keystore/kv"
)

// ErrHeld refuses a destruction that would leave a holder of an ended value. The [Ending] has the holders.
var ErrHeld = problem.Public(problem.IllegalState, "nothing is changed, because the value would live on",
	problem.Hint("add --keep-copies to go on and leave it there; then end it where it must not stay"))

var errKeepsAllValues = problem.Public(problem.IllegalState, "nothing is changed, because the secret would keep all old values",
	problem.Hint("check the names and values of its fields; if no value must end, leave out --grace 0s, or destroy with --keep-copies"))

var errForgotten = problem.Public(problem.IllegalState,
	"the version was destroyed with another, and Warder no longer knows all its values, so it cannot look for them elsewhere",
	problem.Hint("destroy a version that still has the value, also in each copy; or add --keep-copies to end the values that Warder knows"))

// Ending describes a destruction, and gets its results. A destruction ends each value of a version that the active version lacks.
// It also destroys the other versions under the name that have such a value and lose nothing else, and finds the remaining holders.
type Ending struct {
	// MayCompare means that the caller may read the secret, perhaps after further steps. Otherwise the result must confirm no guess:
	// see [Ending.isSame].
	MayCompare bool
	// MayReadNow means that the caller needs no such step.
	MayReadNow bool
	// Operator is the caller, if that is a person.
	Operator identity.Principal
	// RefusesIfHeld makes the destruction fail with [ErrHeld], before any change, if a holder would remain.
	RefusesIfHeld bool
	// MustEndAValue makes the destruction fail, before any change, if KeepsAllValues would be true.
	MustEndAValue bool
	// WithSharing also destroys the versions that would be in Sharing.
	WithSharing bool
	// SourceKeeps, if set, reports whether the secret's source keeps a value that matches.
	SourceKeeps func(view *kv.Tx, matches func(field, text string) bool) bool

	// AlsoDestroyed has the numbers of the other destroyed versions, sorted.
	AlsoDestroyed []uint32
	// Sharing are the versions under the name that keep an ended value, because they also have one of their own. The newest comes first.
	Sharing []SharingVersion
	// Copies are the other secrets that still have an ended value.
	Copies []Copy
	// IsInSource is the result of SourceKeeps for the ended values.
	IsInSource bool
	// KeepsAllValues means that the destroyed version had values, and that the active one has them all, as far as the caller may know.
	KeepsAllValues bool

	authors map[uint32]author // by version
	ended   []value
	marks   []copyMark // those of the ended values under this name
}

// SharingVersion is a version with some ended values.
type SharingVersion struct {
	Number uint32
	Fields []string // those with an ended value, sorted
}

func (e *Ending) checkHolders() error {
	if e.KeepsAllValues && e.MustEndAValue {
		return errKeepsAllValues
	}
	isHeld := len(e.Sharing) > 0 || len(e.Copies) > 0 || e.IsInSource
	if isHeld && e.RefusesIfHeld {
		return ErrHeld
	}
	return nil
}

// hasEnded reports whether a field's value is among the ended ones.
func (e *Ending) hasEnded(field, text string) bool {
	return e.isInAny(valuesIn(Version{}, Values{field: keystore.NewSecret([]byte(text))}), value.equals)
}

func (e *Ending) isInAny(values []value, isSame func(a, b value) bool) bool {
	return slices.ContainsFunc(e.ended, func(ended value) bool {
		return slices.ContainsFunc(values, func(other value) bool { return isSame(ended, other) })
	})
}

// author says who has given a value.
type author int

const (
	unknownAuthor author = iota
	byCaller
	byOthers
)

func (e *Ending) noteAuthors(history *History) {
	if e.Operator == (identity.Principal{}) {
		return
	}
	if e.authors == nil { // a backlog may have destroyed versions since an earlier call
		e.authors = map[uint32]author{0: byCaller} // 0 is the version that the request stores
	}
	for _, v := range history.All() {
		e.authors[v.Number] = byOthers
		if v.By == e.Operator.String() && v.since != nil { // no guess could be tested before release 0.10.0
			e.authors[v.Number] = byCaller
		}
	}
}

// isSame never compares what a caller has given with what others have, unless it may read both.
// A program's values are not compared with its earlier ones either, because a thief of its identity does not know those.
func (e *Ending) isSame(a, b value) bool {
	if a.digest != b.digest {
		return false
	}
	hasOneAuthor := e.authors[a.since] != unknownAuthor && e.authors[a.since] == e.authors[b.since]
	if e.MayCompare || hasOneAuthor {
		return a.equals(b)
	}
	return a.isRelativeOf(b)
}

func (e *Ending) isAmong(wanted value, values []value) bool {
	return slices.ContainsFunc(values, func(other value) bool { return e.isSame(wanted, other) })
}

// endValues ends the values of a version, but leaves that version to the caller. staying has the values of the version that is active
// afterwards. It updates history.entry.
func (s *Store) endValues(ctx context.Context, tx *kv.Tx, history *History, v PastVersion, staying []value, e *Ending) error {
	e.noteAuthors(history)
	search := holderSearch{Ending: e, history: history, version: v}
	if format, err := s.formatOfEntry(tx, history.entry); err == nil { // a deleted secret has no format, and no settings
		search.settings = format.SettingNames()
	}
	// A refusal stores nothing, so it would be a free test of a guess if it depended on the values that the request gives.
	known := slices.DeleteFunc(slices.Clone(staying), func(given value) bool { return given.since == 0 && !e.MayReadNow })
	// One transaction cannot depend on each version that the search reads. It depends on the entry and on the list of kept versions.
	err := s.db.View(ctx, func(view *kv.Tx) error {
		if err := search.run(view, known); err != nil {
			return err
		}
		if e.RefusesIfHeld && search.lacksAValue {
			return errForgotten
		}
		if err := e.checkHolders(); err != nil || len(known) == len(staying) {
			return err
		}
		return search.run(view, staying)
	})
	if err != nil {
		return err
	}
	if err := history.markEnded(tx, append(search.doomed, v), search.endedFields); err != nil {
		return err
	}
	return history.destroyHolders(tx, search.doomed, e)
}

// holderSearch finds what has the values that end with a version.
type holderSearch struct {
	*Ending
	history  *History
	version  PastVersion
	settings []string // the fields that are no secrets

	lacksAValue bool                // the version went with another, and had a value that has not ended and that no relative has
	doomed      []PastVersion       // the other versions that are destroyed too
	endedFields map[uint32][]string // by the number of such a version that is no whole copy
}

func (s *holderSearch) run(view *kv.Tx, staying []value) error {
	own := s.history.valuesOf(view, s.version)
	s.ended = slices.DeleteFunc(slices.Clone(own), func(v value) bool {
		return s.isAmong(v, staying) || slices.Contains(s.settings, v.field)
	})
	s.lacksAValue = s.version.wentWithAnother() && s.hasUnknownField(own)
	s.KeepsAllValues = len(own) > 0 && len(s.ended) == 0
	s.doomed, s.endedFields, s.Sharing = nil, map[uint32][]string{}, nil
	isLost := func(v value) bool { return !s.isAmong(v, own) && !s.isAmong(v, staying) }
	for _, other := range s.history.All() {
		if other.ID == s.version.ID || other.State == keystore.Active {
			continue
		}
		values := other.values(view, s.history.Handle)
		fields, losesMore := s.endedFieldsOf(values), slices.ContainsFunc(values, isLost)
		switch {
		case other.Original == s.version.Original && !losesMore:
			s.doomed = append(s.doomed, other)
		case len(fields) == 0:
		case losesMore && !s.WithSharing:
			s.Sharing = append(s.Sharing, SharingVersion{other.Number, fields})
		default:
			s.doomed, s.endedFields[other.Number] = append(s.doomed, other), fields
		}
	}
	s.IsInSource = s.SourceKeeps != nil && s.SourceKeeps(view, s.hasEnded)
	return s.findCopies(view, s.history.Handle, s.history.now)
}

// hasUnknownField reports whether the version has a secret field that has not ended, and whose value is not among some.
func (s *holderSearch) hasUnknownField(values []value) bool {
	known := slices.Concat(s.settings, []string{vaultorigin.Field})
	for _, v := range values {
		known = append(known, v.field)
	}
	return slices.ContainsFunc(s.version.Fields, func(field string) bool {
		return !slices.Contains(known, field) && !s.version.hasEndedField(func(ended string) bool { return ended == field })
	})
}

func (e *Ending) endedFieldsOf(values []value) (fields []string) {
	for _, v := range values {
		if e.isAmong(v, e.ended) {
			fields = append(fields, v.field)
		}
	}
	slices.Sort(fields)
	return fields
}

// markEnded tells the programs that have one of some versions to drop it. If only some of its fields have ended, the version counts as
// lapsed for the programs that use none of them.
func (h *History) markEnded(tx *kv.Tx, versions []PastVersion, endedFields map[uint32][]string) (err error) {
	ids := map[string]bool{}
	for _, v := range versions {
		ids[v.ID] = true
	}
	isChanged := false
	for i, listed := range h.Versions {
		fields, isPartly := endedFields[listed.Number]
		if !ids[listed.ID] || (!isPartly && !listed.hasLapsed) {
			continue
		}
		editIfRoom(h.entry, i, func(info *versionInfo) { info.HasLapsed, info.Ended = isPartly, bitsOf(info.Fields, fields) })
		isChanged = true
	}
	if isChanged {
		h.entry, err = keystore.SetInfo(tx, h.entry, h.entry.Info)
	}
	return err
}

func (h *History) destroyHolders(tx *kv.Tx, holders []PastVersion, e *Ending) (err error) {
	var kept []keystore.Ref
	for _, v := range holders {
		switch {
		case v.IsKept:
			kept = append(kept, h.Handle.keptRef(v.ID))
		case v.State == keystore.Retired:
			if h.entry, err = keystore.Destroy(tx, h.entry.Ref, v.Number, h.now); err != nil {
				return err
			}
		default:
			continue
		}
		e.AlsoDestroyed = append(e.AlsoDestroyed, v.Number)
	}
	slices.Sort(e.AlsoDestroyed)
	e.AlsoDestroyed = slices.Compact(e.AlsoDestroyed) // the transaction may run again
	return deleteKeptIn(tx, kept)
}

// endActive ends the values of the active version, and returns the entry as it is afterwards.
func (s *Store) endActive(ctx context.Context, tx *kv.Tx, h Handle, staying []value, e *Ending, now time.Time) (keystore.Entry, error) {
	history, err := ReadHistory(tx, h, now)
	if err != nil || history.ActiveVersion() == 0 {
		return history.entry, err
	}
	err = s.endValues(ctx, tx, history, PastVersion{Version: history.Active()}, staying, e)
	return history.entry, err
}

// finishEnding removes the last trace of the ended values. [Store.ForgetCopies] repeats what fails.
func (s *Store) finishEnding(ctx context.Context, e *Ending, now time.Time) {
	_ = s.forgetCopies(ctx, e.marks, now)
}

// endAll finds the copies of all values under a name, before they are destroyed.
func (s *Store) endAll(ctx context.Context, h Handle, e *Ending, now time.Time) error {
	return s.db.View(ctx, func(view *kv.Tx) error {
		history, _ := ReadHistory(view, h, now) // a damaged credential can be deleted too
		e.noteAuthors(history)
		oldest := map[[sha256.Size]byte]value{}
		for _, version := range history.All() { // the oldest comes last
			for _, v := range version.values(view, h) {
				oldest[v.digest] = v
			}
		}
		for _, v := range e.ended { // a backlog has destroyed the oldest versions since an earlier call
			oldest[v.digest] = v
		}
		e.ended = slices.Collect(maps.Values(oldest))
		if err := e.findCopies(view, h, now); err != nil {
			return err
		}
		return e.checkHolders()
	})
}

// backlogError stops a transaction that would have to destroy too many kept versions. [Store.withBacklog] handles it.
type backlogError struct{ kept []keystore.Ref }

func (*backlogError) Error() string { return "too many kept versions for one transaction" }

// withBacklog runs a change. If it has a backlog, other transactions destroy that first, so a request that fails midway can be repeated.
func (s *Store) withBacklog(ctx context.Context, change func() error) error {
	for {
		err := change()
		backlog, hasBacklog := errors.AsType[*backlogError](err)
		if !hasBacklog {
			return err
		}
		if err := s.deleteKept(ctx, backlog.kept); err != nil {
			return err
		}
	}
}

// deleteKeptIn destroys kept versions, or returns a [backlogError].
func deleteKeptIn(tx *kv.Tx, kept []keystore.Ref) error {
	if len(kept) > keptPerTransaction {
		return &backlogError{kept[keptPerTransaction:]}
	}
	for _, ref := range kept {
		if err := keystore.Delete(tx, ref); err != nil && !errors.Is(err, keystore.ErrNotFound) {
			return err
		}
	}
	return nil
}

// deleteKept destroys any number of kept versions.
func (s *Store) deleteKept(ctx context.Context, kept []keystore.Ref) error {
	for some := range slices.Chunk(kept, keptPerTransaction) {
		if err := s.db.Update(ctx, func(tx *kv.Tx) error { return deleteKeptIn(tx, some) }); err != nil {
			return err
		}
	}
	return nil
}
