package issuer

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// unlimitedAge is the longest session of a periodic issuer without a MaxTTL.
const unlimitedAge = 100 * 365 * 24 * time.Hour

// AtEndpoint has the settings for the sessions that an endpoint holds. The message IssuerSettings of the API documents them.
type AtEndpoint struct {
	MaxTTL        time.Duration `json:"max_ttl,omitempty"`
	IsPeriodic    bool          `json:"periodic,omitempty"`
	NoChildTokens bool          `json:"no_child_tokens,omitempty"`
}

func (i *Issuer) validateAtEndpoint() error {
	switch settings := i.AtEndpoint; {
	case settings == AtEndpoint{}:
	case !i.Preset.worksAtEndpoint():
		return fmt.Errorf("max_ttl, periodic and no_child_tokens are for warder agent vault, which does not serve the preset %s", i.Preset)
	case settings.IsPeriodic && i.Preset != AppRole:
		return errors.New("only the preset approle can be periodic, because a secret ID can be revoked and a JWT cannot; set max_ttl")
	case settings.MaxTTL != 0 && settings.MaxTTL < i.TTL:
		return fmt.Errorf("max_ttl is shorter than the ttl of %s", i.TTL)
	}
	return nil
}

// maxAge returns the age up to which renewals extend a session.
func (i *Issuer) maxAge() time.Duration {
	if i.AtEndpoint.IsPeriodic {
		return cmp.Or(i.AtEndpoint.MaxTTL, unlimitedAge)
	}
	return cmp.Or(i.AtEndpoint.MaxTTL, i.TTL)
}

// RenewedEnd returns the end of a session that asks to last for ttl from now; 0 asks for the issuer's TTL. secretID is that of the
// session's [Login]. The error is [ErrRefused] if the issuer's present settings, the link or the secret ID no longer admit the session.
func (s *Store) RenewedEnd(
	tx *kv.Tx, who identity.Principal, signIn identity.SignIn, secretID string, ttl time.Duration,
) (time.Time, error) {
	now := s.cfg.Clock().UTC()
	id, err := ParseID(signIn.Issuer)
	if err != nil {
		return time.Time{}, err
	}
	issuer, err := kvread.Require[*Issuer](tx, issuerKey(id), ErrRefused)
	if err != nil {
		return time.Time{}, err
	}
	// Whatever removes an issuer, a link or a secret ID also ends its sessions, but it may have been interrupted.
	switch {
	case issuer.Removing:
		err = ErrRefused
	case issuer.HasLinks():
		err = checkStillLinked(tx, id, signIn.Subject, who)
	case secretID != "":
		err = s.checkStillValid(tx, secretIDKey(id.Namespace, secretID), signIn.Subject, now)
	}
	if err != nil {
		return time.Time{}, err
	}
	if ttl == 0 || issuer.AtEndpoint.IsPeriodic {
		ttl = issuer.TTL
	}
	left := signIn.Time.Add(issuer.maxAge()).Sub(now)
	if left <= 0 {
		return time.Time{}, ErrRefused
	}
	return now.Add(min(ttl, left)), nil
}

func checkStillLinked(tx *kv.Tx, id ID, subject string, who identity.Principal) error {
	link, err := kvread.Require[*Link](tx, linkKey(id, subject), ErrRefused)
	if err == nil && link.Identity != who {
		return ErrRefused
	}
	return err
}

// checkStillValid also notes the secret ID as used, so that operators are warned before it expires.
func (s *Store) checkStillValid(tx *kv.Tx, key kv.Key, accessor string, now time.Time) error {
	login, err := s.redeemSecretID(tx, key, now)
	switch {
	case errors.Is(err, errSecretIDRefused):
		return ErrRefused
	case err != nil:
		return err
	case login.SignIn.Subject != accessor: // the secret was revoked, and stored again
		return ErrRefused
	}
	return nil
}
