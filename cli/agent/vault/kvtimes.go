package vault

import (
	"context"
	"fmt"
	"hash/maphash"
	"time"

	warderv1 "warder/api/warder/v1"
)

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

// created returns when a version was stored. The cluster does not send that with the fields. If the agent cannot read the credential's
// metadata, the result is when it first served the version.
func (k keptSecrets) created(ctx context.Context, s kvSecret) time.Time {
	key, now := versionKey{s.name, s.Version, maphash.String(fieldsSeed, fmt.Sprintf("%q", s.Fields))}, time.Now().UTC()
	value, _ := k.times.LoadOrStore(key, versionTime{created: now, retryAt: now})
	known, _ := value.(versionTime)
	if known.retryAt.IsZero() || now.Before(known.retryAt) {
		return known.created
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second) // a read from memory must stay quick in an outage
	defer cancel()
	known.retryAt = now.Add(refusalMemory)
	if credential, isOld, err := k.remembered(ctx, s.name); err == nil && !isOld {
		for _, version := range credential.GetVersions() {
			if version.GetNumber() == s.Version {
				known = versionTime{created: version.GetCreatedAt().AsTime()}
			}
		}
	}
	k.times.Store(key, known)
	return known.created
}

func (k keptSecrets) remembered(ctx context.Context, name string) (_ *warderv1.Credential, isOld bool, _ error) {
	return k.descriptions.get(ctx, name, k.MaxAge, func(ctx context.Context) (*warderv1.Credential, error) { return k.Credentials.Describe(ctx, name) })
}
