package consumer

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const readerPrefix = "secret-reader"

// keepOldReads is how long a reader stays listed after both its read and the replacement of that version.
const keepOldReads = 30 * 24 * time.Hour

// Reader is what an identity has read of one secret.
type Reader struct {
	Credential credential.Handle  `json:"credential"`
	Identity   identity.Principal `json:"reader"`
	Version    uint32             `json:"version"` // of its last read
	Time       time.Time          `json:"time"`    // when it began to read this version
	// Unreported has the three newest versions that it was given outside a consumer. Many replicas can share an identity, so a later read
	// does not replace an earlier one. It is nil in the format of release 0.5.0.
	Unreported []given `json:"unreported,omitzero"`
	// Forgotten is an operator's statement, at that time, that it uses neither this version nor an earlier one.
	Forgotten given `json:"forgotten,omitzero"`
}

// given is a version that an identity has got at a time.
type given struct {
	Version Version   `json:"version"`
	Time    time.Time `json:"time"`
	// IsPersonal means that an operator has read it, but not through exec, an agent or a store.
	IsPersonal bool `json:"personal,omitempty"`
	// IsLeft means that an agent has handed it on, as in a file, or that a consumer has left it somewhere: see [record.hasLeft].
	IsLeft bool `json:"left,omitempty"`
}

func readersOf(h credential.Handle) kv.Key {
	return kv.K(readerPrefix, h.Namespace.String(), h.Name.String())
}

func (r *Reader) key() kv.Key {
	return kv.K(readerPrefix, r.Credential.Namespace.String(), r.Credential.Name.String(), r.Identity.String())
}

// updateReader changes an identity's record of a secret, and stores it if it differs.
func updateReader(tx *kv.Tx, h credential.Handle, who identity.Principal, change func(*Reader, credential.Credential)) error {
	before := Reader{Credential: h, Identity: who}
	_, findErr := kvjson.Find(tx, before.key(), &before)
	secret, secretErr := readSecret(tx, h)
	if err := errors.Join(findErr, secretErr); err != nil {
		return err
	}
	r := before
	r.Unreported = before.unreported(secret)
	change(&r, secret)
	switch {
	case reflect.DeepEqual(r, before):
	case r.Version == 0:
		tx.Delete(r.key())
	default:
		return kvjson.Put(tx, r.key(), r)
	}
	return nil
}

// lastRead returns the version of the last read. It is zero if the secret was deleted since.
func (r *Reader) lastRead(secret credential.Credential) Version {
	for _, v := range secret.Versions {
		if v.Number == r.Version && !v.Created.After(r.Time) { // otherwise it belongs to a later secret of the same name
			return NewVersion(v.Number, v.Created)
		}
	}
	return Version{}
}

// unreported returns a copy of r.Unreported. The old format has only the last read, so a replica may also have the version before it.
func (r *Reader) unreported(secret credential.Credential) []given {
	all := append([]given{}, r.Unreported...)
	if r.Unreported != nil || r.lastRead(secret).Number == 0 {
		return all
	}
	for _, v := range secret.Versions {
		if v.Number == r.Version {
			all = append(all, given{Version: NewVersion(v.Number, v.Created), Time: r.Time, IsPersonal: r.isPerson()})
		} else if v.Number == r.Version-1 && !r.isPerson() {
			all = append(all, given{Version: NewVersion(v.Number, v.Created), Time: v.Created})
		}
	}
	return all
}

func (r *Reader) isPerson() bool { return r.Identity.Kind == identity.Operator }

// addRead adds a read. hasConsumer means that a consumer's record follows its use.
func (r *Reader) addRead(read Read, hasConsumer bool, secret credential.Credential) {
	isLast := !read.Time.Before(r.Time)
	if isLast && r.lastRead(secret) != read.Version {
		r.Version, r.Time = read.Version.Number, read.Time
	}
	isForgotten := read.Time.Before(r.Forgotten.Time) && read.Version.compare(r.Forgotten.Version) <= 0
	isPersonal := r.isPerson() && !read.IsByProgram
	if hasConsumer || isForgotten || isPersonal && !isLast {
		return
	}
	if isPersonal { // a person has no replicas
		r.Unreported = slices.DeleteFunc(r.Unreported, func(g given) bool { return g.IsPersonal && g.Version != read.Version })
	}
	r.addUnreported(given{Version: read.Version, Time: read.Time, IsPersonal: isPersonal, IsLeft: read.IsByProgram})
}

