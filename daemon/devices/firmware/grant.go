package firmware

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/signingkey"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const grantPrefix = "firmware-grant"

// Grant lets one caller sign some digests with one version of a key.
type Grant struct {
	signingkey.Signed           // what the record of each signature says
	Epoch             uint64    `json:"epoch"` // of the signer
	Left              uint32    `json:"left"`  // signatures
	Expires           time.Time `json:"expires"`
}

func grantKey(key signingkey.Key, id string) kv.Key {
	return kv.K(grantPrefix, key.Namespace.String(), key.Name.String(), "id-"+id)
}

// CreateGrant stores a grant for the version that signs, and returns its ID.
func (s *Signer) CreateGrant(ctx context.Context, key signingkey.Key, grant *Grant) (id string, err error) {
	version, err := key.Signing()
	if err != nil {
		return "", err
	}
	id, grant.Level, grant.Version = rand.Text(), signingkey.LevelGrant, version.Number
	return id, s.db.Update(ctx, func(tx *kv.Tx) error {
		if err := product.Require(tx, product.Devices); err != nil {
			return err
		}
		return kvjson.Put(tx, grantKey(key, id), grant)
	})
}

// Use is one signature under a grant.
type Use struct {
	Key    signingkey.Key
	ID     string
	Signer identity.Creator
	Digest []byte
}

func (s *Signer) readGrant(tx *kv.Tx, use Use) (grant Grant, err error) {
	_, err = kvjson.Find(tx, grantKey(use.Key, use.ID), &grant)
	switch version, _ := use.Key.Signing(); {
	case err != nil:
		return grant, err
	case use.Signer != identity.Creator{Principal: grant.Signer, Epoch: grant.Epoch} || !s.clock().Before(grant.Expires):
		return grant, fmt.Errorf("%w: it is unknown or has expired", ErrGrant)
	case grant.Left == 0:
		return grant, fmt.Errorf("%w: its signatures are used up", ErrGrant)
	case grant.Version != version.Number:
		return grant, fmt.Errorf("%w: it is for version %d, and the key was rotated or the request names another", ErrGrant, grant.Version)
	}
	return grant, nil
}

// FindGrant returns the grant that covers a use, and changes nothing.
func (s *Signer) FindGrant(ctx context.Context, use Use) (Grant, error) {
	if err := s.db.Barrier(ctx); err != nil { // another node may just have stored it
		return Grant{}, err
	}
	return kvread.View(ctx, s.db, func(tx *kv.Tx) (Grant, error) { return s.readGrant(tx, use) })
}

// Redeem implements [access.Approvals] for a request whose target's Object is a [Use]. The approval of a grant covers all its signatures.
func (s *Signer) Redeem(ctx context.Context, request access.ApprovalRequest) (access.ApprovalNotes, error) {
	grant, err := s.FindGrant(ctx, request.Target.Object.(Use))
	if err == nil && grant.Approval == "" {
		err = fmt.Errorf("%w: nobody has approved it, and the policies now demand that", ErrGrant)
	}
	return access.ApprovalNotes{Hash: grant.Approval}, err
}

// SignWithGrant signs a digest, and uses up one of the grant's signatures.
func (s *Signer) SignWithGrant(ctx context.Context, use Use) (signingkey.Signature, error) {
	grant, err := s.FindGrant(ctx, use)
	if err != nil {
		return signingkey.Signature{}, err
	}
	return s.keys.SignAndRecord(ctx, use.Key, use.Key.Spec.Algorithm, use.Digest, &grant.Signed, func(tx *kv.Tx) error {
		current, err := s.readGrant(tx, use)
		if err != nil {
			return err
		}
		current.Left--
		return kvjson.Put(tx, grantKey(use.Key, use.ID), current)
	})
}

// DeleteExpired deletes the grants that have expired.
func (s *Signer) DeleteExpired(ctx context.Context, now time.Time) error {
	return kvwrite.DeleteIf(ctx, s.db, kv.K(grantPrefix), func(grant Grant) bool { return now.After(grant.Expires) })
}

// GrantedKeys names the key of each grant that can still sign.
func GrantedKeys(tx *kv.Tx, now time.Time) (names []string, _ error) {
	for item, err := range tx.Scan(kv.K(grantPrefix)) {
		if err != nil {
			return nil, err
		}
		if grant, err := kvjson.Decode[Grant](item.Value); err == nil && grant.Left > 0 && now.Before(grant.Expires) {
			names = append(names, strings.Join(item.Key.Parts()[1:3], "/"))
		}
	}
	return names, nil
}
