// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"time"

	"warder/cli/internal/grant"
)

// This file has the policies that "warder secret allow" and "warder policy grant" store beside a folder.

// commandsOf returns the command that has made a stored policy, and the one that deletes it. Both are "" for every other object.
func commandsOf(stored *object) (maker, remover string) {
	switch {
	case stored == nil || stored.grant == nil:
		return "", ""
	case stored.grant.GetSecret() != "":
		return "warder secret allow", "warder secret disallow"
	}
	return "warder policy grant", "warder policy revoke"
}

// endOfGrant returns when a policy that one of these commands has made ends by itself, or zero.
func endOfGrant(stored *object) time.Time {
	if stored.grant.GetEndsAt() == nil {
		return time.Time{}
	}
	end := stored.grant.GetEndsAt().AsTime()
	if time.Until(end) > grant.MaxDuration+time.Hour { // somebody has edited it; the hour is for clocks that differ
		return time.Time{}
	}
	return end
}

// noteTimedGrant names a grant without a file while it lasts. It is no difference, because it ends by itself.
func (p *plan) noteTimedGrant(r ref, stored *object) (isTimed bool) {
	end := endOfGrant(stored)
	if end.After(time.Now()) {
		p.skip(r, "it has no file, and ends by itself at "+end.Format(time.RFC3339))
	}
	return !end.IsZero()
}
