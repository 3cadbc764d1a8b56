package rotation

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation/machine"
	"warder/keystore/kv"
)

// minCopied is the length from which a value within another field is no coincidence.
const minCopied = 8

// copiesOfOther finds the fields, such as a URL, through which even a current consumer would use the value that is to be revoked.
// A field that must not be compared counts as a copy if it was stored since that value, and is long enough.
// stale is the next value of [Record.Stale].
func (s *Store) copiesOfOther(ctx context.Context, r *Record) (copies []Blocker, stale map[string]time.Time, _ error) {
	stale = maps.Collect(maps.All(r.Stale))
	err := s.DB.View(ctx, func(tx *kv.Tx) error {
		values, active, err := credential.ActiveValues(tx, r.Secret)
		if err != nil {
			return err
		}
		defer values.Wipe()
		isGuess, guessed, err := credential.Guessed(active)
		if err != nil {
			return err
		}
		history, err := credential.ReadHistory(tx, r.Secret, s.Clock())
		if err != nil {
			return err
		}
		first := history.FirstStored()
		maps.DeleteFunc(stale, func(name string, at time.Time) bool {
			return values[name].Len() == 0 || isGuess(name) || first[name].After(at)
		})
		mayBeCopy := r.Other.Version == 0 || !guessed.Before(r.Other.Stored)
		for replaced, old := range r.Other.Fields {
			isSecret := !slices.Contains(userParts, r.part(replaced)) && old != r.Active.Fields[replaced]
			random := randomPassword().FindString(old) // nobody can guess it, so any field may be searched for it
			for name, value := range values {
				text, isOpaque := string(value.Reveal()), isGuess(name) && random == ""
				switch {
				case !isSecret, slices.Contains(r.Fields, name):
				case isOpaque && mayBeCopy && hasRoomForPassword(text):
					copies = append(copies, Blocker{Kind: PossibleCopy, Name: name, Detail: replaced})
				case !isGuess(name) && contains(text, old), random != "" && contains(text, random):
					copies = append(copies, Blocker{Kind: Copy, Name: name, Detail: replaced})
					stale[name] = first[name]
				case r.Outcome == machine.Cancelled && contains(text, r.Active.Fields[replaced]):
					delete(stale, name)
				}
			}
		}
		return nil
	})
	slices.SortFunc(copies, func(a, b Blocker) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.Detail, b.Detail))
	})
	return copies, stale, err
}

// hasRoomForPassword reports whether a field could contain a password. It ignores the password's length, which is a secret too.
func hasRoomForPassword(field string) bool {
	return len(field) >= minCopied || strings.Contains(field, "@")
}

// contains finds a short password only in a URL.
func contains(field, password string) bool {
	if len(password) < minCopied {
		password = ":" + password + "@"
	}
	decoded, _ := url.PathUnescape(field) // it may be no URL
	return strings.Contains(field, password) || strings.Contains(decoded, password)
}
