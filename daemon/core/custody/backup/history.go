package backup

import (
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Each restore forks the cluster's history, and one location can hold the backups of several histories.
//
//	B1 ── B2 ── B3        B4 descends from B1 and B2. It lacks what B3 has added, although it is later.
//	       └────────── B4

// fork records one restore.
type fork struct {
	Plan string    `json:"plan"`
	From time.Time `json:"from"` // the time of the restored state
	// A later restore repeats these readmissions, as far as it compares the backups up to LastCompared again.
	LastCompared    string               `json:"last_compared,omitempty"`
	Readmitted      []identity.Principal `json:"readmitted,omitempty"`
	ReadmitsDevices bool                 `json:"readmits_devices,omitempty"`
}

func forksKey() kv.Key { return kv.K("backup", "restores") }

// readForks returns the restores that have led to a state, the oldest first.
func readForks(tx *kv.Tx) (forks []fork, err error) {
	_, err = kvjson.Find(tx, forksKey(), &forks)
	return forks, err
}

func beginHistory(tx *kv.Tx, next fork) error {
	forks, err := readForks(tx)
	if err != nil {
		return err
	}
	return kvjson.Put(tx, forksKey(), append(forks, next))
}

func (f *fork) addComparison(backupID string, readmitted map[identity.Principal]bool) {
	f.LastCompared = max(f.LastCompared, backupID)
	for who := range readmitted {
		if !slices.Contains(f.Readmitted, who) {
			f.Readmitted = append(f.Readmitted, who)
		}
	}
}

// readmissionsOver joins the readmissions with which the restores of a state have overruled a backup.
func readmissionsOver(state *kv.Tx, backupID string) (all fork, _ error) {
	forks, err := readForks(state)
	for _, f := range forks {
		if backupID <= f.LastCompared {
			all.Readmitted = append(all.Readmitted, f.Readmitted...)
			all.ReadmitsDevices = all.ReadmitsDevices || f.ReadmitsDevices
		}
	}
	return all, err
}

// isDescendant reports whether another state has grown from the restored one, which is from the time at.
func isDescendant(restored *kv.Tx, at time.Time, other *kv.Tx, isLater bool) (bool, error) {
	own, err := readForks(restored)
	if err != nil {
		return false, err
	}
	theirs, err := readForks(other)
	if err != nil || len(theirs) < len(own) {
		return false, err
	}
	if !slices.EqualFunc(own, theirs[:len(own)], func(a, b fork) bool { return a.Plan == b.Plan }) {
		return false, nil
	}
	if len(theirs) == len(own) {
		return isLater, nil
	}
	return !theirs[len(own)].From.Before(at), nil
}

// SkippedVersions is the least that a restore leaves between the highest version number that a backup knows, and the next one.
const SkippedVersions = 1000

// maxCountedAge keeps a wrong clock from using up the version numbers.
const maxCountedAge = 10 * 365 * 24 * time.Hour

// knownVersions is what the backups know about the version numbers of keys and secrets.
type knownVersions struct {
	highest uint32
	until   time.Time // of the newest state that is not dated in the future
}

func (k *knownVersions) add(state *kv.Tx, at, now time.Time) error {
	highest, err := keystore.HighestNumber(state)
	k.highest = max(k.highest, highest)
	if at.After(k.until) && !at.After(now) {
		k.until = at
	}
	return err
}

// next returns the lowest number for new versions. It also skips one number for each second since the newest state. An earlier restore of
// the same backups may have handed out numbers that no backup has, and only the clock tells the two restores apart.
func (k *knownVersions) next(now time.Time) uint32 {
	var age time.Duration
	if !k.until.IsZero() {
		age = min(now.Sub(k.until), maxCountedAge)
	}
	return k.highest + SkippedVersions + 1 + uint32(age.Seconds())
}
