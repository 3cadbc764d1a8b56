// Package inventory describes the key material that an unsealed node has. Each feature declares its kinds of keys.
// "warder operator exposure" and the threat model's table both come from these declarations.
package inventory

import (
	"context"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/keystore/kv"
)

// Stage says which of the cluster's own keys were replaced after a node's removal. A replacement counts only in this order, because
// each key lets an intruder get the next one's successor.
type Stage int

// The stages. Their numbers are stored.
const (
	Removed Stage = iota + 1
	RecoveryReplaced
	DataRotated
	TokensDropped
	AuthorityRotated
	Secured // no node trusts the former CA
)

// TokenState says whether a removed node can use a member's keys, because it knows the PIN of their HSM token.
type TokenState string

// The states, in their order. They are stored.
const (
	TokenNotShared  TokenState = ""
	TokenShared     TokenState = "shared"
	TokenPINChanged TokenState = "pin-changed" // an operator has confirmed a new PIN
	TokenSecured    TokenState = "secured"     // the data keys have rotated since
)

// IsExposed reports whether the removed node may have the present data keys through the token.
func (s TokenState) IsExposed() bool { return s == TokenShared || s == TokenPINChanged }

// Removal is the record of what has happened since a node was removed.
type Removal struct {
	Node    string    `json:"node"`
	Time    time.Time `json:"time"`
	Stage   Stage     `json:"stage"`
	Reached time.Time `json:"reached"`            // when the stage began
	NodeKey []byte    `json:"node_key,omitempty"` // of the node's HSM, if that is known

	Token TokenState `json:"-"` // it has a record of its own
	Now   time.Time  `json:"-"` // for a [Finder]
}

// Exposes reports whether the node's intruder may have a secret that was created at the given time.
func (r Removal) Exposes(created time.Time) bool {
	isInFuture := created.Sub(r.Now) > time.Minute // a clock was ahead, so its age is unknown
	return r.Stage < Secured || !created.After(r.Reached) || isInFuture
}

// Kinds lists the kinds of keys by the name of their feature. A node does not start if one of its features is missing.
type Kinds map[string][]Kind

// None is the declaration of a feature without key material.
var None = []Kind{}

// Kind is a kind of key material. Its texts are for people.
type Kind struct {
	Name        string
	Permits     string // what its holder can do
	Replacement string // empty if it cannot be replaced
	After       Stage  // the stage from which a replacement counts; by default [Secured]
	Find        Finder // nil if Warder cannot see whether the keys were replaced
}

// Finder returns the keys that a removed node had.
type Finder func(context.Context, *kv.DB, Removal) ([]Key, error)

// Key is one key of a [Kind]. See warder.v1.ExposedKey.
type Key struct {
	Name, Part string
	State      warderv1.ExposureState // zero if it is still accepted
	Created    time.Time
	Next       string // by default, the kind's replacement
	Affected   []string
	Automatic  warderv1.AutomaticStep
}
