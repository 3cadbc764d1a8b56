// Package enrolment keeps the single-use tokens with which devices enrol.
package enrolment

import (
	"context"
	"fmt"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/requests/admission"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/singleuse"
	"warder/daemon/secrets/signingkey"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// MaxTTL is the longest time for which an enrolment token can be valid.
const MaxTTL = 30 * 24 * time.Hour

// Token is the stored record of an enrolment token. With the token, Device can enrol once, as a member of Groups.
type Token struct {
	Device identity.Principal `json:"device"`
	Groups []identity.Name    `json:"groups,omitempty"`
	singleuse.Token

	Profile    identity.Name `json:"profile,omitzero"`
	Registered bool          `json:"registered,omitempty"` // the device was registered before, and enrols again
	Generation uint64        `json:"generation,omitempty"` // of the device's entry in the inventory; the token ends when that changes
	Answer     string        `json:"answer,omitempty"`     // the serial number of the certificate for which the token was used
	// ProfileGroups are those of Groups that the profile has given. It is nil in a token from before release 0.3.0.
	ProfileGroups []identity.Name `json:"profile_groups,omitzero"`
	// Round is like Generation, but ends only tokens.
	Round uint64 `json:"round,omitempty"`
	// KeepsReadings means that the enrolment leaves the device's delegated tokens valid.
	KeepsReadings bool `json:"keeps_readings,omitempty"`
}

// repeatWindow is how long a used token can at least fetch its answer again.
const repeatWindow = 7 * 24 * time.Hour

var enrolmentTokens = singleuse.Kind[Token]{Prefix: "wet1", Records: "device-enrolment", Refused: admission.ErrEnrolmentRefused}

// Tokens creates and redeems enrolment tokens.
type Tokens struct {
	db    *kv.DB
	clock func() time.Time
}

// NewTokens returns the enrolment tokens that are stored in db.
func NewTokens(db *kv.DB, clock func() time.Time) *Tokens {
	return &Tokens{db: db, clock: clock}
}

// Create stores a single-use token for one device, after prepare has completed it in the same transaction. It returns the token's text and expiry time.
func (e *Tokens) Create(
	ctx context.Context, creator identity.Creator, record Token, ttl time.Duration, prepare func(*kv.Tx, *Token) error,
) (string, time.Time, error) {
	if ttl <= 0 || ttl > MaxTTL {
		return "", time.Time{}, fmt.Errorf("%w: an enrolment token can be valid for at most %s", signingkey.ErrInput, MaxTTL)
	}
	text, key, token := enrolmentTokens.New(creator, e.clock().Add(ttl))
	return text, token.Expires, e.db.Update(ctx, func(tx *kv.Tx) error {
		tx.MustNotExist(key)
		record.Token = token
		if err := product.Require(tx, product.Devices); err != nil {
			return err
		}
		if err := prepare(tx, &record); err != nil {
			return err
		}
		return kvjson.Put(tx, key, record)
	})
}

// Inspect returns a token's record and leaves the token valid. It does not check whether the token was used, or its creator revoked.
func (e *Tokens) Inspect(ctx context.Context, text string) (Token, error) {
	return enrolmentTokens.Inspect(ctx, e.db, text, e.clock())
}

// Admits is [Tokens.Inspect] as an [admission.InspectFunc].
func (e *Tokens) Admits(ctx context.Context, text string) (identity.Principal, identity.Creator, error) {
	token, err := e.Inspect(ctx, text)
	return token.Device, token.Creator, err
}

// Find is [Tokens.Inspect] within a transaction.
func (e *Tokens) Find(tx *kv.Tx, text string) (Token, error) {
	token, _, err := enrolmentTokens.Find(tx, text, e.clock())
	return token, err
}

// Redeem runs enrol and uses up the token, in one transaction. If several callers redeem the same token at the same time, on any
// nodes, exactly one sees it unused. If enrol sets the token's Answer, the record stays for a repeated request. Otherwise it is deleted.
func (e *Tokens) Redeem(ctx context.Context, text string, enrol func(*kv.Tx, *Token) error) error {
	return e.db.Update(ctx, func(tx *kv.Tx) error {
		token, key, err := enrolmentTokens.Find(tx, text, e.clock())
		if err != nil {
			return err
		}
		wasUsed := token.Answer != ""
		if err := enrol(tx, &token); err != nil || wasUsed {
			return err
		}
		if token.Answer == "" {
			tx.Delete(key)
			return nil
		}
		if end := e.clock().Add(repeatWindow).UTC(); end.After(token.Expires) {
			token.Expires = end
		}
		return kvjson.Put(tx, key, token)
	})
}

// DeleteExpired deletes the records of tokens that have expired.
func (e *Tokens) DeleteExpired(ctx context.Context, now time.Time) error {
	return enrolmentTokens.DeleteExpired(ctx, e.db, now)
}

// FindUnused names the devices that have an unused token. A token has no time of creation, so a person must decide.
func FindUnused(ctx context.Context, db *kv.DB, r inventory.Removal) (all []inventory.Key, _ error) {
	tokens, err := kvread.List[Token](ctx, db, kv.K(enrolmentTokens.Records))
	for _, t := range tokens {
		if t.Answer == "" && t.Expires.After(r.Now) {
			all = append(all, inventory.Key{Name: t.Device.String(), State: warderv1.ExposureState_EXPOSURE_STATE_UNKNOWN})
		}
	}
	return all, err
}

// List returns the records of all tokens.
func List(tx *kv.Tx) ([]Token, error) { return kvjson.List[Token](tx, kv.K(enrolmentTokens.Records)) }
