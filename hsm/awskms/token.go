package awskms

import (
	"context"
	"crypto/rsa"
	"encoding/hex"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/service/kms"

	"warder/hsm"
	"warder/internal/version"
)

type token struct {
	config      Config
	client      operations
	credentials string // whose they are
	prefix      string // of all aliases
	notes       *notes

	creating     chan struct{}       // full while a call may create a key
	descriptions map[string]string   // guarded by creating; by key ID
	node         atomic.Pointer[key] // once it is found, a status needs no call to KMS
	root         atomic.Pointer[key] // the last root key that was found; Check uses it
	closed       atomic.Bool
}

func (t *token) nodeAlias() string { return t.prefix + "node" }
func (t *token) rootAlias(fp hsm.Fingerprint) string {
	return t.prefix + "root-" + hex.EncodeToString(fp[:])
}

// newRoot names the note of a root key that CreateRootKey has not returned yet.
func (t *token) newRoot() string { return t.prefix + "new-root" }

func (t *token) Info() hsm.Info {
	return hsm.Info{
		Module: version.SealAWSKMS, Label: t.prefix, Serial: t.config.Region, Manufacturer: "Amazon Web Services", Model: "KMS",
		OAEP: hsm.SHA256, Detail: noCustody, Credentials: t.credentials,
	}
}

func (t *token) Check(ctx context.Context) error {
	_, err := settle(ctx, t, func() (any, error) { return nil, t.check(ctx) })
	return err
}

// check also looks for the node key, without which the node could not start again.
func (t *token) check(ctx context.Context) error {
	known := t.node.Load()
	id, err := t.locate(ctx, t.nodeAlias(), nodeKind)
	switch {
	case known == nil && hasCode(err, codeNotFound): // a new node
	case err != nil:
		return t.nodeError(err)
	case known != nil && id != known.id:
		return fmt.Errorf("%w: %s leads to another key than %s: find out who has changed the alias", hsm.ErrUnavailable, t.nodeAlias(), known.id)
	case known != nil: // fails if the key is disabled, or its tags no longer permit its use
		if _, err := call(ctx, t, t.client.GetPublicKey, &kms.GetPublicKeyInput{KeyId: &id}); err != nil {
			return t.nodeError(err)
		}
	}
	if root := t.root.Load(); root != nil {
		return rootKey{root}.try(ctx)
	}
	return nil
}

func (t *token) Close() error {
	t.closed.Store(true)
	return nil
}

