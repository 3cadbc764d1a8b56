package pkcs11

import (
	"fmt"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
)

func rootKeySearchTemplate() []*p11.Attribute {
	return []*p11.Attribute{
		attr(p11.CKA_CLASS, p11.CKO_PRIVATE_KEY), attr(p11.CKA_KEY_TYPE, p11.CKK_RSA),
		attr(p11.CKA_TOKEN, true), attr(p11.CKA_DECRYPT, true),
	}
}

func (e *engine) createRoot(label string) ([][]byte, error) {
	out, err := e.runWithRetry("generating a root key", hsm.ErrMechanism, func(s *session) ([][]byte, error) {
		if err := e.checkExpectedKeys(s); err != nil {
			return nil, err
		}
		pair, err := e.generateRSA(s, e.config.rootKeyBits(), rootLabelWithOwner(label, e.config.Owner), p11.CKA_DECRYPT, true)
		if err != nil {
			return nil, err
		}
		public, err := e.rsaPublic(s, pair.public)
		if err != nil {
			return nil, err
		}
		return e.encodeAndTrackKey(rootName, public)
	})
	if err == nil {
		e.refreshCanary()
	}
	return out, err
}

// findRootKey searches the token for the root key with this fingerprint.
func (e *engine) findRootKey(s *session, fp hsm.Fingerprint) (p11.ObjectHandle, error) {
	keys, err := e.findObjects(s, rootKeySearchTemplate()...)
	if err != nil {
		return 0, err
	}
	var matches []p11.ObjectHandle
	var gone error
	for _, key := range keys {
		public, err := e.rsaPublic(s, key)
		if isUnreadable(err) { // another application's key; a YubiHSM's search also returns keys for ECDH
			continue
		}
		if isGone(err) {
			gone = err
			continue
		}
		if err != nil {
			return 0, err
		}
		if got, err := hsm.FingerprintOf(public); err == nil && got == fp {
			matches = append(matches, key)
		}
	}
	if len(matches) == 0 && gone != nil {
		return 0, gone // the handle may also have ended with the login, so search again
	}
	switch len(matches) {
	case 0:
		return 0, e.errorf(hsm.ErrKeyNotFound, "has no root key %s: check that this is the token on which the key was generated", fp)
	case 1:
		return matches[0], e.checkNotExtractable(s, "root key "+fp.String(), matches[0], false)
	}
	return 0, e.errorf(hsm.ErrMechanism, "has %d objects for root key %s: remove the others with the vendor's tool", len(matches), fp)
}

// checkNotExtractable returns an error if the key is readable or exportable. If extractable is true, it allows an exportable key.
// It does not destroy a refused key, because another tool created that key.
func (e *engine) checkNotExtractable(s *session, what string, key p11.ObjectHandle, extractable bool) error {
	values, err := e.ctx.GetAttributeValue(s.handle, key, []*p11.Attribute{attr(p11.CKA_SENSITIVE, nil), attr(p11.CKA_EXTRACTABLE, nil)})
	if err != nil {
		return err
	}
	if !isTrue(values[0].Value) || isTrue(values[1].Value) && !extractable {
		return e.errorf(hsm.ErrMechanism, "the %s is not protected: its value can be read or exported from the token. Let Warder generate the key, if necessary on a new token", what)
	}
	return nil
}

func (e *engine) findRoot(fp hsm.Fingerprint) ([][]byte, error) {
	return e.runWithRetry("finding a root key", hsm.ErrMechanism, func(s *session) ([][]byte, error) {
		key, err := e.cachedHandle(s, fp.String())
		if err != nil {
			return nil, err
		}
		public, err := e.rsaPublic(s, key)
		if err != nil {
			return nil, err
		}
		return e.encodePublicKey(rootName, public)
	})
}

func (e *engine) destroyRoot(fp hsm.Fingerprint) ([][]byte, error) {
	e.forgetKey(fp.String())
	_, err := e.runWithRetry("destroying a root key", hsm.ErrMechanism, func(s *session) ([][]byte, error) {
		key, err := e.findRootKey(s, fp)
		if err != nil {
			return nil, err
		}
		template, err := e.publicHalfTemplate(s, key, p11.CKK_RSA)
		if err != nil {
			return nil, err
		}
		publics, err := e.findObjects(s, template...)
		if err != nil {
			return nil, err
		}
		return nil, e.destroyKey(s, key, publics...)
	})
	if err == nil {
		e.refreshCanary()
	}
	return nil, err
}

