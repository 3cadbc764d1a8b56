// Package catalog finds the built-in profiles, see [Builtin]. It also loads the files that administrators store, and reviews their rules.
package catalog

import (
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/profiles"
)

// Registry has the built-in profiles. After [Registry.With], it also finds stored ones.
type Registry struct {
	profiles map[string]*broker.Profile // the key is the profile's name
	stored   func() []*broker.Profile   // can be nil
}

// Builtin returns the profiles that are compiled into Warder. They never change, so a process loads them once.
func Builtin() (*Registry, error) { return loadBuiltinOnce() }

var loadBuiltinOnce = sync.OnceValues(loadBuiltin)

func loadBuiltin() (*Registry, error) {
	files, err := fs.Glob(profiles.Files, "*/profile.yaml")
	if err != nil {
		return nil, err
	}
	r := &Registry{profiles: map[string]*broker.Profile{}}
	for _, file := range files {
		text, err := profiles.Files.ReadFile(file)
		if err != nil {
			return nil, err
		}
		p, err := broker.Load(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		r.profiles[p.Name] = p
	}
	return r, nil
}

// With returns a registry that also has the profiles that stored returns at each use.
func (r *Registry) With(stored func() []*broker.Profile) *Registry {
	return &Registry{profiles: r.profiles, stored: stored}
}

// All returns the built-in profiles, sorted by name, and then every stored version.
func (r *Registry) All() iter.Seq[*broker.Profile] {
	return func(yield func(*broker.Profile) bool) {
		for _, name := range r.Names() {
			if !yield(r.profiles[name]) {
				return
			}
		}
		if r.stored != nil {
			slices.Values(r.stored())(yield)
		}
	}
}

// Get returns a built-in profile. If there is none with this name, it returns [broker.ErrUnknownProfile] with the names of all profiles.
func (r *Registry) Get(name string) (*broker.Profile, error) {
	if p := r.profiles[name]; p != nil {
		return p, nil
	}
	return nil, fmt.Errorf("%w %q; use one of: %s", broker.ErrUnknownProfile, name, strings.Join(r.Names(), ", "))
}

// Names returns the names of the built-in profiles, sorted.
func (r *Registry) Names() []string { return slices.Sorted(maps.Keys(r.profiles)) }

// AllNames is [Registry.Names] with the names of stored profiles.
func (r *Registry) AllNames() (names []string) {
	for p := range r.All() {
		names = append(names, p.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// ForHost returns a profile with this host, or nil if there is none. Several profiles can have the same host.
func (r *Registry) ForHost(host string) *broker.Profile {
	for p := range r.All() {
		if slices.Contains(p.Hosts, host) {
			return p
		}
	}
	return nil
}

// CheckVector is [broker.Profile.CheckVector] for the built-in profile that has test_fields for the vector's broker.
func (r *Registry) CheckVector(v broker.Vector) (*broker.Call, error) {
	for _, p := range r.profiles {
		if _, ok := p.TestFields[v.Broker]; ok {
			return p.CheckVector(v)
		}
	}
	return nil, fmt.Errorf("%w: no profile has test_fields for %q", broker.ErrUnknownProfile, v.Broker)
}