func (t *token) lock(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	select {
	case t.creating <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (t *token) unlock() { <-t.creating }

func (t *token) NodeKey(ctx context.Context) (hsm.Signer, error) {
	if known := t.node.Load(); known != nil && ctx.Err() == nil && !t.closed.Load() {
		return nodeKey{known}, nil
	}
	if err := t.lock(ctx); err != nil {
		return nil, err
	}
	defer t.unlock()
	found, err := t.findOrCreateNodeKey(ctx)
	if err != nil {
		return nil, t.nodeError(err)
	}
	t.node.Store(found)
	return nodeKey{found}, nil
}

func (t *token) findOrCreateNodeKey(ctx context.Context) (*key, error) {
	alias := t.nodeAlias()
	if t.config.RequireNodeKey {
		return t.load(ctx, alias, nodeKind)
	}
	_, err := t.locate(ctx, alias, nodeKind)
	if hasCode(err, codeNotFound) {
		var created note
		if created, err = t.create(ctx, alias, nodeKind, "warder-node"); err == nil {
			err = t.addAlias(ctx, alias, created.KeyID)
		}
	}
	if err != nil {
		return nil, err
	}
	found, err := t.load(ctx, alias, nodeKind)
	if err != nil {
		return nil, err
	}
	if spare := t.notes.get(alias); spare.mayBeLate() && spare.KeyID != "" && spare.KeyID != found.id {
		// The alias existed, but KMS did not show it yet.
		if err := t.scheduleDeletion(ctx, spare.KeyID); err != nil {
			return nil, err
		}
		return found, t.notes.set(alias, note{KeyID: found.id, Changed: spare.Changed, HasAlias: true})
	}
	return found, nil
}

func (t *token) nodeError(err error) error {
	err = t.orNotReady(t.nodeAlias(), err)
	switch {
	case errors.Is(err, errDeleting):
		return fmt.Errorf("%w; a node that shall get new keys needs another name", err)
	case hasCode(err, codeNotFound):
		return fmt.Errorf("%w: AWS KMS in %s, called as %s, has no node key %s: check the account and the region, or put the alias back; "+
			"only a node with an empty data directory gets a new key", hsm.ErrUnavailable, t.config.Region, t.credentials, t.nodeAlias())
	}
	return err
}

func (t *token) CreateRootKey(ctx context.Context, label string) (hsm.RootKey, error) {
	if err := t.lock(ctx); err != nil {
		return nil, err
	}
	defer t.unlock()
	created, err := t.create(ctx, t.newRoot(), rootKind, label)
	if err != nil {
		return nil, err
	}
	root, err := t.load(ctx, created.KeyID, rootKind)
	if err == nil {
		err = t.addAlias(ctx, t.rootAlias(root.fp), root.id)
	}
	err = t.orNotReady(t.newRoot(), err)
	if errors.Is(err, errDeleting) || hasCode(err, codeNotFound) { // somebody has deleted the unfinished key
		return nil, errors.Join(err, t.notes.set(t.newRoot(), note{}))
	}
	if err != nil {
		return nil, err
	}
	if _, err := t.locate(ctx, t.rootAlias(root.fp), rootKind); err != nil {
		return nil, t.rootError(root.fp, err)
	}
	if err := (rootKey{root}).try(ctx); err != nil { // before anything is sealed to it
		return nil, err
	}
	return rootKey{root}, t.notes.set(t.newRoot(), note{})
}

func (t *token) RootKey(ctx context.Context, fp hsm.Fingerprint) (hsm.RootKey, error) {
	root, err := settle(ctx, t, func() (*key, error) { return t.findRoot(ctx, fp) })
	if err != nil {
		return nil, err
	}
	t.root.Store(root)
	return rootKey{root}, nil
}

func (t *token) findRoot(ctx context.Context, fp hsm.Fingerprint) (*key, error) {
	root, err := t.load(ctx, t.rootAlias(fp), rootKind)
	if err != nil {
		return nil, t.rootError(fp, err)
	}
	if root.fp != fp {
		return nil, fmt.Errorf("%w: %s leads to another key: find out who has changed the alias", hsm.ErrUnavailable, t.rootAlias(fp))
	}
	return root, nil
}

// rootError returns [hsm.ErrKeyNotFound] for a key that awaits deletion, or that KMS does not know and that cannot be late.
func (t *token) rootError(fp hsm.Fingerprint, err error) error {
	err = t.orNotReady(t.rootAlias(fp), err)
	if errors.Is(err, errDeleting) || hasCode(err, codeNotFound) {
		return fmt.Errorf("%w (%s)", hsm.ErrKeyNotFound, err.Error())
	}
	return err
}

// DestroyKey disables the key at once. KMS deletes it after seven days, unless somebody cancels that.
func (t *token) DestroyKey(ctx context.Context, fp hsm.Fingerprint) error {
	_, err := settle(ctx, t, func() (*key, error) {
		root, err := t.findRoot(ctx, fp)
		if err == nil {
			err = t.orNotReady(t.rootAlias(fp), t.scheduleDeletion(ctx, root.id))
		}
		return root, err
	})
	if err != nil && !errors.Is(err, hsm.ErrKeyNotFound) {
		return err
	}
	if checked := t.root.Load(); checked != nil && checked.fp == fp {
		t.root.CompareAndSwap(checked, nil)
	}
	return errors.Join(err, t.notes.set(t.rootAlias(fp), note{}))
}

const noCustody = "AWS KMS cannot sign with a wrapped key"

var errNoCustody = fmt.Errorf("%w: %s", hsm.ErrMechanism, noCustody)

func (*token) HasKEK(context.Context, hsm.KEKID) (bool, error)      { return false, nil }
func (*token) CreateKEK(context.Context, hsm.KEKID) error           { return errNoCustody }
func (*token) ImportKEK(context.Context, hsm.KEKID, []byte) error   { return errNoCustody }
func (*token) TransportKey(context.Context) (*rsa.PublicKey, error) { return nil, errNoCustody }

func (*token) ExportKEK(context.Context, hsm.KEKID, *rsa.PublicKey) ([]byte, error) {
	return nil, errNoCustody
}

func (*token) GenerateWrapped(context.Context, hsm.KEKID, hsm.SigningAlgorithm) (hsm.WrappedKey, error) {
	return hsm.WrappedKey{}, errNoCustody
}

func (*token) SignWrapped(context.Context, hsm.KEKID, hsm.WrappedKey, []byte) ([]byte, error) {
	return nil, errNoCustody
}
