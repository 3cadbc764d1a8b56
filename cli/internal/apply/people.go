// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"context"
	"errors"
	"fmt"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/input"
	"warder/internal/lazy"
)

// This file keeps a folder from promising access to a person whom single sign-on creates. No file ties her name to her account, and a new
// cluster gives a name that a permit expects to nobody.

// permittedOperator matches a permit for one operator in the result of [spell], and captures the namespace and the name.
var permittedOperator = lazy.Regexp(`(?m)^permit \(\s*principal == Operator::"([a-z0-9-]+)/([a-z0-9-]+)"`)

// nameOfGrant matches the names of the policies of [commandsOf].
var nameOfGrant = lazy.Regexp(`^(allow|grant|timed)-.+-[0-9a-f]{16}$`)

// omitGrantsToCreatedPeople removes such grants from an export, unless the folder has their files.
func (c *cluster) omitGrantsToCreatedPeople(ctx context.Context, stored, existing objects) error {
	for _, r := range stored.sorted() {
		who, err := input.ParsePrincipal(stored[r].grant.GetWho(), "")
		isToOperator := err == nil && identityRef(who).kind == operator
		if !isToOperator || existing[r] != nil {
			continue
		}
		reply, err := c.Identities.GetIdentity(ctx, &warderv1.GetIdentityRequest{Principal: who})
		if errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrPermissionDenied) {
			continue // apply refuses the file if it names nobody
		} else if err != nil {
			return fmt.Errorf("read %s: %w", identityRef(who), err)
		}
		if reply.GetIdentity().GetCreatedByIssuer() != "" {
			maker, _ := commandsOf(stored[r])
			c.Noticef("%s is left out, because single sign-on has created %s; at a new cluster, repeat %s after that person's first sign-in",
				r, identityRef(who), maker)
			delete(stored, r)
		}
	}
	return nil
}

// refusePermitsForNobody refuses a new grant to a missing operator, and any new permit for a person who is yet to be created.
func (c *cluster) refusePermitsForNobody(ctx context.Context, p *plan, ch *change) error {
	for _, s := range ch.statements.added {
		match := permittedOperator().FindStringSubmatch(s.text)
		if match == nil {
			continue
		}
		who := ref{kind: operator, namespace: match[1], name: match[2]}
		mustExist := nameOfGrant().MatchString(ch.ref.name) || p.files.createPeopleIn(who.namespace) || p.stored.createPeopleIn(who.namespace)
		if !mustExist || p.files[who] != nil {
			continue
		}
		known, err := c.storedIdentity(ctx, p, who)
		if err != nil {
			return err
		}
		if known == nil {
			p.refuse(ch.ref, "%s does not exist, and no sign-in would get that name; for a person from single sign-on, take this permit "+
				"out of the folder, and give the access after the first sign-in; for another operator, add the file %s", who, who.path())
			return nil
		}
	}
	return nil
}

// createPeopleIn reports whether one of the issuers creates people in a namespace.
func (all objects) createPeopleIn(namespace string) bool {
	for r, o := range all {
		if r.kind == issuer && settingsOf[*warderv1.IssuerSettings](o).GetPeopleNamespace() == namespace {
			return true
		}
	}
	return false
}
