package brokerlogin

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"maps"
	"time"

	"warder/daemon/exchange/loginspec"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const prefix = "broker-login"

// loginID names a login. A credential has one for each recipe of its profile, and each host that issues tokens.
type loginID struct {
	Credential credential.Handle `json:"credential"`
	Recipe     string            `json:"recipe"`
	Host       string            `json:"host"`
}

func prefixOf(h credential.Handle) kv.Key { return kv.K(prefix, h.Namespace.String(), h.Name.String()) }

func (id loginID) key() kv.Key {
	return kv.K(prefix, id.Credential.Namespace.String(), id.Credential.Name.String(), id.Recipe, id.Host)
}

// rotation says what a broker's last refresh has done with the refresh token. It is empty before the first refresh.
type rotation string

const (
	rotates  rotation = "rotates"
	reusable rotation = "reusable"
)

// record is a stored login.
type record struct {
	loginID
	Environment string `json:"environment"`
	KeyID       string `json:"key"` // see [exchangekey.Key]
	NeedsPerson bool   `json:"needs_person,omitempty"`

	Tokens   map[string]string          `json:"tokens,omitempty"`
	Public   map[string]json.RawMessage `json:"public,omitempty"`
	Serial   string                     `json:"serial,omitempty"` // changes with the tokens
	Began    time.Time                  `json:"began,omitzero"`
	Renewed  time.Time                  `json:"renewed,omitzero"`
	Expires  time.Time                  `json:"expires,omitzero"` // of the tokens that schemes use
	Rotation rotation                   `json:"rotation,omitempty"`

	Claim *claim `json:"claim,omitempty"`
	// IsRejected means that the broker has answered 401 to these tokens. Rejected is when that last happened to any tokens of the login.
	IsRejected bool      `json:"is_rejected,omitempty"`
	Rejected   time.Time `json:"rejected,omitzero"`
	// IsUncertain means that the broker may have accepted the refresh token, and that no node has the answer.
	IsUncertain bool `json:"is_uncertain,omitempty"`

	Problem   string    `json:"problem,omitempty"`    // why the last attempt failed
	IsRefused bool      `json:"is_refused,omitempty"` // the broker has refused that attempt
	Failures  int       `json:"failures,omitempty"`
	RetryAt   time.Time `json:"retry_at,omitzero"`
}

// claim says that a node is renewing a login.
type claim struct {
	ID   string    `json:"id"`
	Node string    `json:"node"`
	At   time.Time `json:"at"`
}

// works reports whether requests can use the tokens.
func (r *record) works(now time.Time) bool { return now.Before(r.Expires) }

// canRenew reports whether the cluster can get new tokens without a person.
func (r *record) canRenew() bool { return !r.NeedsPerson || r.Tokens[loginspec.RefreshToken] != "" }

// isFragile reports whether a second use of the refresh token could cost a login that only a person can begin.
func (r *record) isFragile() bool { return r.NeedsPerson && r.Rotation != reusable }

// isStuck reports whether the only node that may have the next refresh token has not stored it in time.
func (r *record) isStuck(now time.Time) bool {
	return r.Claim != nil && r.isFragile() && now.Sub(r.Claim.At) >= claimTimeout
}

// nextAttempt returns when a node may claim the login. ok is false if none may.
func (r *record) nextAttempt() (at time.Time, ok bool) {
	switch {
	case !r.canRenew(), r.Claim != nil && r.isFragile():
		return at, false
	case r.Claim != nil:
		return r.Claim.At.Add(claimTimeout), true
	case r.IsUncertain:
		at = r.Expires
	case !r.IsRejected && !r.Expires.IsZero():
		at = r.Expires.Add(-r.Expires.Sub(r.Renewed) / 4)
	}
	if at.Before(r.RetryAt) {
		at = r.RetryAt
	}
	return at, true
}

func (r *record) isDue(now time.Time) bool {
	at, ok := r.nextAttempt()
	return ok && !now.Before(at)
}

// accept replaces the tokens by those of a complete answer to a request that was sent at a time.
func (r *record) accept(answer loginspec.TokenAnswer, sent time.Time) {
	next := record{
		loginID: r.loginID, Environment: r.Environment, KeyID: r.KeyID, NeedsPerson: r.NeedsPerson, Rotation: r.Rotation, Rejected: r.Rejected,
		Tokens: map[string]string{}, Public: map[string]json.RawMessage{}, Serial: rand.Text(), Began: r.Began, Renewed: sent, Expires: sent.Add(answer.Lifetime),
	}
	if r.Began.IsZero() {
		next.Began = sent
	}
	maps.Copy(next.Tokens, r.Tokens) // an answer need not repeat the refresh token (RFC 6749, section 6)
	maps.Copy(next.Tokens, answer.Tokens)
	maps.Copy(next.Public, r.Public)
	maps.Copy(next.Public, answer.Public)
	*r = next
}

// end removes the refresh token. The other tokens work until they expire.
func (r *record) end(why string) {
	delete(r.Tokens, loginspec.RefreshToken)
	r.Claim, r.Problem = nil, why
}

// login is a record with the credential and the recipe that it belongs to.
type login struct {
	record
	isStored    bool
	key         exchangekey.Key
	recipe      *loginspec.Login
	environment *wire.Environment
}

// errObsolete means that a login's credential or recipe no longer exists.
var errObsolete = errors.New("the login's credential has changed")

// readLogin returns a credential's login by a recipe in an environment. A record of an earlier key counts as absent.
func readLogin(tx *kv.Tx, h credential.Handle, key exchangekey.Key, recipe *loginspec.Login, in *wire.Environment) (*login, error) {
	id := loginID{h, recipe.Name, recipe.HostIn(in)}
	l := &login{key: key, recipe: recipe, environment: in}
	found, err := kvjson.Find(tx, id.key(), &l.record)
	if l.isStored = found && l.KeyID == key.ID && l.NeedsPerson == recipe.NeedsPerson(); !l.isStored {
		l.record = record{loginID: id, Environment: in.Name, KeyID: key.ID, NeedsPerson: recipe.NeedsPerson()}
	}
	return l, err
}

// reread returns the present state of a login, or errObsolete.
func (k *Keeper) reread(tx *kv.Tx, earlier *record) (*login, error) {
	key, err := k.cfg.Credentials.ActiveKey(tx, earlier.Credential)
	if errors.Is(err, credential.ErrNotFound) || errors.Is(err, keystore.ErrNoActiveVersion) || err == nil && key.ID != earlier.KeyID {
		return nil, errObsolete
	} else if err != nil {
		return nil, err
	}
	recipe, in := key.Profile.LoginNamed(earlier.Recipe), key.Environment
	if in == nil {
		in, _ = key.Profile.Environment(earlier.Environment) // nil if the profile has changed
	}
	if recipe == nil || in == nil || recipe.HostIn(in) != earlier.Host || recipe.NeedsPerson() != earlier.NeedsPerson {
		return nil, errObsolete
	}
	return readLogin(tx, earlier.Credential, key, recipe, in)
}
