package rotation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/database/connstring"
	"warder/daemon/secrets/database/engine"
	"warder/daemon/secrets/rotation/machine"
	"warder/keystore/kv"
)

// login returns the first login of a value. It has no name if the value has none.
func (r *Record) login(v machine.Value) database.Login {
	return append(r.logins(v.Fields), database.Login{Role: r.role()})[0]
}

func (r *Record) isExposed() bool { return len(r.Urgency.ExposedTo) > 0 }

// spareLogins returns the names of the pair's logins that the active value does not have.
func (r *Record) spareLogins() []string {
	return slices.DeleteFunc([]string{r.Pair + "a", r.Pair + "b"}, func(name string) bool {
		return !r.isDatabase() || name == r.Active.Fields[usernameField]
	})
}

// hasLeaver reports whether an identity that has read one of the pair's logins is now disabled or gone.
func (r *Record) hasLeaver(tx *kv.Tx) (bool, error) {
	readers, err := consumer.ReadersOf(tx, r.Secret)
	return slices.ContainsFunc(readers, func(reader consumer.Reader) bool {
		who, err := registry.GetTx(tx, reader.Identity)
		return reader.Time.After(r.Paired) && (errors.Is(err, registry.ErrNotFound) || who.State == registry.Disabled)
	}), err
}

// nextLogin returns the fields of the next value.
func (s *Store) nextLogin(ctx context.Context, r *Record) (map[string]string, error) {
	hasLeaver, err := kvread.View(ctx, s.DB, r.hasLeaver)
	if err != nil {
		return nil, err
	}
	// During a rotation, programs may use either login. And a pooler keeps the clients of a revoked one, until its name works again.
	if r.IsRunning() || r.isExposed() || hasLeaver {
		r.Pair, r.Paired = s.Databases.NewPair(r.Secret.Name.String()), s.Clock().UTC()
	}
	to, err := s.Databases.Destination(ctx, r.role())
	if err != nil {
		return nil, err
	}
	if !r.Active.IsManaged && r.Former == "" { // release 0.7.0 has not found a login in each form
		r.Former = r.login(r.Active).Name
	}
	to.User, to.Password = r.spareLogins()[0], r.Password
	all := to.Fields()
	all[usernameField], all[passwordField] = to.User, to.Password
	fields := map[string]string{}
	for _, name := range r.Fields {
		value, exists := all[r.part(name)]
		if !exists {
			return nil, errNoPart(r.part(name), all)
		} else if r.part(name) == urlField {
			present, ok := connstring.Parse(r.Active.Fields[name])
			if !ok {
				return nil, fmt.Errorf("%w: %s", errSettings, r.unknownForm(name))
			}
			value = r.rewrite(name, present, to)
		}
		fields[name] = value
	}
	return fields, nil
}

// changeLogin modifies the database's record of one of the secret's logins, or creates it.
func (r *Record) changeLogin(tx *kv.Tx, name string, isManaged bool, modify func(*database.KnownLogin)) error {
	role, err := database.RoleIn(tx, r.Secret.Namespace, r.Settings.Role)
	if err != nil || name == "" {
		return err
	}
	return database.ChangeLogin(tx, database.ID{Namespace: role.Namespace, Name: role.Database}, name, func(k *database.KnownLogin) {
		if len(k.Secrets) == 0 || isManaged && k.IsAdopted {
			k.Role, k.MemberOf, k.IsAdopted = role.Name, role.MemberOf, !isManaged
		}
		if !slices.Contains(k.Secrets, r.Secret.Name) {
			k.Secrets = append(k.Secrets, r.Secret.Name)
		}
		modify(k)
	})
}

// eachLogin visits the logins that a source has, and last those of the active value.
func (r *Record) eachLogin(visit func(l database.Login, isManaged bool)) {
	former := machine.Value{Fields: map[string]string{usernameField: r.Former}}
	managed := slices.DeleteFunc(append([]machine.Value{r.Other}, r.Leftovers...), func(v machine.Value) bool { return !v.IsManaged })
	for _, v := range append(managed, former, r.Active) {
		for _, l := range r.logins(v.Fields) {
			visit(l, v.IsManaged)
		}
	}
}

// keepLogins makes the database know the source's logins, so that they outlive it.
func (r *Record) keepLogins(tx *kv.Tx) (err error) {
	if r.isDatabase() {
		r.eachLogin(func(l database.Login, isManaged bool) {
			err = errors.Join(err, r.changeLogin(tx, l.Name, isManaged, func(k *database.KnownLogin) {
				if r.IsUnconfirmed { // a later rotation may have revoked it, which would look like a failover's loss
					k.SeenAt = engine.History{}
				}
			}))
		})
	}
	return err
}

// NamedLogins implements [database.Config.HeldLogins]. It adds to [HeldLogins] each of Warder's logins that any field names.
func NamedLogins(tx *kv.Tx, namespace, secret identity.Name) (map[string]string, error) {
	held, err := HeldLogins(tx, namespace, secret)
	values, _, _ := credential.ActiveValues(tx, credential.Handle{Namespace: namespace, Name: secret}) // the secret may be gone
	defer values.Wipe()
	for _, value := range values {
		for _, name := range ownLogin().FindAll(value.Reveal(), -1) {
			held[string(name)] += "" // it keeps a known password
		}
	}
	return held, err
}

// HeldLogins returns the logins of a secret's source. A secret without a source has the login in its field username.
func HeldLogins(tx *kv.Tx, namespace, secret identity.Name) (map[string]string, error) {
	h, held := credential.Handle{Namespace: namespace, Name: secret}, map[string]string{}
	r, err := Load(tx, h)
	if errors.Is(err, errNoSource) {
		values, _, _ := credential.ActiveValues(tx, h) // the secret may be gone
		defer values.Wipe()
		return map[string]string{string(values[usernameField].Reveal()): ""}, nil
	}
	r.eachLogin(func(l database.Login, _ bool) { held[l.Name] = "" })
	if active := r.login(r.Active); !r.IsUnconfirmed {
		held[active.Name] = active.Password
	}
	if other := r.login(r.Other); r.Step == machine.Testing || r.CanReturn && !r.isExposed() {
		held[other.Name] = other.Password
	}
	return held, err
}

func errNoPart(part string, all map[string]string) error {
	known := strings.Join(slices.Sorted(maps.Keys(all)), ", ")
	return fmt.Errorf("%w: a database sets no field %s, but only %s; map other names, as in --field DB_USER=username",
		errSettings, part, known)
}