func (e *engine) decrypt(fp hsm.Fingerprint, ciphertext []byte) ([][]byte, error) {
	// The Go binding leaks a buffer when a decryption fails. This check limits the buffer to 384 bytes.
	if len(ciphertext) > hsm.RSABits/8 {
		return nil, e.errorf(hsm.ErrBadInput, "decrypting: the ciphertext must have at most %d bytes, not %d", hsm.RSABits/8, len(ciphertext))
	}
	return e.runWithRetry("decrypting", hsm.ErrBadInput, func(s *session) ([][]byte, error) {
		key, err := e.cachedHandle(s, fp.String())
		if err != nil {
			return nil, err
		}
		plain, err := e.decryptOAEP(s, key, e.info.OAEP, ciphertext)
		return [][]byte{plain}, err
	})
}

func (e *engine) decryptOAEP(s *session, key p11.ObjectHandle, h hsm.Hash, ciphertext []byte) ([]byte, error) {
	if err := e.makeRoomFor(key); err != nil {
		return nil, err
	}
	if err := e.ctx.DecryptInit(s.handle, []*p11.Mechanism{oaepMechanism(h)}, key); err != nil {
		return nil, fmt.Errorf("C_DecryptInit: %w", err)
	}
	plain, err := e.ctx.Decrypt(s.handle, ciphertext)
	if err != nil {
		e.markTPMForReload()
		return nil, fmt.Errorf("C_Decrypt: %w", err)
	}
	return plain, nil
}

func oaepMechanism(h hsm.Hash) *p11.Mechanism {
	parameters := p11.NewOAEPParams(p11.CKM_SHA_1, p11.CKG_MGF1_SHA1, p11.CKZ_DATA_SPECIFIED, nil)
	if h == hsm.SHA256 {
		parameters = p11.NewOAEPParams(p11.CKM_SHA256, p11.CKG_MGF1_SHA256, p11.CKZ_DATA_SPECIFIED, nil)
	}
	return p11.NewMechanism(p11.CKM_RSA_PKCS_OAEP, parameters)
}

func transportKeySearchTemplate(owner string) []*p11.Attribute {
	return []*p11.Attribute{
		attr(p11.CKA_CLASS, p11.CKO_PRIVATE_KEY), attr(p11.CKA_KEY_TYPE, p11.CKK_RSA),
		attr(p11.CKA_TOKEN, true), attr(p11.CKA_LABEL, withOwner(transportLabel, owner)),
	}
}

// transportKeyHandle returns the handle of this node's transport key. It generates the key if necessary.
func (e *engine) transportKeyHandle(s *session) (p11.ObjectHandle, error) {
	e.creating.Lock()
	defer e.creating.Unlock()
	key, err := e.cachedHandle(s, transportLabel)
	if !isNotFound(err) {
		return key, err
	}
	pair, err := e.generateRSA(s, hsm.RSABits, withOwner(transportLabel, e.keyOwner), p11.CKA_UNWRAP, true)
	return pair.private, err
}

// findTransportKey searches for the transport key by its label, and returns its handle and fingerprint.
func (e *engine) findTransportKey(s *session) (p11.ObjectHandle, hsm.Fingerprint, error) {
	key, err := e.findOne(s, "transport key", transportKeySearchTemplate(e.keyOwner)...)
	if err != nil {
		return 0, hsm.Fingerprint{}, err
	}
	if err := e.checkNotExtractable(s, "transport key", key, false); err != nil {
		return 0, hsm.Fingerprint{}, err
	}
	public, err := e.rsaPublic(s, key)
	if err != nil {
		return 0, hsm.Fingerprint{}, err
	}
	fp, err := hsm.FingerprintOf(public)
	return key, fp, err
}

func (e *engine) findOrCreateTransportKey() ([][]byte, error) {
	return e.runWithRetry("finding or generating the transport key", hsm.ErrMechanism, func(s *session) ([][]byte, error) {
		key, err := e.transportKeyHandle(s)
		if err != nil {
			return nil, err
		}
		public, err := e.rsaPublic(s, key)
		if err != nil {
			return nil, err
		}
		return e.encodeAndTrackKey(transportLabel, public)
	})
}
