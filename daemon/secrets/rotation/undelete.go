package rotation

import (
	"crypto/rand"
	"encoding/json"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation/machine"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Kept is what remains of a source while its deleted secret can be restored. A running rotation ends with the deletion.
type Kept struct {
	Settings      Settings  `json:"settings"`
	Former        string    `json:"former,omitempty"`
	Stored        time.Time `json:"stored"` // of the active value, for the schedule
	IsManaged     bool      `json:"managed,omitempty"`
	IsUnconfirmed bool      `json:"unconfirmed,omitempty"`

	Stale map[string]time.Time `json:"stale_fields,omitempty"`
}

// Keep returns the stored form of [Kept]. It is nil for the zero Record.
func (r *Record) Keep() json.RawMessage {
	if r.Fields == nil {
		return nil
	}
	encoded, _ := json.Marshal(Kept{r.Settings, r.Former, r.Active.Stored, r.Active.IsManaged, r.IsUnconfirmed, r.Stale}) // it was JSON before
	return encoded
}

// Returning returns the source that a restore of a version brings back, or nil. A secret's present source stays.
func Returning(tx *kv.Tx, h credential.Handle, v credential.PastVersion) (*Kept, error) {
	if _, exists, err := Find(tx, h); err != nil || exists || v.Source() == nil {
		return nil, err
	}
	return kvjson.Decode[*Kept](v.Source())
}

// Undelete gives a restored secret its source again. A database gets a new pair of logins, because programs may use both old ones.
func (s *Store) Undelete(tx *kv.Tx, h credential.Handle, kept *Kept) error {
	r, now := s.newRecord(h, kept.Settings), s.Clock().UTC()
	if err := r.adopt(tx); err != nil {
		return err
	}
	if err := keepLeftLogins(tx, h); err != nil {
		return err
	}
	r.Former, r.Stale = kept.Former, kept.Stale
	r.Adopt(machine.Value{Fields: r.Active.Fields, IsManaged: kept.IsManaged, Stored: kept.Stored})
	if kept.IsUnconfirmed {
		return r.storeUnconfirmed(tx, now)
	}
	if r.isDatabase() && kept.IsManaged { // a program's source may have no agent that could test it
		r.ID = rand.Text()
		r.State.Undelete(now)
	}
	return r.store(tx, now)
}
