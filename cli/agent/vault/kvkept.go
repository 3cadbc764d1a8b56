package vault

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"net/http"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
)

// keptSecrets is the [kvSource] of the local agent. It answers from memory where it can, so that programs outlast an outage.
type keptSecrets struct{ *KV }

// catchUpTime is how long after a client's write the agent prefers the cluster to its memory, which gets the write a moment later.
const catchUpTime = time.Minute

// read has only the active version in memory.
func (k keptSecrets) read(ctx context.Context, at kvPath, number uint32) (kvSecret, error) {
	active, err := k.active(ctx, at)
	isMissing := errors.Is(err, ErrMissing)
	if err != nil && !isMissing {
		return kvSecret{}, err
	}
	if !isMissing && number != 0 && number != active.version.GetNumber() {
		return readAtNode(ctx, k.Credentials, at, number)
	}
	if isMissing || k.wasJustWritten(at) { // a path without an active version can have others
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		fresh, freshErr := readAtNode(ctx, k.Credentials, at, number)
		if freshErr == nil || errors.Is(freshErr, ErrMissing) {
			return fresh, freshErr
		}
		if isMissing && number != 0 {
			return kvSecret{}, freshErr
		}
	}
	if isMissing {
		return kvSecret{}, ErrMissing
	}
	return k.withMetadata(ctx, at, active), nil
}

func (k keptSecrets) active(ctx context.Context, at kvPath) (kvSecret, error) {
	if at.name == "" {
		return k.imported.find(ctx, k.Credentials, at.namespace, at.mount, at.path)
	}
	secret, err := k.Credentials.Get(at.namespace + "/" + at.name)
	return newKVSecret(at.namespace+"/"+at.name, secret), err
}

// noteWrite makes the next reads of a path return what a client has just written.
func (k *KV) noteWrite(at kvPath) {
	for path, written := range k.writes.Range {
		if time.Since(written.(time.Time)) > catchUpTime {
			k.writes.CompareAndDelete(path, written)
		}
	}
	k.writes.Store(at, time.Now())
}

func (k *KV) wasJustWritten(at kvPath) bool {
	written, isKnown := k.writes.Load(at)
	return isKnown && time.Since(written.(time.Time)) <= catchUpTime
}

func (k keptSecrets) describe(ctx context.Context, at kvPath) (*warderv1.GetVaultSecretResponse, error) {
	description, _, err := k.remembered(ctx, at)
	return description, err
}

func (k keptSecrets) remembered(ctx context.Context, at kvPath) (_ *warderv1.GetVaultSecretResponse, isOld bool, _ error) {
	return k.descriptions.get(ctx, at.path, k.MaxAge, func(ctx context.Context) (*warderv1.GetVaultSecretResponse, error) {
		return describeAtNode(ctx, k.Credentials, at)
	})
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

// versionKey names a version. A credential that is deleted and stored again repeats its numbers, so the fields count too.
type versionKey struct {
	name   string
	number uint32
	fields uint64
}

var fieldsSeed = maphash.MakeSeed()

// refusalMemory is how long the agent does not repeat a refused request that no client has made. Each refusal is an audit record.
const refusalMemory = time.Minute

type versionTime struct {
	created time.Time
	retryAt time.Time // zero if created comes from the cluster
}

// withMetadata adds to a version in memory what the cluster does not send with the fields. The labels are those of the last request
// for the path's metadata.
func (k keptSecrets) withMetadata(ctx context.Context, at kvPath, s kvSecret) kvSecret {
	if s.Version == s.origin.StoredAs && !s.origin.Created.IsZero() {
		s.version.CreatedAt = timestamppb.New(s.origin.Created)
	} else if !k.IsVersion1 {
		s.version.CreatedAt = timestamppb.New(k.created(ctx, at, s))
	}
	if description, isKnown := k.descriptions.last(at.path); isKnown {
		s.labels = labelsOf(description.GetLabels())
	}
	return s
}

// created returns when a version was stored. If the agent cannot read the metadata, the result is when it first served the version.
func (k keptSecrets) created(ctx context.Context, at kvPath, s kvSecret) time.Time {
	key, now := versionKey{s.name, s.Version, maphash.String(fieldsSeed, fmt.Sprintf("%q", s.Fields))}, time.Now().UTC()
	value, _ := k.times.LoadOrStore(key, versionTime{created: now, retryAt: now})
	known, _ := value.(versionTime)
	if known.retryAt.IsZero() || now.Before(known.retryAt) {
		return known.created
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second) // a read from memory must stay quick in an outage
	defer cancel()
	known.retryAt = now.Add(refusalMemory)
	if description, isOld, err := k.remembered(ctx, at); err == nil && !isOld {
		for _, version := range description.GetVersions() {
			if version.GetNumber() == s.version.GetNumber() {
				known = versionTime{created: version.GetCreatedAt().AsTime()}
			}
		}
	}
	k.times.Store(key, known)
	return known.created
}

// isRefusal reports whether the cluster has answered that the agent cannot have something.
func isRefusal(err error) bool {
	return errors.Is(err, ErrMissing) || StatusOf(err) == http.StatusForbidden
}
