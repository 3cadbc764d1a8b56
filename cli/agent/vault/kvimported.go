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
	inMemory sync.Map // a credential's full name -> true
	origins  sync.Map // a credential's full name -> knownOrigin
}

// knownOrigin spares lists from reading a credential again.
type knownOrigin struct {
	versionCreated time.Time
	mount, path    string
	retryAt        time.Time // zero, unless the cluster has refused the read
}

// refusalMemory is how long lists leave out a refused credential without asking again. Each refusal is an audit record.
const refusalMemory = 5 * time.Minute

func (i *importedPaths) find(ctx context.Context, credentials Credentials, namespace, mount, path string) (kvSecret, error) {
	var names []string
	for _, name := range vaultorigin.Names(mount, path) {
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
			refusal = err
		case err != nil:
			return kvSecret{}, err
		case found.origin.Mount != mount || found.origin.Path != path:
		default:
			if err := credentials.Add(ctx, name); err != nil {
				return kvSecret{}, err
			}
			i.inMemory.Store(name, true)
			return found, nil
		}
	}
	return kvSecret{}, refusal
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
