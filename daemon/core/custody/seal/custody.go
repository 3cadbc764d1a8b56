package seal

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"fmt"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/hsm"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// CustodyKEK is the record of the custody key: the key-encryption key (KEK) that wraps device keys with custody "hsm". The first
// member's HSM generates the key. The other HSMs receive it encrypted with RSA-OAEP, so it is never in a process's memory.
// The only exceptions need the recovery key: a drill and [RecoverCustodyKey].
type CustodyKEK struct {
	ID hsm.KEKID `json:"id"`
}

// ErrNoCustody means that this node's HSM does not have the custody key.
var ErrNoCustody = problem.Public(problem.HSMUnavailable, "this node's HSM does not have the custody key")

// NewCustodyKEK generates the custody key in the HSM of a new cluster's first member. It returns nil if the HSM cannot wrap keys: the
// cluster then cannot keep device keys with custody "hsm".
func NewCustodyKEK(ctx context.Context, token hsm.Token) (*CustodyKEK, error) {
	if !token.Info().CustodyCapable {
		return nil, nil
	}
	var custody CustodyKEK
	_, _ = rand.Read(custody.ID[:]) // never returns an error: if it fails, crypto/rand ends the process
	if err := token.CreateKEK(ctx, custody.ID); err != nil {
		return nil, fmt.Errorf("generate the custody key: %w", err)
	}
	return &custody, nil
}

// CustodyKEKID returns the custody key's id. It returns [ErrNoCustody] if the cluster has no custody key.
func CustodyKEKID(tx *kv.Tx) (hsm.KEKID, error) {
	missing := fmt.Errorf("%w: the cluster has none, because the first member's HSM cannot wrap keys", ErrNoCustody)
	custody, err := kvread.Require[CustodyKEK](tx, custodyKey(), missing)
	return custody.ID, err
}

// importCustodyKey imports the custody key into this node's HSM when another member has wrapped it for this node.
func (k *Keeper) importCustodyKey(ctx context.Context) error {
	share, _, err := kvread.Find[[]byte](ctx, k.cfg.DB, custodyShareKey(k.cfg.NodeIdentity.Node))
	if err != nil || share == nil {
		return err
	}
	id, err := kvread.View(ctx, k.cfg.DB, CustodyKEKID)
	if err != nil {
		return err
	}
	token, err := k.Token()
	if err != nil {
		return err
	}
	if has, err := token.HasKEK(ctx, id); err != nil || has {
		return err
	}
	if err := token.ImportKEK(ctx, id, share); err != nil {
		return fmt.Errorf("import the custody key: %w", err)
	}
	k.cfg.Logger.Info("custody key imported into this node's HSM")
	return nil
}

// shareCustodyKey makes this node's HSM encrypt a copy of the custody key for each member that has no copy yet.
func (k *Keeper) shareCustodyKey(ctx context.Context) error {
	id, members, err := k.membersWithoutCustodyKey(ctx)
	if err != nil || len(members) == 0 {
		return err
	}
	token, err := k.Token()
	if err != nil {
		return err
	}
	has, err := token.HasKEK(ctx, id)
	if err != nil || !has {
		return err
	}
	for _, member := range members {
		if err := k.shareCustodyKeyWith(ctx, token, id, member); err != nil {
			return fmt.Errorf("share the custody key with node %s: %w", member.Node, err)
		}
	}
	return nil
}

// membersWithoutCustodyKey returns the custody key's id and the other members that still need a wrapped copy. It skips members without a transport key.
func (k *Keeper) membersWithoutCustodyKey(ctx context.Context) (id hsm.KEKID, without []Member, err error) {
	err = k.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		if id, err = CustodyKEKID(tx); err != nil {
			return err
		}
		members, err := Members(tx)
		if err != nil {
			return err
		}
		for _, member := range members {
			found, err := kvjson.Find(tx, custodyShareKey(member.Node), new([]byte))
			if err != nil {
				return err
			}
			if !found && member.Node != k.cfg.NodeIdentity.Node && len(member.TransportKey) > 0 {
				without = append(without, member)
			}
		}
		return nil
	})
	if errors.Is(err, ErrNoCustody) {
		err = nil
	}
	return id, without, err
}

func (k *Keeper) shareCustodyKeyWith(ctx context.Context, token hsm.Token, id hsm.KEKID, member Member) error {
	parsed, err := x509.ParsePKIXPublicKey(member.TransportKey)
	if err != nil {
		return err
	}
	public, ok := parsed.(*rsa.PublicKey)
	if !ok {
		return errors.New("the member's transport key is not an RSA key")
	}
	share, err := token.ExportKEK(ctx, id, public)
	if err != nil {
		return err
	}
	return k.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		var current Member
		found, err := kvjson.Find(tx, memberKey(member.Node), &current)
		if err != nil || !found || !bytes.Equal(current.TransportKey, member.TransportKey) {
			return err // The member was evicted. A later node with this name cannot unwrap this share and needs its own.
		}
		return kvjson.Put(tx, custodyShareKey(member.Node), share)
	})
}
