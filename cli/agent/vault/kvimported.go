package vault

import (
	"context"
	"errors"
	"slices"
	"sync"

	"warder/api/client"
	"warder/cli/internal/input"
	"warder/internal/vaultorigin"
)

// importedPaths finds imported credentials by their paths in Vault. It reads only those that a client asks for, because a tree can have
// thousands, and each one in memory is read again at every refresh.
type importedPaths struct {
	inMemory sync.Map // a credential's full name -> its path
}

func (i *importedPaths) find(ctx context.Context, credentials Credentials, namespace, mount, path string) (kvSecret, error) {
	var names []string
	candidates := vaultorigin.Names(mount, path)
	for _, name := range candidates {
		name = namespace + "/" + name
		if _, isInMemory := i.inMemory.Load(name); isInMemory { // first, so that an outage does not matter
			names = slices.Insert(names, 0, name)
		} else {
			names = append(names, name)
		}
	}
	refusal := ErrMissing
	for _, name := range names {
		secret, err := credentials.Get(name)
		_, isInMemory := i.inMemory.Load(name)
		if !isInMemory {
			secret, err = credentials.RevealAt(ctx, name, mount+"/"+path)
		}
		found := newKVSecret(name, secret)
		switch {
		case isGone(err):
		case errors.Is(err, client.ErrPermissionDenied):
			// A policy that names a missing secret does not also name its form with a suffix.
			if isInMemory || name == namespace+"/"+candidates[0] || credentials.Exists(ctx, name) {
				refusal = err
			}
		case err != nil:
			return kvSecret{}, err
		case found.origin.Mount != mount || found.origin.Path != path:
		default:
			if err := credentials.Add(ctx, name); err != nil {
				return kvSecret{}, err
			}
			i.inMemory.Store(name, path)
			return found, nil
		}
	}
	return kvSecret{}, refusal
}

// pathsInMemory returns the paths that clients have read, and can still read without the cluster.
func (i *importedPaths) pathsInMemory(credentials Credentials) (paths []string) {
	for key, value := range i.inMemory.Range {
		name, _ := key.(string)
		path, _ := value.(string)
		if secret, err := credentials.Get(name); err == nil && vaultorigin.Of(secret.Fields).Path == path {
			paths = append(paths, path)
		}
	}
	return paths
}

// HasServed reports whether a client has read a secret from a mapped folder.
func (e Engines) HasServed(name string) bool {
	for _, engine := range e.KV {
		if _, isInMemory := engine.imported.inMemory.Load(name); isInMemory {
			return true
		}
	}
	return false
}

// Served returns the secrets that clients have read from mapped folders, sorted.
func (e Engines) Served() (names []string) {
	for _, engine := range e.KV {
		for key := range engine.imported.inMemory.Range {
			name, _ := key.(string)
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Resume reports whether a secret that an earlier run has served is in a mapped folder. It then counts as served, if the store
// that [Listen] gets has it.
func (e Engines) Resume(name string, secret client.Secret) bool {
	origin := vaultorigin.Of(secret.Fields)
	namespace, _ := input.SplitName(name, "")
	for mount, engine := range e.KV {
		if mount == engine.Namespace+origin.Mount && engine.namespaceOf(origin.Path) == namespace {
			engine.imported.inMemory.Store(name, origin.Path)
			return true
		}
	}
	return false
}

func (i *importedPaths) forgetMissing(credentials Credentials) {
	for key := range i.inMemory.Range {
		name, _ := key.(string)
		if _, err := credentials.Get(name); err != nil {
			i.inMemory.Delete(name)
		}
	}
}
