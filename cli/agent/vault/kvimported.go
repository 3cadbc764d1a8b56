package vault

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/vaultorigin"
)

// importedPaths finds imported credentials by their paths in Vault. It reads only those that a client asks for, because a tree can have
// thousands, and each one in memory is read again at every refresh.
type importedPaths struct {
	inMemory sync.Map // a credential's full name -> its path
	origins  sync.Map // a credential's full name -> knownOrigin
}

// knownOrigin spares lists from reading a credential again.
type knownOrigin struct {
	versionCreated time.Time
	mount, path    string
	retryAt        time.Time // zero, unless the cluster has refused the read
}

// refusalMemory is how long the agent does not repeat a refused request that no client has made. Each refusal is an audit record.
const refusalMemory = time.Minute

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
			secret, err = credentials.Reveal(ctx, name, 0)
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
			if value, ok := i.origins.Load(name); ok {
				if known, _ := value.(knownOrigin); known.path != path { // a list was refused
					i.origins.Delete(name)
				}
			}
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

// list returns at least the paths below a folder whose credentials the agent may read.
func (i *importedPaths) list(ctx context.Context, credentials Credentials, namespace, mount, folder string) ([]string, error) {
	all, err := credentials.List(ctx, namespace)
	if err != nil {
		return nil, err
	}
	const concurrentReads = 16
	readers, ctx := errgroup.WithContext(ctx)
	readers.SetLimit(concurrentReads)
	paths, prefix := make([]string, len(all)), vaultorigin.NamePrefix(folder)
	for n, credential := range all {
		at := slices.IndexFunc(credential.GetVersions(), func(v *warderv1.CredentialVersion) bool {
			return v.GetNumber() == credential.GetActiveVersion() && slices.Contains(v.GetFieldNames(), vaultorigin.Field)
		})
		if at < 0 || !strings.HasPrefix(credential.GetName(), prefix) {
			continue
		}
		readers.Go(func() error {
			known, err := i.originOf(ctx, credentials, namespace+"/"+credential.GetName(), credential.GetVersions()[at].GetCreatedAt().AsTime())
			if known.mount == mount && slices.Contains(vaultorigin.Names(mount, known.path), credential.GetName()) {
				paths[n] = known.path
			}
			return err
		})
	}
	return paths, readers.Wait()
}

func (i *importedPaths) originOf(ctx context.Context, credentials Credentials, name string, versionCreated time.Time) (knownOrigin, error) {
	value, _ := i.origins.Load(name)
	if known, ok := value.(knownOrigin); ok && known.versionCreated.Equal(versionCreated) && (known.retryAt.IsZero() || time.Now().Before(known.retryAt)) {
		return known, nil
	}
	secret, err := credentials.Reveal(ctx, name, 0)
	origin := vaultorigin.Of(secret.Fields)
	known := knownOrigin{versionCreated: versionCreated, mount: origin.Mount, path: origin.Path}
	if errors.Is(err, client.ErrPermissionDenied) || isGone(err) {
		known.retryAt = time.Now().Add(refusalMemory)
	} else if err != nil {
		return knownOrigin{}, err
	}
	i.origins.Store(name, known)
	return known, nil
}
