package vaultdraft

import (
	"fmt"
	"slices"
	"strings"
)

// noteLosses names the rules and capabilities that a translated policy lacks.
func (d *drafter) noteLosses(p *policy) {
	builtIn := 0
	for _, r := range p.rules {
		switch {
		case r.denies() || len(r.capabilities) == 0:
		case r.path == "auth/token/create" && r.permits("update"): // the issuer has that
		case p.name == "default-ceiling" && !p.isOfRole: // Vault's own, which only bounds the agents of its registry
		case p.name == "default" && r.isBuiltIn():
			builtIn++
		case r.isTemplate:
			p.notef(r, "all, because it is a template whose value is unknown, or differs between the logins of one role")
		case r.restriction != "":
			p.notef(r, "all, because Warder cannot enforce %s", r.restriction)
		case slices.ContainsFunc(d.kv.mounts, r.reaches):
			d.noteLossesInKV(p, r)
		case strings.Contains(r.path, "/static-creds/"):
			p.notef(r, `all, because a static role is a secret with a source in Warder; see "warder help rotation" and --vault-database`)
		case len(p.kept[r.path]) == 0:
			p.notef(r, "all, because it names no secret, and no use of a key or role that the drafts have")
		case !r.isExact():
			p.notef(r, "all but the use of the keys and roles that Vault has today")
		}
	}
	if builtIn > 0 {
		p.notes = append(p.notes, fmt.Sprintf("%d rules for Vault's own paths below sys, auth/token, identity and cubbyhole", builtIn))
	}
}

func (r rule) reaches(mount string) bool {
	_, found := r.below(mount)
	return found
}

func (d *drafter) noteLossesInKV(p *policy, r rule) {
	kept := p.kept[r.path]
	if slices.Contains(kept, "update") { // that permit also covers a patch
		kept = append(slices.Clone(kept), "patch")
	}
	lost := slices.DeleteFunc(slices.Clone(r.capabilities), func(capability string) bool { return slices.Contains(kept, capability) })
	if len(lost) > 0 {
		p.notef(r, "%s, because Warder has no permit for that alone at this path", strings.Join(lost, ", "))
	}
	namesFolders := !r.isPrefix && r.last() != ""
	if slices.Contains(kept, "list") && !r.isExact() && namesFolders {
		p.notef(r, "lists of the folders that it matches without their slash")
	}
	if !slices.ContainsFunc(d.kv.mounts, func(mount string) bool { return strings.HasPrefix(r.path, mount+"/") }) {
		p.notef(r, "what it permits outside the key-value mounts, except the use of today's keys and roles")
	}
	d.noteOtherPlaces(p, r)
}
