package vaultdraft

import (
	"slices"
	"strings"
)

// This file keeps the drafts to the part of Vault that the namespace has.

// reach says where the permits for secrets lead that some rules have. Lists do not count, because many teams may list a whole mount.
type reach struct{ isInside, isOutside bool }

func (d *drafter) reachOf(rules ...rule) (found reach) {
	for _, r := range rules {
		for _, e := range d.kv.ofValues() {
			if permitted, isPermitted := e.permitted(r); isPermitted {
				found.isInside = found.isInside || d.isInside(e, permitted)
				found.isOutside = found.isOutside || d.isOutside(e, permitted)
			}
		}
	}
	return found
}

// isInside reports whether the namespace has some of the paths of a pattern.
func (d *drafter) isInside(e endpoint, p pattern) bool {
	return d.hasPlace(e.mount, func(place string) bool { return p.overlaps(patternOfPlace(place)) })
}

// isOutside reports whether the namespace lacks some of the paths of a pattern.
func (d *drafter) isOutside(e endpoint, p pattern) bool {
	return !d.hasPlace(e.mount, func(place string) bool { return isInPlace(p, place) })
}

// hasPlace calls matches with the namespace's places below a mount.
func (d *drafter) hasPlace(mount string, matches func(place string) bool) bool {
	return d.target.Places == nil || slices.ContainsFunc(d.target.Places, func(place string) bool {
		rest, isInMount := strings.CutPrefix(place, mount+"/")
		return isInMount && matches(rest)
	})
}

func isFolder(place string) bool { return place == "" || strings.HasSuffix(place, "/") }

func patternOfPlace(place string) pattern {
	return pattern{segments: strings.Split(place, "/"), isPrefix: isFolder(place)}
}

// isInPlace reports whether a folder or secret below the mount has all paths of a pattern.
func isInPlace(p pattern, place string) bool {
	text := strings.Join(p.segments, "/")
	if isFolder(place) {
		return strings.HasPrefix(text, place)
	}
	return text == place && !p.isPrefix
}

// usesTeam reports whether some rules permit a secret of the imported folder. Secrets that all teams share make no role the team's.
func (d *drafter) usesTeam(rules []rule) bool {
	team := drafter{target: Target{Places: d.target.Team}, kv: d.kv}
	return team.reachOf(rules...).isInside
}

// leaveOutOtherTeams drops the roles and the policies whose secrets the namespace does not have.
func (d *drafter) leaveOutOtherTeams() {
	const cause = "all, because it uses none of the secrets that this namespace has from Vault"
	d.roles = slices.DeleteFunc(d.roles, func(r *role) bool {
		var rules []rule
		for _, w := range r.workloads {
			for _, p := range w.policies {
				rules = append(rules, p.rules...)
			}
		}
		if d.target.Team != nil && !d.usesTeam(rules) {
			d.leaveOutf("%s: all, because it uses none of the secrets in the imported folder", r)
			return true
		}
		if found := d.reachOf(rules...); found.isOutside && !found.isInside {
			d.leaveOutf("%s: %s", r, cause)
			return true
		}
		return false
	})
	isUsed := map[*policy]bool{}
	for w := range d.workloads {
		for _, p := range w.policies {
			isUsed[p] = true
		}
	}
	d.policies = slices.DeleteFunc(d.policies, func(p *policy) bool {
		if p.isOfRole {
			return !isUsed[p]
		}
		if found := d.reachOf(p.rules...); found.isOutside && !found.isInside {
			d.leaveOutf("policy %s: %s", p, cause)
			return true
		}
		return false
	})
}

// noteOtherPlaces names the import that a drafted rule still needs.
func (d *drafter) noteOtherPlaces(p *policy, r rule) {
	for _, e := range d.kv.ofValues() {
		permitted, isPermitted := e.permitted(r)
		if !isPermitted || !d.isOutside(e, permitted) {
			continue
		}
		folder, _, _ := strings.Cut(strings.Join(permitted.segments, "/"), "+")
		if permitted.isPrefix || slices.Contains(permitted.segments, "+") {
			folder = folder[:strings.LastIndex(folder, "/")+1]
		}
		p.notef(r, "the secrets that this namespace does not have; to add them, run the import again with --from-vault %s",
			strings.TrimSuffix(e.mount+"/"+folder, "/"))
	}
}
