package vault

import (
	"context"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
)

// keptSecrets is the [kvSource] of the local agent. It answers from memory where it can, so that programs outlast an outage.
type keptSecrets struct{ *KV }

func (k keptSecrets) named(ctx context.Context, fullName string, version uint32) (kvSecret, error) {
	if version == 0 {
		secret, err := k.Credentials.Get(fullName)
		return newKVSecret(fullName, secret), err
	}
	secret, err := k.Credentials.Reveal(ctx, fullName, version)
	if isGone(err) {
		return kvSecret{}, ErrMissing
	}
	return newKVSecret(fullName, secret), err
}

func (k keptSecrets) at(ctx context.Context, namespace, mount, path string) (kvSecret, error) {
	return k.imported.find(ctx, k.Credentials, namespace, mount, path)
}

func (k keptSecrets) describe(ctx context.Context, fullName string) (*warderv1.Credential, error) {
	credential, _, err := k.remembered(ctx, fullName)
	return credential, err
}

// keys adds the secrets in memory to an old list.
func (k keptSecrets) keys(ctx context.Context, namespace, mount, folder string) ([]string, error) {
	keys, isOld, err := k.lists.get(ctx, folder, k.MaxAge, func(ctx context.Context) ([]string, error) {
		return k.Credentials.List(ctx, namespace, mount, folder)
	})
	if !isOld {
		return keys, err
	}
	keys = slices.Clone(keys)
	for _, path := range k.imported.pathsInMemory(k.Credentials) {
		if rest, isBelow := strings.CutPrefix(path, folder); isBelow {
			keys = append(keys, rest)
		}
	}
	return keys, err
}
