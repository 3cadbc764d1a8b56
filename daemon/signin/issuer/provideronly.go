package issuer

import (
	"errors"
	"fmt"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/internal/slicesx"
	"warder/keystore/kv"
)

// This file keeps [registry.Identity.OnlyAt] in step with the setting [People.ProviderOnly] and the links. Authentication reads only the
// identity. The registry refuses a change that would leave no administrator.

// operatorChange is a method of [registry.Identity] that gets the issuer's name.
type operatorChange func(operator *registry.Identity, issuer string)

// changeLinked changes the operators of some links, if their issuer demands that they sign in only there.
func (s *Store) changeLinked(tx *kv.Tx, at *Issuer, links []*Link, change operatorChange) error {
	if !at.People.ProviderOnly || at.Removing { // the removal has released them
		return nil
	}
	operators := slicesx.Map(links, func(link *Link) identity.Principal { return link.Identity })
	err := s.cfg.Identities.ChangeOperatorsTx(tx, operators, func(operator *registry.Identity) { change(operator, at.ID.String()) })
	if errors.Is(err, policy.ErrLastAdministrator) {
		return fmt.Errorf("%w; linked operators sign in only at %s, so first create an administrator who stays without a link: "+
			"warder identity create operator:system/spare --group admins --out spare", err, at.ID)
	}
	return err
}

// changeAllLinked is changeLinked for all links of an issuer.
func (s *Store) changeAllLinked(tx *kv.Tx, at *Issuer, change operatorChange) error {
	if !at.People.ProviderOnly { // a damaged link must not prevent the removal of other issuers
		return nil
	}
	links, err := LinksTx(tx, at.ID)
	if err != nil {
		return err
	}
	return s.changeLinked(tx, at, links, change)
}

// followProviderOnly changes the linked operators when the setting is turned on or off.
func (s *Store) followProviderOnly(tx *kv.Tx, c change) error {
	switch {
	case c.Before.People.ProviderOnly == c.After.People.ProviderOnly:
		return nil
	case c.After.People.ProviderOnly:
		return s.changeAllLinked(tx, &c.After, (*registry.Identity).RequireProvider)
	}
	return s.changeAllLinked(tx, &c.Before, (*registry.Identity).ReleaseFromProvider)
}
