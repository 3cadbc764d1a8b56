package rotation

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/database/connstring"
	"warder/keystore"
	"warder/keystore/kv"
)

// A login can be in more places than the fields that a rotation replaces, as after "warder secret copy". This file finds its holders.
// It searches only for a user's name, or for a password that Warder has generated. Any other search would confirm a guess.

// fieldTest reports whether a field has what is searched for.
type fieldTest func(name, text string) bool

func (test fieldTest) matchesAny(fields map[string]string) bool {
	for name, text := range fields {
		if test(name, text) {
			return true
		}
	}
	return false
}

// activeFields returns nothing for an exchange's key, and for a secret that no program can read.
func activeFields(tx *kv.Tx, h credential.Handle) map[string]string {
	if entry, err := keystore.Get(tx, h.Ref()); err != nil || credential.IsKey(entry) {
		return nil
	}
	active, _ := readContent(tx, h)
	return active
}

// others removes a source's own secret from some holders.
func (r *Record) others(holders []credential.Handle) []credential.Handle {
	return slices.DeleteFunc(holders, func(h credential.Handle) bool { return h == r.Secret })
}

// outgoingFields returns the value from which a secret's running rotation is moving its programs.
func outgoingFields(tx *kv.Tx, h credential.Handle) map[string]string {
	r, err := Load(tx, h)
	if err != nil || !r.IsRunning() { // most secrets have no source
		return nil
	}
	return r.Other.Fields
}

// passwordsToRevoke returns the generated passwords that work only until the running rotation ends.
func (r *Record) passwordsToRevoke() (passwords []string) {
	if !r.Other.IsManaged {
		return nil
	}
	for name, text := range r.Other.Fields {
		password := randomPassword().FindString(text)
		if password != "" && !strings.Contains(r.Active.Fields[name], password) {
			passwords = append(passwords, password)
		}
	}
	return passwords
}

// findCopies returns the other secrets that have the value that is to be revoked.
func (s *Store) findCopies(ctx context.Context, r *Record) ([]credential.Handle, error) {
	passwords := r.passwordsToRevoke()
	if len(passwords) == 0 {
		return nil, nil
	}
	holders, err := s.holdersOfPasswords(ctx, passwords)
	if holders = r.others(holders); len(holders) == 0 {
		return nil, err
	}
	return holders, err
}

// searchCopies updates [Record.CopiedTo] in memory. A secret that has got another value stays until its programs have switched.
func (s *Store) searchCopies(ctx context.Context, r *Record) error {
	found, err := s.findCopies(ctx, r)
	if err != nil {
		return err
	}
	for _, h := range r.CopiedTo {
		if slices.Contains(found, h) {
			continue
		}
		entries, err := s.Consumers.List(ctx, h)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(entries, func(e consumer.Entry) bool { return e.Blocks }) {
			found = append(found, h)
		}
	}
	r.CopiedTo = found
	return nil
}

// WaitsForCopies reports whether [Record.CopiedTo] delays the revocation. After a leak it does not.
func (r *Record) WaitsForCopies() bool { return len(r.CopiedTo) > 0 && r.IsWaiting() && !r.isExposed() }

// Holders are the places that still have the login from before the source.
type Holders struct {
	Fields  []string // of the source's own secret
	Secrets []credential.Handle
}

// HoldersOfFormer returns what would break if a person ended the login from before the source.
func (s *Store) HoldersOfFormer(ctx context.Context, r *Record) (Holders, error) {
	to, err := s.Databases.Destination(ctx, r.role())
	if err != nil {
		return Holders{}, err
	}
	hasFormer := hasUser(r.Former, to)
	own, err := kvread.View(ctx, s.DB, func(tx *kv.Tx) (content, error) { return readContent(tx, r.Secret) })
	if err != nil {
		return Holders{}, err
	}
	fields := slices.DeleteFunc(own.names(), func(name string) bool { return !hasFormer(name, own[name]) })
	secrets, err := s.holdersOf(ctx, fmt.Sprintf("user %q of %q at %q", r.Former, to.DBName, to.Addresses), hasFormer)
	return Holders{fields, r.others(secrets)}, err
}

// hasUser finds a name only in the place of a user, because it can be a common word such as "app".
func hasUser(user string, to database.Destination) fieldTest {
	name := regexp.QuoteMeta(strings.ToValidUTF8(user, ""))
	asSetting := `(?i:user|user[ _.-]?name|user[ _]?id|uid|login)["']?\s*[:=>]\s*["']?` + name + `($|[\s"',;&<}])`
	inFile := regexp.MustCompile(asSetting + `|://` + name + `[:@]`)
	return func(field, text string) bool {
		if strings.TrimSpace(text) == user {
			return userLike().MatchString(field)
		}
		if parsed, _ := connstring.Parse(text); parsed.User == user {
			return mayReach(parsed, to)
		}
		return strings.Contains(text, user) && inFile.MatchString(text)
	}
}

// mayReach reports whether a string may lead to a database's server, which can have several addresses and several databases.
func mayReach(present connstring.String, to database.Destination) bool {
	if present.IsForOtherService() {
		return false
	}
	if present.DBName == to.DBName {
		return true
	}
	hostOf := func(address string) string {
		host, _, _ := strings.Cut(address, ":")
		return host
	}
	return slices.ContainsFunc(present.Hosts, func(host string) bool {
		return slices.ContainsFunc(to.Addresses, func(address string) bool { return hostOf(address) == hostOf(host) })
	})
}
