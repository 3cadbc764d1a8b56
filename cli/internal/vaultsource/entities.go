package vaultsource

import (
	"context"
	"slices"

	"warder/internal/lazy"
)

// Alias is an entity's name at the auth method with an accessor.
type Alias struct {
	Accessor string `json:"mount_accessor"`
	Name     string `json:"name"`
}

// Entity has what templates can name of one of Vault's entities.
type Entity struct {
	ID, Name string
	Metadata map[string]string
}

// entityTemplate matches a rule with such a template. It skips the rules below identity/, which Vault's default policy has.
var entityTemplate = lazy.Regexp(`"([^"]*)\{\{\s*identity\.entity\.(id|name|metadata)\b`)

func (p Policy) needsEntities() bool {
	return slices.ContainsFunc(entityTemplate().FindAllStringSubmatch(p.Text, -1), func(match []string) bool {
		return match[1] != "identity/entity/id/" && match[1] != "identity/entity/name/"
	})
}

// readEntities reads the entities that have logged in with a role's method.
func (r accessReader) readEntities(ctx context.Context) error {
	if !slices.ContainsFunc(r.Policies, Policy.needsEntities) {
		return nil
	}
	const folder = "identity/entity/id"
	var list struct {
		Entities map[string]struct{ Aliases []Alias } `json:"key_info"`
	}
	if _, err := r.check(folder, r.client.get(ctx, folder, "?list=true", &list)); err != nil {
		return err
	}
	isOfRole := func(alias Alias) bool {
		return slices.ContainsFunc(r.Roles, func(role Role) bool { return role.Method.Accessor == alias.Accessor })
	}
	r.Entities = map[Alias]Entity{}
	for id, listed := range list.Entities {
		if !slices.ContainsFunc(listed.Aliases, isOfRole) {
			continue
		}
		var entity Entity
		if _, err := r.read(ctx, folder+"/"+id, &entity); err != nil {
			return err
		}
		for _, alias := range listed.Aliases {
			r.Entities[alias] = entity
		}
	}
	return nil
}
