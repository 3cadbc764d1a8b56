package pkcs11

import (
	"crypto/ecdsa"
	"errors"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
	"warder/internal/signing"
)

const (
	nodeLabel      = "warder-node"
	transportLabel = "warder-transport"
	kekLabel       = "warder-kek"
)

func isNotFound(err error) bool { return errors.Is(err, hsm.ErrKeyNotFound) }

func ecKeySearchTemplate(class uint, label string) []*p11.Attribute {
	return []*p11.Attribute{
		attr(p11.CKA_CLASS, class), attr(p11.CKA_KEY_TYPE, p11.CKK_EC), attr(p11.CKA_TOKEN, true), attr(p11.CKA_LABEL, label),
	}
}

// findNodeKey searches for the node key by its label, and returns the handle of the private key and the fingerprint of the
// public key.
func (e *engine) findNodeKey(s *session) (p11.ObjectHandle, hsm.Fingerprint, error) {
	key, err := e.findOne(s, "node key", ecKeySearchTemplate(p11.CKO_PRIVATE_KEY, withOwner(nodeLabel, e.keyOwner))...)
	if err != nil {
		return 0, hsm.Fingerprint{}, err
	}
	if err := e.checkNotExtractable(s, "node key", key, false); err != nil {
		return 0, hsm.Fingerprint{}, err
	}
	public, err := e.ecPublicOf(s, "node key", key)
	if err != nil {
		return 0, hsm.Fingerprint{}, err
	}
	fp, err := hsm.FingerprintOf(public)
	return key, fp, err
}

// ecPublicOf reads the public half of a private P-256 key. It finds that by its ID, because CloudHSM also shows other users' public keys.
func (e *engine) ecPublicOf(s *session, what string, private p11.ObjectHandle) (*ecdsa.PublicKey, error) {
	template, err := e.publicHalfTemplate(s, private, p11.CKK_EC)
	if err != nil {
		return nil, err
	}
	half, err := e.findOne(s, what+"'s public half", template...)
	if err != nil {
		return nil, err
	}
	return e.ecPublic(s, half, p256.Curve)
}

// publicHalfTemplate returns the template with which a search finds the public half of a private key.
func (e *engine) publicHalfTemplate(s *session, private p11.ObjectHandle, keyType uint) ([]*p11.Attribute, error) {
	id, err := e.ctx.GetAttributeValue(s.handle, private, []*p11.Attribute{attr(p11.CKA_ID, nil)})
	if err != nil {
		return nil, err
	}
	return []*p11.Attribute{
		attr(p11.CKA_CLASS, p11.CKO_PUBLIC_KEY), attr(p11.CKA_KEY_TYPE, keyType), attr(p11.CKA_TOKEN, true), attr(p11.CKA_ID, id[0].Value),
	}, nil
}

func (e *engine) findOrCreateNodeKey() ([][]byte, error) {
	return e.runWithRetry("finding or generating the node key", hsm.ErrMechanism, func(s *session) ([][]byte, error) {
		e.creating.Lock()
		defer e.creating.Unlock()
		key, err := e.ensureNodeKey(s)
		if err != nil {
			return nil, err
		}
		public, err := e.ecPublicOf(s, "node key", key)
		if err != nil {
			return nil, err
		}
		return e.encodeAndTrackKey(nodeLabel, public)
	})
}

// ensureNodeKey returns the private node key, and generates it if the token has none. If only the public or only the private key exists, it
// returns an error: somebody must restore the other one.
func (e *engine) ensureNodeKey(s *session) (p11.ObjectHandle, error) {
	key, err := e.cachedHandle(s, nodeLabel)
	if !isNotFound(err) {
		return key, err
	}
	label := withOwner(nodeLabel, e.keyOwner)
	halves, findErr := e.findObjects(s, attr(p11.CKA_TOKEN, true), attr(p11.CKA_KEY_TYPE, p11.CKK_EC), attr(p11.CKA_LABEL, label))
	if findErr != nil {
		return 0, findErr
	}
	if len(halves) > 0 {
		return 0, e.errorf(hsm.ErrKeyNotFound, "shows only one half of the node key %s: restore the other half; "+
			"if the key belongs to an earlier node with this name, destroy it, or choose another name", label)
	}
	if _, err := e.generateEC(s, label); err != nil {
		return 0, err
	}
	return e.cachedHandle(s, nodeLabel)
}

func (e *engine) sign(digest []byte) ([][]byte, error) {
	if err := e.checkDigest(digest, p256); err != nil {
		return nil, err
	}
	return e.runWithRetry("signing", hsm.ErrBadInput, func(s *session) ([][]byte, error) {
		key, err := e.cachedHandle(s, nodeLabel)
		if err != nil {
			return nil, err
		}
		signature, err := e.signECDSA(s, key, digest)
		return [][]byte{signature}, err
	})
}

func (e *engine) checkDigest(digest []byte, algorithm signing.Algorithm) error {
	if len(digest) != algorithm.Hash.Size() {
		return e.errorf(hsm.ErrBadInput, "signing: the digest must have %d bytes, not %d", algorithm.Hash.Size(), len(digest))
	}
	return nil
}

// signECDSA signs a precomputed digest with CKM_ECDSA, because some modules cannot hash the message themselves.
func (e *engine) signECDSA(s *session, key p11.ObjectHandle, digest []byte) ([]byte, error) {
	if err := e.makeRoomFor(key); err != nil {
		return nil, err
	}
	if err := e.ctx.SignInit(s.handle, []*p11.Mechanism{p11.NewMechanism(p11.CKM_ECDSA, nil)}, key); err != nil {
		return nil, err
	}
	raw, err := e.ctx.Sign(s.handle, digest)
	if err != nil {
		return nil, err
	}
	return signing.ECDSAToDER(raw)
}
