package factor

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// account is the stored record of one operator.
type account struct {
	Operator   identity.Principal `json:"principal"`
	Epoch      uint64             `json:"epoch"`
	Factors    []storedFactor     `json:"factors,omitempty"`
	Invitation *storedInvitation  `json:"invitation,omitempty"`

	indexed []string // the hashes that were in the index when the record was read
}

// storedFactor is the record of one factor. Key is set for a security key. App is set for an authenticator app.
type storedFactor struct {
	Info
	Hash string    `json:"hash"`
	Key  *keyState `json:"security_key,omitempty"`
	App  *appState `json:"totp,omitempty"`
}

const accountPrefix = "factor"

func accountKey(p identity.Principal) kv.Key {
	return kv.K(accountPrefix, p.Namespace.String(), p.Name.String())
}

func indexKey(hash string) kv.Key { return kv.K("factor-index", hash) }

// Each kind of value is hashed with its own label, so that an invitation cannot serve as a password, for example.
// A fast hash is enough, because passwords and invitations have 130 random bits.
func hashCredentialID(id []byte) string   { return labelledHash("credential", string(id)) }
func hashPassword(password string) string { return labelledHash("password", password) }
func hashInvitation(token string) string  { return labelledHash("invitation", token) }

func labelledHash(label, value string) string {
	sum := sha256.Sum256([]byte(label + "\x00" + value))
	return hex.EncodeToString(sum[:])
}

// loadAccount returns an operator's account. It is empty if there is no record for the identity's current epoch.
func loadAccount(tx *kv.Tx, operator identity.Principal) (*account, error) {
	if operator.Kind != identity.Operator {
		return nil, fmt.Errorf("%w: only operators have factors", ErrInvalid)
	}
	known, err := registry.EnabledTx(tx, operator)
	if errors.Is(err, registry.ErrEpoch) {
		return nil, ErrDisabled
	}
	if err != nil {
		return nil, err
	}
	text, _, err := tx.Get(accountKey(operator))
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		return nil, err
	}
	found, err := decodeAccount(text)
	if err != nil {
		return nil, err
	}
	found.indexed = found.hashes()
	if found.Epoch != known.Epoch {
		found.Operator, found.Epoch, found.Factors, found.Invitation = operator, known.Epoch, nil, nil
	}
	return found, nil
}

// findAccount returns the account that contains a hash. If there is none, it returns refusal.
func findAccount(tx *kv.Tx, hash string, refusal error) (*account, error) {
	text, _, err := tx.Get(indexKey(hash))
	if errors.Is(err, kv.ErrNotFound) {
		return nil, refusal
	}
	if err != nil {
		return nil, err
	}
	operator, err := identity.ParsePrincipal(string(text))
	if err != nil {
		return nil, err
	}
	found, err := loadAccount(tx, operator)
	if errors.Is(err, ErrDisabled) || err == nil && !slices.Contains(found.hashes(), hash) {
		return nil, refusal
	}
	return found, err
}

// decodeAccount returns an empty account for nil.
func decodeAccount(text []byte) (*account, error) {
	if text == nil {
		return &account{}, nil
	}
	found, err := kvjson.Decode[account](text)
	if err != nil {
		return nil, errors.New("cannot decode the stored factors of an operator") // the decoder's error could quote a secret
	}
	return &found, nil
}

// save stores the account and updates the index.
func (a *account) save(tx *kv.Tx) error {
	if err := kvjson.Put(tx, accountKey(a.Operator), a); err != nil {
		return err
	}
	current := a.hashes()
	for _, hash := range a.indexed {
		if !slices.Contains(current, hash) {
			tx.Delete(indexKey(hash))
		}
	}
	for _, hash := range current {
		if !slices.Contains(a.indexed, hash) {
			tx.MustNotExist(indexKey(hash)) // nobody may take over the credential ID of another operator's key
			tx.Put(indexKey(hash), []byte(a.Operator.String()))
		}
	}
	return nil
}

func (a *account) hashes() (all []string) {
	for _, f := range a.Factors {
		all = append(all, f.Hash)
	}
	if a.Invitation != nil {
		all = append(all, a.Invitation.Hash)
	}
	return all
}

func (a *account) indexOfName(name identity.Name) int {
	return slices.IndexFunc(a.Factors, func(f storedFactor) bool { return f.Name == name })
}

func (a *account) indexOfHash(hash string) int {
	return slices.IndexFunc(a.Factors, func(f storedFactor) bool { return f.Hash == hash })
}
