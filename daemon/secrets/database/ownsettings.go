package database

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/database/engine"
)

// keepNotice is how long the status names a setting that somebody has given to a single login.
const keepNotice = 7 * 24 * time.Hour

// OwnSettings is a note about the settings that somebody has given to one login. Warder replaces them with the role's,
// because each reader of the secret can change them.
type OwnSettings struct {
	// SeenSettings has a digest of each setting that the login or its role had at the last look.
	// A login may keep such a setting after its role has lost it, so only another one is news.
	SeenSettings string               `json:"seen_settings,omitempty"`
	Noticed      map[string]time.Time `json:"own_settings,omitempty"` // by the setting's name
}

func digest(s engine.Setting) string {
	return fmt.Sprintf("%.4x ", sha256.Sum256(fmt.Appendf(nil, "%q", s)))
}

// update returns the note after another look at the server. A notice ends when the role gets a new value of its setting.
func (o OwnSettings) update(ofLogin, ofRole []engine.Setting, now time.Time) OwnSettings {
	next := OwnSettings{Noticed: map[string]time.Time{}}
	maps.Copy(next.Noticed, o.Noticed)
	maps.DeleteFunc(next.Noticed, func(_ string, at time.Time) bool { return now.Sub(at) > keepNotice })
	isNew := func(s engine.Setting) bool {
		return o.SeenSettings != "" && !strings.Contains(o.SeenSettings, digest(s))
	}
	seen := []string{"- "} // it is not empty after the first look
	for _, s := range ofRole {
		seen = append(seen, digest(s))
		if isNew(s) {
			delete(next.Noticed, s.Name)
		}
	}
	for _, s := range ofLogin {
		if s.Name == "role" || slices.Contains(ofRole, s) { // Warder has set it
			continue
		}
		seen = append(seen, digest(s))
		if isNew(s) {
			next.Noticed[s.Name] = now
		}
	}
	slices.Sort(seen)
	next.SeenSettings = strings.Join(seen, "")
	if len(next.Noticed) == 0 {
		next.Noticed = nil // as in the stored record
	}
	return next
}

// findLogins returns the records of some logins of a database. It reads no others, because there can be thousands.
func (s *Store) findLogins(ctx context.Context, database ID, names ...string) (logins []KnownLogin, _ error) {
	for _, name := range names {
		k, exists, err := kvread.Find[KnownLogin](ctx, s.cfg.DB, KnownLogin{Name: name, Database: database}.key())
		if err != nil {
			return nil, err
		}
		if exists {
			logins = append(logins, k)
		}
	}
	return logins, nil
}

// checkSettings updates the notes of all logins of a database, and describes them.
func (s *Store) checkSettings(ctx context.Context, conn engine.Conn, database ID) (notices []string, _ error) {
	logins, err := kvread.List[KnownLogin](ctx, s.cfg.DB, database.key(loginPrefix))
	if err != nil {
		return nil, err
	}
	if err := s.noteSettings(ctx, conn, logins); err != nil {
		return nil, err
	}
	logins, err = kvread.List[KnownLogin](ctx, s.cfg.DB, database.key(loginPrefix))
	return settingNotices(logins), err
}

// noteSettings updates the notes of those logins that Warder has made.
func (s *Store) noteSettings(ctx context.Context, conn engine.Conn, logins []KnownLogin) error {
	logins = slices.DeleteFunc(logins, func(k KnownLogin) bool { return k.IsAdopted || k.MemberOf == "" })
	var names []string
	for _, k := range logins {
		names = append(names, k.Name, k.MemberOf)
	}
	settings, err := conn.Settings(ctx, names...)
	if err != nil {
		return serverError(ErrUnavailable, err)
	}
	for _, k := range logins {
		next := k.update(settings[k.Name], settings[k.MemberOf], s.cfg.Clock().UTC())
		if reflect.DeepEqual(next, k.OwnSettings) {
			continue
		}
		if err := s.noteLogin(ctx, k.Database, k.Name, func(k *KnownLogin) { k.OwnSettings = next }); err != nil {
			return err
		}
	}
	return nil
}

// settingNotices describes the notes of some logins. Each text has the form "problem; remedy".
func settingNotices(logins []KnownLogin) (notices []string) {
	const format = "the setting %s of the login %s does not last, because rotated logins get only their role's settings; " +
		"if you need it, run ALTER ROLE %s SET %[1]s = VALUE, or else this notice ends at %[4]s"
	for _, k := range logins {
		for _, name := range slices.Sorted(maps.Keys(k.Noticed)) {
			end := k.Noticed[name].Add(keepNotice).Format(time.RFC3339)
			notices = append(notices, engine.OneLine(fmt.Errorf(format, name, k.Name, k.MemberOf, end)))
		}
	}
	return notices
}

// SettingNotices names the settings that somebody has given to some logins of a role, and says where to set them.
func (s *Store) SettingNotices(ctx context.Context, role ID, names ...string) ([]string, error) {
	_, d, err := s.role(ctx, role)
	if err != nil {
		return nil, err
	}
	logins, err := s.findLogins(ctx, d.ID, names...)
	return settingNotices(logins), err
}