func (r *Reader) addUnreported(added given) {
	if i := slices.IndexFunc(r.Unreported, func(g given) bool { return g.Version == added.Version }); i >= 0 {
		r.Unreported[i].IsPersonal = r.Unreported[i].IsPersonal && added.IsPersonal
		r.Unreported[i].IsLeft = r.Unreported[i].IsLeft || added.IsLeft
		return
	}
	if r.Version == 0 {
		r.Version, r.Time = added.Version.Number, added.Time
	}
	r.Unreported = append(r.Unreported, added)
	slices.SortFunc(r.Unreported, func(a, b given) int { return a.Version.compare(b.Version) })
	r.Unreported = r.Unreported[max(len(r.Unreported)-3, 0):] // beside the active one and a personal one, one that blocks
}

// isOutdated reports whether a version was both read and replaced before a time. For a deleted secret, it knows only the read.
func (g given) isOutdated(secret credential.Credential, cutoff time.Time) bool {
	replaced := secret.Active().Created
	for _, v := range secret.Versions {
		if NewVersion(v.Number, v.Created) == g.Version {
			replaced = v.Retired
		}
	}
	return g.Version != activeOf(secret) && replaced.Before(cutoff) && g.Time.Before(cutoff)
}

// eachReader calls visit for the readers below a prefix, each with its secret.
func eachReader(tx *kv.Tx, prefix kv.Key, visit func(*Reader, credential.Credential)) error {
	all, err := kvjson.List[Reader](tx, prefix)
	var secret credential.Credential
	for _, r := range all {
		if secret.Handle != r.Credential {
			if secret, err = readSecret(tx, r.Credential); err != nil {
				return err
			}
		}
		visit(&r, secret)
	}
	return err
}

// ReadersOf returns the last reads of one secret.
func ReadersOf(tx *kv.Tx, h credential.Handle) ([]Reader, error) {
	return kvjson.List[Reader](tx, readersOf(h))
}

// Readers returns some identities' last reads of the secrets that still exist.
func (t *Tracker) Readers(ctx context.Context, selects func(identity.Principal) bool) ([]Reader, error) {
	return kvread.View(ctx, t.cfg.DB, func(tx *kv.Tx) (all []Reader, _ error) {
		for item, err := range tx.Scan(kv.K(readerPrefix)) {
			if err != nil {
				return nil, err
			}
			parts := item.Key.Parts()
			if who, err := identity.ParsePrincipal(parts[len(parts)-1]); err == nil && !selects(who) {
				continue
			}
			r, err := kvjson.Decode[Reader](item.Value)
			if err != nil {
				return nil, err
			}
			secret, err := readSecret(tx, r.Credential)
			if err != nil {
				return nil, err
			}
			if r.lastRead(secret).Number != 0 {
				all = append(all, r)
			}
		}
		return all, nil
	})
}

// SweepReaders forgets the reads of versions that were replaced long ago.
func (t *Tracker) SweepReaders(ctx context.Context, now time.Time) error {
	all, err := kvread.View(ctx, t.cfg.DB, func(tx *kv.Tx) ([]Reader, error) { return kvjson.List[Reader](tx, kv.K(readerPrefix)) })
	if err != nil {
		return err
	}
	cutoff := now.Add(-keepOldReads)
	return kvwrite.Each(ctx, t.cfg.DB, all, recordsPerBatch, func(tx *kv.Tx, listed Reader) error {
		return updateReader(tx, listed.Credential, listed.Identity, func(r *Reader, secret credential.Credential) {
			r.Unreported = slices.DeleteFunc(r.Unreported, func(g given) bool { return g.isOutdated(secret, cutoff) })
			last := given{Version: r.lastRead(secret), Time: r.Time}
			if len(r.Unreported) == 0 && (last.Version.Number == 0 || last.isOutdated(secret, cutoff)) {
				r.Version = 0
			}
		})
	})
}
