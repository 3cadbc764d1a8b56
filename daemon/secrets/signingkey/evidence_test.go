package signingkey

import (
	"testing"
	"time"

	"warder/daemon/core/base/identity"
)

func TestVersionIsUnusedOnlyAfterThirtyRecordedDays(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC)
	ago := func(d time.Duration) time.Time { return now.Add(-d) }
	for name, c := range map[string]struct {
		version                    KeyVersion
		recordsBegin, decrypted    time.Time
		hasDecrypted, lacksRecords bool
	}{
		"new, and never used":            {version: KeyVersion{Created: ago(day)}, recordsBegin: ago(day)},
		"decrypted 30 days ago":          {version: KeyVersion{Created: ago(day)}, decrypted: ago(30 * day), hasDecrypted: true},
		"decrypted before that":          {version: KeyVersion{Created: ago(day)}, decrypted: ago(30*day + 10*time.Minute)},
		"older than recent records":      {version: KeyVersion{Created: ago(90 * day)}, recordsBegin: ago(30*day - 1), lacksRecords: true},
		"older than 30 days of records":  {version: KeyVersion{Created: ago(90 * day)}, recordsBegin: ago(30 * day)},
		"imported lately":                {version: KeyVersion{Created: ago(29 * day), Imported: true}, lacksRecords: true},
		"imported long ago":              {version: KeyVersion{Created: ago(30 * day), Imported: true}},
		"imported long before a restore": {version: KeyVersion{Created: ago(90 * day), Imported: true}, recordsBegin: now, lacksRecords: true},
	} {
		evidence := Evidence{LastDecryption: Use{Time: c.decrypted}, UnrecordedUntil: c.version.unrecordedUntil(c.recordsBegin)}
		if evidence.HasDecrypted(now) != c.hasDecrypted || evidence.LacksRecords(now) != c.lacksRecords {
			t.Errorf("%s: has decrypted: %t, lacks records: %t", name, evidence.HasDecrypted(now), evidence.LacksRecords(now))
		}
	}
}

func TestStoredUseNeverGoesBackAndLagsAtMostTenMinutes(t *testing.T) {
	web, job := identity.Principal{Name: identity.MustName("web")}, identity.Principal{Name: identity.MustName("job")}
	stored := Use{web, time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC)}
	for _, c := range []struct {
		by       identity.Principal
		after    time.Duration
		replaces bool
	}{{web, 10*time.Minute - 1, false}, {web, 10 * time.Minute, true}, {job, 1, true}, {job, 0, false}, {web, -time.Hour, false}} {
		if got := (Use{c.by, stored.Time.Add(c.after)}).replaces(stored); got != c.replaces {
			t.Errorf("a use by %s after %s replaces the stored one: %t", c.by.Name, c.after, got)
		}
	}
}
