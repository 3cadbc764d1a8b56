package kubernetes

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"time"
)

const (
	historyAnnotation = "warder/written"
	maxHistory        = 8
)

// history has the last writes that changed a credential's values in a Secret, oldest first. It is never empty.
type history []write

type write struct {
	Version uint32    `json:"version"`
	At      time.Time `json:"at"`
	// Repeats is the time of the first write with the same values, if this write has brought them back.
	Repeats time.Time `json:"repeats,omitzero"`
}

// origin identifies the values of a write.
func (w write) origin() time.Time {
	if w.Repeats.IsZero() {
		return w.At
	}
	return w.Repeats
}

// replacedValues are what a Secret had before a credential's last write. They are only in memory.
type replacedValues struct {
	data   map[string][]byte
	origin time.Time
}

func (h history) last() write { return h[len(h)-1] }

// versionAt returns the version that the Secret had at a time, or 0 if that is unknown.
func (h history) versionAt(at time.Time) (version uint32) {
	for _, w := range h {
		if !w.At.After(at) {
			version = w.Version
		}
	}
	return version
}

// hadLastValues reports whether the Secret had the values of the last write for all of a period.
func (h history) hadLastValues(from, to time.Time) bool {
	had := false
	for _, w := range h {
		isSame := w.origin().Equal(h.last().origin())
		if !w.At.After(from) {
			had = isSame
		} else if !w.At.After(to) && !isSame {
			return false
		}
	}
	return had
}

// next returns what the client knows once the Secret has the wanted values. have may be nil.
// The receiver is what this client has last written or found. It counts more than the annotations, which somebody may have put back.
func (k keptSecret) next(have *stored, want Secret) keptSecret {
	if have == nil {
		have = &stored{}
	}
	if k.histories == nil {
		k.histories, k.rollout = have.notes()
	}
	now := time.Now().UTC()
	next := keptSecret{Secret: want, histories: map[string]history{}, replaced: map[string]replacedValues{}}
	for credential, version := range want.Versions {
		h, replaced := slices.Clone(k.histories[credential]), k.replaced[credential]
		if k.isChange(credential, have, want) {
			change := write{At: now}
			if replaced.data != nil && !want.differs(credential, replaced.data) {
				change.Repeats = replaced.origin
			}
			replaced = replacedValues{}
			if k.Data != nil && !k.differs(credential, have.Data) {
				replaced = replacedValues{k.Data, h.last().origin()}
			} else { // pods may have got values that no history has
				change.Repeats = time.Time{}
			}
			h = append(h, change)
		}
		h[len(h)-1].Version = version
		next.histories[credential], next.replaced[credential] = h[max(len(h)-maxHistory, 0):], replaced
	}
	if want.HasReaders {
		next.rollout, next.Workloads = k.nextRollout(next), nil
	}
	return next
}

// notes returns what the annotations say. If they are damaged, the values count as written now.
func (s *stored) notes() (histories map[string]history, _ *rollout) {
	if json.Unmarshal([]byte(s.Metadata.Annotations[historyAnnotation]), &histories) != nil {
		return nil, nil
	}
	maps.DeleteFunc(histories, func(_ string, h history) bool { return len(h) == 0 })
	var r rollout
	if json.Unmarshal([]byte(s.Metadata.Annotations[rolloutAnnotation]), &r) != nil {
		return histories, nil
	}
	return histories, &r
}

// isChange reports whether pods may have other values of a credential than the wanted ones.
func (k keptSecret) isChange(credential string, have *stored, want Secret) bool {
	h := k.histories[credential]
	if len(h) == 0 || want.differs(credential, have.Data) {
		return true
	}
	// If the Secret has a new version's values already, somebody else may have written them a moment ago.
	return h.last().Version != want.Versions[credential] && want.differs(credential, k.Data)
}

// writtenAt returns the time of the last change of any value.
func (k keptSecret) writtenAt() (at time.Time) {
	for _, h := range k.histories {
		at = later(at, h.last().At)
	}
	return at
}

// differs compares the keys of one credential. A key that the Secret loses may have come from any.
func (s Secret) differs(credential string, data map[string][]byte) bool {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(data)), maps.Keys(s.Data))
	return slices.ContainsFunc(keys, func(key string) bool {
		value, exists := data[key]
		return s.Origins[key] == "" || s.Origins[key] == credential && (!exists || !bytes.Equal(value, s.Data[key]))
	})
}
