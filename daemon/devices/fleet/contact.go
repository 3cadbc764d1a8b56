package fleet

import (
	"context"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// contactPrecision is the smallest change of a device's last contact that is stored. Otherwise each request would cause a write.
const contactPrecision = time.Hour

func contactKey(p identity.Principal) kv.Key {
	return kv.K("device-contact", p.Namespace.String(), p.Name.String())
}

// NoteContact remembers that a device has just called this node.
func (s *Store) NoteContact(p identity.Principal) { s.contacts.Store(p, s.cfg.Clock().UTC()) }

func storedContact(tx *kv.Tx, e Entry) (contact time.Time, err error) {
	_, err = kvjson.Find(tx, contactKey(e.Principal), &contact)
	return slices.MaxFunc([]time.Time{contact, e.Latest.Time}, time.Time.Compare), err
}

// StoreContacts stores the contacts that this node has noted.
func (s *Store) StoreContacts(ctx context.Context) error {
	var devices []identity.Principal
	noted := map[identity.Principal]time.Time{}
	for p, at := range s.contacts.Range {
		devices, noted[p.(identity.Principal)] = append(devices, p.(identity.Principal)), at.(time.Time)
	}
	for some := range slices.Chunk(devices, 256) {
		err := s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
			for _, p := range some {
				var stored time.Time
				if _, err := kvjson.Find(tx, contactKey(p), &stored); err != nil {
					return err
				}
				if noted[p].Sub(stored) < contactPrecision {
					continue
				}
				if err := kvjson.Put(tx, contactKey(p), noted[p]); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		for _, p := range some {
			s.contacts.CompareAndDelete(p, noted[p])
		}
	}
	return nil
}
