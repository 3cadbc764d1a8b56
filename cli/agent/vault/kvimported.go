package vault

import (
	"context"
	"errors"
	"slices"
	"sync"

	"warder/api/client"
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
			if isInMemory || name == namespace+"/"+candidates[0] || exists(ctx, credentials, name) {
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

func exists(ctx context.Context, credentials Credentials, name string) bool {
	_, err := credentials.Describe(ctx, name)
	return err == nil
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
