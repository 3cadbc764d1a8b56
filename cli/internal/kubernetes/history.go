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
	maxHistory        = 4
)

// history has the last writes that changed a credential's values in a Secret, oldest first. It is never empty.
type history []write

type write struct {
	Version uint32    `json:"version"`
	At      time.Time `json:"at"`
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

// nextHistories returns each credential's history once the Secret has the wanted values. have may be nil.
// known is what this client has last written or found.
func nextHistories(have *stored, known, want Secret) map[string]history {
	if have == nil {
		have = &stored{}
	}
	before, next := map[string]history{}, map[string]history{}
	if json.Unmarshal([]byte(have.Metadata.Annotations[historyAnnotation]), &before) != nil {
		clear(before) // so the values count as written now
	}
	for credential, version := range want.Versions {
		h := before[credential]
		// If the Secret has a new version's values already, somebody else may have written them a moment ago.
		if len(h) == 0 || want.differs(credential, have.Data) || h.last().Version != version && want.differs(credential, known.Data) {
			h = append(h, write{At: time.Now().UTC()})
		}
		h[len(h)-1].Version = version
		next[credential] = h[max(len(h)-maxHistory, 0):]
	}
	return next
}

// differs compares the keys of one credential. A key that the Secret loses may have come from any.
func (s Secret) differs(credential string, data map[string][]byte) bool {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(data)), maps.Keys(s.Data))
	return slices.ContainsFunc(keys, func(key string) bool {
		value, exists := data[key]
		return s.Origins[key] == "" || s.Origins[key] == credential && (!exists || !bytes.Equal(value, s.Data[key]))
	})
}
