package device

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"warder/daemon/core/admission"
	"warder/daemon/core/identity"
	"warder/daemon/core/singleuse"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// MaxEnrolmentTTL is the longest time for which an enrolment token can be valid.
const MaxEnrolmentTTL = 30 * 24 * time.Hour

// EnrolmentToken is the stored record of an enrolment token. With the token, Device can enrol once, as a member of Groups.
type EnrolmentToken struct {
	Device identity.Principal `json:"device"`
	Groups []identity.Name    `json:"groups,omitempty"`
	singleuse.Token

	// The remaining fields need the feature [version.Devices].
	Profile    identity.Name `json:"profile,omitzero"`
	Registered bool          `json:"registered,omitempty"` // the device was registered before, and enrols again
	Generation uint64        `json:"generation,omitempty"` // of the device's entry in the inventory; the token ends when that changes
	Answer     string        `json:"answer,omitempty"`     // the serial number of the certificate for which the token was used
}

// repeatWindow is how long a used token can at least fetch its answer again.
const repeatWindow = 7 * 24 * time.Hour

var enrolmentTokens = singleuse.Kind[EnrolmentToken]{Prefix: "wet1", Records: "device-enrolment", Refused: admission.ErrEnrolmentRefused}

// EnrolmentTokens creates and redeems enrolment tokens.
type EnrolmentTokens struct {
	db    *kv.DB
	clock func() time.Time
}

// NewEnrolmentTokens returns the enrolment tokens that are stored in db.
func NewEnrolmentTokens(db *kv.DB, clock func() time.Time) *EnrolmentTokens {
	return &EnrolmentTokens{db: db, clock: clock}
}

// Create stores a single-use token for one device, and runs prepare in the same transaction. It returns the token's text and expiry time.
func (e *EnrolmentTokens) Create(
	ctx context.Context, creator identity.Creator, record EnrolmentToken, ttl time.Duration, prepare func(*kv.Tx) error,
) (string, time.Time, error) {
	if ttl <= 0 || ttl > MaxEnrolmentTTL {
		return "", time.Time{}, fmt.Errorf("%w: an enrolment token can be valid for at most %s", ErrInput, MaxEnrolmentTTL)
	}
	text, key, token := enrolmentTokens.New(creator, e.clock().Add(ttl))
	return text, token.Expires, e.db.Update(ctx, func(tx *kv.Tx) error {
		tx.MustNotExist(key)
		record.Token = token
		return cmp.Or(prepare(tx), kvjson.Put(tx, key, record))
	})
}

// Inspect returns a token's record and leaves the token valid. It does not check whether the token was used, or its creator revoked.
func (e *EnrolmentTokens) Inspect(ctx context.Context, text string) (EnrolmentToken, error) {
	return enrolmentTokens.Inspect(ctx, e.db, text, e.clock())
}

// Admits is [EnrolmentTokens.Inspect] as an [admission.InspectFunc].
func (e *EnrolmentTokens) Admits(ctx context.Context, text string) (identity.Principal, identity.Creator, error) {
	token, err := e.Inspect(ctx, text)
	return token.Device, token.Creator, err
}

// Find is [EnrolmentTokens.Inspect] within a transaction.
func (e *EnrolmentTokens) Find(tx *kv.Tx, text string) (EnrolmentToken, error) {
	token, _, err := enrolmentTokens.Find(tx, text, e.clock())
	return token, err
}

// Redeem runs enrol and uses up the token, in one transaction. If several callers redeem the same token at the same time, on any
// nodes, exactly one sees it unused. If enrol sets the token's Answer, the record stays for a repeated request. Otherwise it is deleted.
func (e *EnrolmentTokens) Redeem(ctx context.Context, text string, enrol func(*kv.Tx, *EnrolmentToken) error) error {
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
func (e *EnrolmentTokens) DeleteExpired(ctx context.Context) error {
	return enrolmentTokens.DeleteExpired(ctx, e.db, e.clock())
}
