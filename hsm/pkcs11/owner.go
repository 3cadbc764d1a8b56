package pkcs11

import (
	"context"
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
	"warder/internal/lazy"
)

// Several nodes can share a token, because the labels and IDs of a node's keys contain Config.Owner:
//
//	warder-node-OWNER    warder-transport-OWNER    warder-trial-OWNER    warder-root-OWNER-…
//
// Releases before 0.9.0 have left the owner out. The nodes of a cluster share its KEK.

// keyLabel matches the label of a key pair. Its groups are the [hsm.KeyKind] and the owner.
var keyLabel = lazy.Regexp(`^warder-(root|node|transport)(?:-([0-9a-f]{12}))?(?:-|$)`)

// withOwner returns the label of an owner's only key of a kind.
func withOwner(label, owner string) string {
	if owner == "" {
		return label
	}
	return label + "-" + owner
}

// rootLabelWithOwner inserts the owner after rootLabelPrefix.
func rootLabelWithOwner(label, owner string) string {
	rest, isRoot := strings.CutPrefix(label, rootLabelPrefix)
	if !isRoot || owner == "" {
		return label
	}
	return rootLabelPrefix + owner + "-" + rest
}

// chooseOwner sets e.keyOwner. A member whose node key does not have the owner's label has joined before release 0.9.0.
func (e *engine) chooseOwner() error {
	e.keyOwner = e.config.Owner
	if !e.config.RequireNodeKey || e.keyOwner == "" {
		return nil
	}
	return e.useCanarySession("finding the node key", func(s *session) error {
		_, fp, err := e.findNodeKey(s)
		if err != nil && !isNotFound(err) {
			return err
		}
		if err != nil || fp != e.config.NodeKey {
			e.keyOwner = ""
		}
		return nil
	})
}

// isGone reports whether an object that a search has returned no longer exists. Another node may have destroyed it.
func isGone(err error) bool { return errors.Is(err, p11.Error(p11.CKR_OBJECT_HANDLE_INVALID)) }

// ListKeys opens a token, and returns the result of [hsm.SharedToken.Keys]. Its other errors are those of [Open].
func ListKeys(ctx context.Context, config Config) ([]hsm.StoredKey, error) {
	opened, err := Open(ctx, config)
	if err != nil {
		return nil, err
	}
	t := opened.(*token)
	defer t.host.close()
	return t.Keys(ctx)
}

// Keys implements [hsm.SharedToken].
func (t *token) Keys(ctx context.Context) (keys []hsm.StoredKey, _ error) {
	encoded, err := t.runSingleResult(ctx, opListKeys)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(encoded, &keys); err != nil {
		return nil, fmt.Errorf("%w: the list of keys: %w", hsm.ErrUnavailable, err)
	}
	return keys, nil
}

// ClaimRootKey implements [hsm.SharedToken].
func (t *token) ClaimRootKey(ctx context.Context, fp hsm.Fingerprint) error {
	return t.run(ctx, opClaimRoot, fp[:])
}

func (e *engine) claimRoot(fp hsm.Fingerprint) ([][]byte, error) {
	_, err := e.runWithRetry("finding a root key", hsm.ErrMechanism, func(s *session) ([][]byte, error) {
		_, err := e.findRootKey(s, fp)
		return nil, e.checkAgainstExpected(fp.String(), fp, err)
	})
	if err == nil {
		e.refreshCanary()
	}
	return nil, err
}

func (e *engine) listKeys() ([][]byte, error) {
	return e.runWithRetry("listing the keys", hsm.ErrMechanism, func(s *session) ([][]byte, error) {
		var keys []hsm.StoredKey
		for _, class := range []uint{p11.CKO_PRIVATE_KEY, p11.CKO_SECRET_KEY} {
			objects, err := e.findObjects(s, attr(p11.CKA_CLASS, class), attr(p11.CKA_TOKEN, true))
			if err != nil {
				return nil, err
			}
			for _, object := range objects {
				key, err := e.describeKey(s, object)
				switch {
				case isGone(err), isUnreadable(err), isNotFound(err):
				case err != nil:
					return nil, err
				case key.Kind != "":
					keys = append(keys, key)
				}
			}
		}
		encoded, err := json.Marshal(keys)
		return [][]byte{encoded}, err
	})
}

// describeKey describes a private or secret key. The result has no kind if the key is not one of Warder's.
func (e *engine) describeKey(s *session, object p11.ObjectHandle) (key hsm.StoredKey, _ error) {
	values, err := e.ctx.GetAttributeValue(s.handle, object, []*p11.Attribute{attr(p11.CKA_LABEL, nil), attr(p11.CKA_ID, nil)})
	if err != nil {
		return key, err
	}
	key.Label, key.ID = string(values[0].Value), values[1].Value
	if key.Label == kekLabel {
		key.Kind = hsm.KindKEK
		return key, nil
	}
	parts := keyLabel().FindStringSubmatch(key.Label)
	if parts == nil {
		return key, nil
	}
	key.Kind, key.Owner = hsm.KeyKind(parts[1]), parts[2]
	var public crypto.PublicKey
	if key.Kind == hsm.KindNode {
		public, err = e.ecPublicOf(s, "node key", object)
	} else {
		public, err = e.rsaPublic(s, object)
	}
	if err != nil {
		return key, err
	}
	der, err := x509.MarshalPKIXPublicKey(public)
	key.Fingerprint = sha256.Sum256(der)
	if key.Kind == hsm.KindNode {
		key.Public = der
	}
	return key, err
}
