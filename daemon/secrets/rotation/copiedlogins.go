package rotation

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/keystore/kv"
)

// Whoever reads a copy of a rotated secret knows its login, which goes on working when the copy is replaced or destroyed.
// So the login's record remembers its copies.

// generatedPasswords returns the passwords from [newPassword] in some fields.
func generatedPasswords(values credential.Values) (passwords []string) {
	for _, value := range values {
		for _, password := range randomPassword().FindAll(value.Reveal(), -1) {
			passwords = append(passwords, string(password))
		}
	}
	return passwords
}

// CopiedLogins returns the working logins that Warder has made for other secrets, and that a secret's active version has.
func CopiedLogins(tx *kv.Tx, h credential.Handle) ([]database.KnownLogin, error) {
	values, _, _ := credential.ActiveValues(tx, h) // it may be missing or damaged
	defer values.Wipe()
	passwords := generatedPasswords(values)
	if len(passwords) == 0 {
		return nil, nil
	}
	all, err := database.Logins(tx, identity.Name{})
	return slices.DeleteFunc(all, func(k database.KnownLogin) bool {
		isOwn := k.Database.Namespace == h.Namespace && k.MayBeOf(h.Name)
		return isOwn || !k.Ended.IsZero() || !slices.ContainsFunc(passwords, k.HasPassword)
	}), err
}

// Retire notes that a secret has had the logins of others.
func (Manager) Retire(tx *kv.Tx, h credential.Handle, now time.Time) error {
	copied, _ := CopiedLogins(tx, h) // a damaged record must not keep anybody from replacing a leaked value
	for _, login := range copied {
		copies := map[string]time.Time{}
		maps.Copy(copies, login.Copies)
		copies[h.String()] = now.UTC()
		if err := database.ChangeLogin(tx, login.Database, login.Name, func(k *database.KnownLogin) { k.Copies = copies }); err != nil {
			return err
		}
	}
	return nil
}

// RevokedLogins describes the logins in a secret's active version whose passwords no longer work.
func RevokedLogins(tx *kv.Tx, h credential.Handle) (texts []string, _ error) {
	values, _, err := credential.ActiveValues(tx, h)
	defer values.Wipe()
	passwords := generatedPasswords(values)
	if len(passwords) == 0 {
		return nil, err
	}
	all, err := database.Logins(tx, identity.Name{})
	for _, k := range all {
		hasPassword := slices.ContainsFunc(passwords, k.HasPassword)
		works := hasPassword && k.Ended.IsZero()
		if k.Mark == "" || works {
			continue
		}
		if hasPassword || names(values, k.Name) {
			const format = "its database login %s is revoked, so programs cannot use it; store a working one, or get one with " +
				"warder rotation source %s --database ROLE and warder rotation start %[2]s"
			texts = append(texts, fmt.Sprintf(format, k.Name, h))
		}
	}
	return texts, err
}

func names(values credential.Values, login string) bool {
	for _, value := range values {
		if bytes.Contains(value.Reveal(), []byte(login)) {
			return true
		}
	}
	return false
}
