package vaultdraft

import (
	"fmt"
	"slices"
	"strings"

	"warder/internal/vaultorigin"
)

// object is a key or a role of an engine other than KV. Policies name it in Warder, so they are decided for each of its paths.
type object struct {
	mount, inVault string
	kind           string // Cedar's type
	name           string // in Warder
	uses           []use
	// problem says why Warder cannot have the object, or is empty.
	problem string
	// isForeign reports whether the namespace has something else under a name.
	isForeign func(name string) bool
	// draft adds the object's flags, and its file or the note that says how to create it.
	draft  func(*object)
	isUsed bool // a drafted policy has a permit for it
}

// use is a request to Vault, and the actions that it needs in Warder.
type use struct {
	path, capability string
	actions          []string
}

func (d *drafter) fullName(o *object) string { return d.namespace + "/" + o.name }

func (d *drafter) findObjects() {
	for _, sameKind := range [][]*object{d.keys(), d.databaseRoles(), d.certificateRoles()} {
		names := chooseNames(sameKind, func(o *object) (string, string) { return o.mount, o.inVault })
		for i, o := range sameKind {
			o.name = names[i]
			if o.isForeign(o.name) {
				choices := vaultorigin.Names(o.mount, o.inVault)
				o.name = choices[len(choices)-1]
			}
		}
		d.objects = append(d.objects, sameKind...)
	}
}

func (d *drafter) permitObjects(p *policy) {
	for _, o := range d.objects {
		for _, u := range o.uses {
			d.permitUse(p, o, u)
		}
	}
}

func (d *drafter) permitUse(p *policy, o *object, u use) {
	deciding, permits := permitAt(p.rules, u.path, u.capability)
	if !permits || isOverridden(deciding, p.rules, u.path, u.capability) {
		return
	}
	if o.problem != "" {
		p.notef(deciding, "%s/%s, because %s", o.mount, o.inVault, o.problem)
		return
	}
	var groups []string
	for _, other := range d.policies {
		if isOverridden(deciding, other.rules, u.path, u.capability) {
			groups = append(groups, d.groupOf(other))
		}
	}
	unless := ""
	if len(groups) > 0 {
		unless = "\nunless { principal in [" + strings.Join(slices.Sorted(slices.Values(groups)), ", ") + "] }"
	}
	if len(p.statements)+len(u.actions)*len(unless) > maxDraft {
		p.notef(deciding, "%s: the draft would be too long", u.path)
		return
	}
	resource := fmt.Sprintf("resource == %s::%q", o.kind, d.fullName(o))
	for _, action := range u.actions {
		if !strings.Contains(p.statements, fmt.Sprintf("%q, %s)%s;", action, resource, unless)) {
			d.permit(p, action, resource, unless)
		}
	}
	p.kept[deciding.path] = append(p.kept[deciding.path], u.capability)
	o.isUsed = true
}

func (d *drafter) addObjects() {
	for _, o := range d.objects {
		if o.isUsed {
			o.draft(o)
		}
	}
}
