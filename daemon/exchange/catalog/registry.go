// Package catalog finds the built-in profiles, see [Builtin]. It also loads the files that administrators store, and reviews their rules.
package catalog

import (
	"bytes"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"unicode"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/profiles"
)

// Registry has the built-in profiles. After [Registry.With], it also finds stored ones.
type Registry struct {
	profiles map[string]*entry        // the key is the profile's name
	names    []string                 // sorted
	stored   func() []*broker.Profile // can be nil
}

// entry is a built-in profile. Each part is made at its first use: loading all profiles takes half a second, and keeping them would take a
// third of a node's heap.
type entry struct {
	load    func() (*broker.Profile, error)
	summary func() summary
	// dottedWords has the words of the file that can be hosts. With them, a search for a host loads only the profiles that name it.
	dottedWords func() map[string]bool
}

// summary is what lists of all profiles need.
type summary struct {
	hosts       []string
	description *warderv1.Broker
}

// Builtin returns the profiles that are compiled into Warder. It loads none of them; the tests check that they all load.
func Builtin() (*Registry, error) { return listBuiltinOnce() }

var listBuiltinOnce = sync.OnceValues(listBuiltin)

func listBuiltin() (*Registry, error) {
	files, err := fs.Glob(profiles.Files, "*/profile.yaml")
	r := &Registry{profiles: map[string]*entry{}}
	for _, file := range files {
		r.profiles[path.Dir(file)] = &entry{
			load:        sync.OnceValues(func() (*broker.Profile, error) { return loadFile(file) }),
			summary:     sync.OnceValue(func() summary { return summarize(file) }),
			dottedWords: sync.OnceValue(func() map[string]bool { return readDottedWords(file) }),
		}
	}
	r.names = slices.Sorted(maps.Keys(r.profiles))
	return r, err
}

func summarize(file string) summary {
	p, err := loadFile(file)
	if err != nil { // Get reports it
		return summary{}
	}
	return summary{p.Hosts, Describe(p)}
}

func readDottedWords(file string) map[string]bool {
	text, _ := profiles.Files.ReadFile(file) // Get reports an error
	words := map[string]bool{}
	for word := range bytes.FieldsFuncSeq(text, func(r rune) bool { return r != '.' && r != '-' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
		if bytes.ContainsRune(bytes.Trim(word, "."), '.') {
			words[string(word)] = true
		}
	}
	return words
}

// mentions reports whether the profile's file has a host, with or without its port.
func (e *entry) mentions(host string) bool {
	name, _, _ := strings.Cut(host, ":")
	return e.dottedWords()[name]
}

func (e *entry) hasSocketAt(host string) bool {
	p, err := e.load()
	for i := 0; err == nil && i < len(p.Sockets); i++ {
		if _, ok := p.Sockets[i].Hosts[host]; ok {
			return true
		}
	}
	return false
}

func loadFile(file string) (*broker.Profile, error) {
	text, err := profiles.Files.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return broker.Load(text)
}

// With returns a registry that also has the profiles that stored returns at each use.
func (r *Registry) With(stored func() []*broker.Profile) *Registry {
	return &Registry{profiles: r.profiles, names: r.names, stored: stored}
}

// Stored returns every stored version.
func (r *Registry) Stored() []*broker.Profile {
	if r.stored == nil {
		return nil
	}
	return r.stored()
}

// candidates returns the wanted built-in profiles, sorted by name, and then every stored version.
func (r *Registry) candidates(isWanted func(*entry) bool) iter.Seq[*broker.Profile] {
	return func(yield func(*broker.Profile) bool) {
		for _, name := range r.names {
			if e := r.profiles[name]; isWanted(e) {
				if p, err := e.load(); err == nil && !yield(p) { // Get reports an error
					return
				}
			}
		}
		slices.Values(r.Stored())(yield)
	}
}

// All returns the built-in profiles, sorted by name, and then every stored version. They all stay in memory, so a node does not call it.
func (r *Registry) All() iter.Seq[*broker.Profile] {
	return r.candidates(func(*entry) bool { return true })
}

// ForSocketHost returns the built-in profiles with a private WebSocket at this host, and then every stored version.
func (r *Registry) ForSocketHost(host string) iter.Seq[*broker.Profile] {
	return r.candidates(func(e *entry) bool { return e.mentions(host) && e.hasSocketAt(host) })
}

// ForHost returns a profile with this host, or nil if there is none. Several profiles can have the same host.
func (r *Registry) ForHost(host string) *broker.Profile {
	for p := range r.candidates(func(e *entry) bool { return e.mentions(host) }) {
		if slices.Contains(p.Hosts, host) {
			return p
		}
	}
	return nil
}

// Get returns a built-in profile. If there is none with this name, it returns [broker.ErrUnknownProfile] with the names of all profiles.
func (r *Registry) Get(name string) (*broker.Profile, error) {
	if e := r.profiles[name]; e != nil {
		return e.load()
	}
	return nil, fmt.Errorf("%w %q; use one of: %s", broker.ErrUnknownProfile, name, strings.Join(r.names, ", "))
}

// Names returns the names of the built-in profiles, sorted.
func (r *Registry) Names() []string { return slices.Clone(r.names) }

// AllNames is [Registry.Names] with the names of stored profiles.
func (r *Registry) AllNames() []string {
	names := r.Names()
	for _, p := range r.Stored() {
		names = append(names, p.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Hosts returns the hosts of all profiles.
func (r *Registry) Hosts() (hosts []string) {
	for _, name := range r.names {
		hosts = append(hosts, r.profiles[name].summary().hosts...)
	}
	for _, p := range r.Stored() {
		hosts = append(hosts, p.Hosts...)
	}
	return hosts
}

// Descriptions returns the built-in profiles that have hosts, as clients see them. The messages must not be modified.
func (r *Registry) Descriptions() (described []*warderv1.Broker) {
	for _, name := range r.names {
		if e := r.profiles[name].summary(); len(e.hosts) > 0 {
			described = append(described, e.description)
		}
	}
	return described
}

// CheckVector is [broker.Profile.CheckVector] for the built-in profile that has test_fields for the vector's broker.
func (r *Registry) CheckVector(v broker.Vector) (*broker.Call, error) {
	for p := range r.All() {
		if _, ok := p.TestFields[v.Broker]; ok && p.Version == 0 {
			return p.CheckVector(v)
		}
	}
	return nil, fmt.Errorf("%w: no profile has test_fields for %q", broker.ErrUnknownProfile, v.Broker)
}
