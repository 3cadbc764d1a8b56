package pkcs11

import (
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"slices"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
	"warder/internal/signing"
)

const (
	kekBytes = 32 // AES-256
	// maxBlob and maxPublic are the largest sizes of a device key in bytes. A wrapped RSA-4096 key in PKCS #8 has about 2,400 bytes, and
	// its public key 550.
	maxBlob   = 4096
	maxPublic = 1024
)

// kekTemplate returns the attributes of a KEK. It is extractable, so that it can be wrapped for another member's HSM.
func kekTemplate(id []byte, token bool) []*p11.Attribute {
	return []*p11.Attribute{
		attr(p11.CKA_CLASS, p11.CKO_SECRET_KEY), attr(p11.CKA_KEY_TYPE, p11.CKK_AES), attr(p11.CKA_TOKEN, token),
		attr(p11.CKA_PRIVATE, true), attr(p11.CKA_LABEL, kekLabel), attr(p11.CKA_ID, id),
		attr(p11.CKA_SENSITIVE, true), attr(p11.CKA_EXTRACTABLE, true),
		attr(p11.CKA_WRAP, true), attr(p11.CKA_UNWRAP, true), attr(p11.CKA_ENCRYPT, false), attr(p11.CKA_DECRYPT, false),
	}
}

func kekSearchTemplate(id []byte) []*p11.Attribute {
	return []*p11.Attribute{
		attr(p11.CKA_CLASS, p11.CKO_SECRET_KEY), attr(p11.CKA_KEY_TYPE, p11.CKK_AES), attr(p11.CKA_TOKEN, true), attr(p11.CKA_ID, id),
	}
}

func (e *engine) generateKEK(s *session, id []byte, token bool) (p11.ObjectHandle, error) {
	template := append(kekTemplate(id, token), attr(p11.CKA_VALUE_LEN, kekBytes))
	defer e.lockObjects(token)()
	kek, err := e.ctx.GenerateKey(s.handle, []*p11.Mechanism{p11.NewMechanism(p11.CKM_AES_KEY_GEN, nil)}, template)
	if err != nil {
		return 0, err
	}
	return kek, e.checkProtection(s, "KEK", kek, true)
}

// requireKeyWrapping returns an error unless the token can keep device keys. It repeats a probe that has found the token full.
func (e *engine) requireKeyWrapping() error {
	e.probing.Lock()
	defer e.probing.Unlock()
	if e.needsProbe() {
		if err := e.probeKeyWrapping(); err != nil {
			return err
		}
		if e.probeFoundFull != nil {
			return e.probeFoundFull
		}
	}
	if !e.info.CustodyCapable {
		return e.errorf(hsm.ErrMechanism, "%s: use custody level sealed, or another module", e.info.Detail)
	}
	return nil
}

func (e *engine) findKEK(s *session, id []byte) (p11.ObjectHandle, error) {
	return e.cachedHandle(s, kekName(id))
}

func (e *engine) hasKEK(id []byte) ([][]byte, error) {
	return e.runWithRetry("finding a KEK", hsm.ErrMechanism, func(s *session) ([][]byte, error) {
		_, err := e.findKEK(s, id)
		switch {
		case isNotFound(err):
			return [][]byte{{0}}, nil
		case err != nil:
			return nil, err
		}
		return [][]byte{{1}}, nil
	})
}

func (e *engine) createKEK(id []byte) ([][]byte, error) {
	if err := e.requireKeyWrapping(); err != nil {
		return nil, err
	}
	return e.runWithRetry("generating a KEK", hsm.ErrMechanism, func(s *session) ([][]byte, error) {
		e.creating.Lock()
		defer e.creating.Unlock()
		_, err := e.findKEK(s, id)
		if err == nil {
			return nil, e.errorf(hsm.ErrBadInput, "already has the KEK %s", hsm.KEKID(id))
		}
		if !isNotFound(err) {
			return nil, err
		}
		_, err = e.generateKEK(s, id, true)
		return nil, e.checkAgainstExpected(kekName(id), hsm.Fingerprint{}, err)
	})
}

func (e *engine) exportKEK(id, spki []byte) ([][]byte, error) {
	if err := e.requireKeyWrapping(); err != nil {
		return nil, err
	}
	parsed, err := x509.ParsePKIXPublicKey(spki)
	to, ok := parsed.(*rsa.PublicKey)
	if err != nil || !ok || to.N.BitLen() < hsm.RSABits {
		return nil, e.errorf(hsm.ErrBadInput, "exporting a KEK: the transport key must be an RSA key with at least %d bits", hsm.RSABits)
	}
	return e.runWithRetry("exporting a KEK", hsm.ErrMechanism, func(s *session) ([][]byte, error) {
		kek, err := e.findKEK(s, id)
		if err != nil {
			return nil, err
		}
		var exponent [4]byte
		binary.BigEndian.PutUint32(exponent[:], uint32(to.E)) //nolint:gosec // x509 bounds it
		foreign, err := e.ctx.CreateObject(s.handle, []*p11.Attribute{
			attr(p11.CKA_CLASS, p11.CKO_PUBLIC_KEY), attr(p11.CKA_KEY_TYPE, p11.CKK_RSA), attr(p11.CKA_TOKEN, false),
			attr(p11.CKA_WRAP, true), attr(p11.CKA_ENCRYPT, true),
			attr(p11.CKA_MODULUS, to.N.Bytes()), attr(p11.CKA_PUBLIC_EXPONENT, exponent[1:]),
		})
		if err != nil {
			return nil, err
		}
		wrapped, err := e.ctx.WrapKey(s.handle, []*p11.Mechanism{oaepMechanism(hsm.KEKTransportHash)}, foreign, kek)
		if err := errors.Join(err, e.destroyObjects(s, foreign)); err != nil {
			return nil, err
		}
		return [][]byte{hsm.EncodeWrappedKEK(wrapped)}, nil
	})
}

func (e *engine) importKEK(id, wrapped []byte) ([][]byte, error) {
	if err := e.requireKeyWrapping(); err != nil {
		return nil, err
	}
	ciphertext, err := hsm.DecodeWrappedKEK(wrapped)
	if err != nil || len(ciphertext) != hsm.RSABits/8 {
		return nil, e.errorf(hsm.ErrBadInput, "importing a KEK: the input is not an exported KEK")
	}
	return e.runWithRetry("importing a KEK", hsm.ErrBadInput, func(s *session) ([][]byte, error) {
		if _, err := e.findKEK(s, id); !isNotFound(err) {
			return nil, err
		}
		transport, err := e.cachedHandle(s, transportLabel) // must exist: a new transport key could not decrypt the KEK
		if err != nil {
			return nil, err
		}
		e.creating.Lock()
		defer e.creating.Unlock()
		// Search again, now that no other caller can import the KEK: two objects with the same id would be unusable.
		if _, err := e.findKEK(s, id); !isNotFound(err) {
			return nil, err
		}
		return nil, e.checkAgainstExpected(kekName(id), hsm.Fingerprint{}, e.storeKEK(s, id, transport, ciphertext))
	})
}

// storeKEK imports a KEK into the token. It removes the key again if its attributes or its length are wrong.
func (e *engine) storeKEK(s *session, id []byte, transport p11.ObjectHandle, ciphertext []byte) error {
	defer e.lockObjects(true)()
	kek, err := e.ctx.UnwrapKey(s.handle, []*p11.Mechanism{oaepMechanism(hsm.KEKTransportHash)}, transport, ciphertext, kekTemplate(id, true))
	if err != nil {
		return err
	}
	if err := e.checkProtection(s, "KEK", kek, true); err != nil {
		return err
	}
	return e.checkAES256(s, kek)
}

// checkAES256 checks the length of an imported KEK, and destroys the key if it is wrong. SoftHSM does not set CKA_VALUE_LEN when
// it unwraps a key. So the KEK is wrapped under itself, and the result's length is compared.
func (e *engine) checkAES256(s *session, kek p11.ObjectHandle) error {
	wrapped, err := e.ctx.WrapKey(s.handle, e.wrap.mechanisms(), kek, kek)
	if err == nil && len(wrapped) == e.wrap.kekSize {
		return nil
	}
	if err == nil {
		err = e.errorf(hsm.ErrBadInput, "importing a KEK: the unwrapped key is not an AES-256 key")
	}
	return errors.Join(err, e.destroyObjects(s, kek))
}

// newWrapped returns a new device key. If pkcs8 is nil, it generates the key.
func (e *engine) newWrapped(id []byte, name hsm.SigningAlgorithm, pkcs8 []byte) ([][]byte, error) {
	algorithm, err := e.wrappable(name)
	if unsupported := e.requireKeyWrapping(); unsupported != nil {
		return nil, unsupported
	}
	if err != nil {
		return nil, err
	}
	what, create := "generating a device key", e.createWrappedKey
	if pkcs8 != nil {
		private, err := algorithm.ParsePrivateKey(pkcs8)
		if err != nil {
			return nil, e.errorf(hsm.ErrBadInput, "importing a device key: %v", err)
		}
		what, create = "importing a device key", func(s *session, kek p11.ObjectHandle, algorithm signing.Algorithm) (wrappedKey, error) {
			return e.wrapForeignKey(s, kek, algorithm, private)
		}
	}
	return e.runWithRetry(what, hsm.ErrMechanism, func(s *session) ([][]byte, error) {
		kek, err := e.findKEK(s, id)
		if err != nil {
			return nil, err
		}
		key, err := create(s, kek, algorithm)
		if err == nil && (pkcs8 != nil || name != hsm.ECDSAP256SHA256) { // probeKeyWrapping has not tried such a key
			err = e.tryUnwrap(s, kek, key)
		}
		if err != nil {
			return nil, err
		}
		out, err := e.encodePublicKey("device key", key.public)
		return append(out, append([]byte{byte(e.wrap.form)}, key.blob...)), err
	})
}

func (e *engine) signWrapped(id []byte, key hsm.WrappedKey, digest []byte) ([][]byte, error) {
	algorithm, err := e.wrappable(key.Algorithm)
	if err == nil {
		e.probeWithStoredKey(id, key, algorithm)
	}
	if unsupported := e.requireKeyWrapping(); unsupported != nil {
		return nil, unsupported
	}
	if err != nil {
		return nil, err
	}
	if err := e.checkDigest(digest, algorithm); err != nil {
		return nil, err
	}
	if algorithm, err = algorithm.WithSalt(key.SaltLength); err != nil {
		return nil, e.errorf(hsm.ErrBadInput, "signing: %s", err.Error())
	}
	blob, err := e.parseWrappedKey(key)
	if err != nil {
		return nil, err
	}
	cacheKey := deviceCacheKey(id, key)
	return e.runWithRetry("signing with a device key", hsm.ErrBadInput, func(s *session) ([][]byte, error) {
		kek, err := e.findKEK(s, id)
		if err != nil {
			return nil, err
		}
		signature, err := e.signWithDeviceKey(s, kek, cacheKey, key.Public, wrappedKey{algorithm: algorithm, blob: blob}, digest)
		return [][]byte{signature}, err
	})
}

// parseWrappedKey checks the sizes and the format of a device key, and returns the wrapped private key.
func (e *engine) parseWrappedKey(key hsm.WrappedKey) ([]byte, error) {
	// The result of RFC 5649 and RFC 3394 has a multiple of 8 bytes, and at least 16.
	if n := len(key.Blob) - 1; n > maxBlob || n < 16 || n%8 != 0 || len(key.Public) > maxPublic {
		return nil, e.errorf(hsm.ErrBadInput, "signing: the record does not contain a wrapped key: restore it from a backup")
	}
	switch wrapFormat(key.Blob[0]) {
	case e.wrap.form:
		return key.Blob[1:], nil
	case wrapRFC5649, wrapPadded:
		return nil, e.errorf(hsm.ErrMechanism, "signing: an HSM of another make wrapped the device key in a format that this HSM cannot unwrap: use HSMs of one make, or custody level sealed")
	}
	return nil, e.errorf(hsm.ErrBadInput, "signing: the wrapped key has an unknown format: restore the record from a backup")
}

// signWithDeviceKey signs with a device key. It unwraps the key unless the session has it in its cache. cacheKey identifies it there.
func (e *engine) signWithDeviceKey(s *session, kek p11.ObjectHandle, cacheKey [sha256.Size]byte, spki []byte, key wrappedKey, digest []byte) ([]byte, error) {
	if handle, ok := s.cachedDeviceKey(cacheKey); ok {
		return e.signDigest(s, handle, key.algorithm, digest)
	}
	if key.public, _ = x509.ParsePKIXPublicKey(spki); !key.algorithm.Fits(key.public) {
		return nil, e.errorf(hsm.ErrBadInput, "signing: the device's public key is not one of %s: restore the record from a backup", key.algorithm.Name)
	}
	handle, err := e.unwrapKey(s, kek, key)
	if err != nil {
		return nil, err
	}
	signature, err := e.signAndVerify(s, handle, key, digest)
	if err != nil {
		return nil, errors.Join(err, e.destroyObjects(s, handle))
	}
	if evicted, full := s.cacheDeviceKey(cacheKey, handle); full {
		return signature, e.destroyObjects(s, evicted)
	}
	return signature, nil
}

// deviceCacheKey returns the cache key of a device key. It covers the KEK and every field of the key.
func deviceCacheKey(id []byte, key hsm.WrappedKey) [sha256.Size]byte {
	public, blob := sha256.Sum256(key.Public), sha256.Sum256(key.Blob)
	return sha256.Sum256(slices.Concat(id, public[:], blob[:], []byte(key.Algorithm)))
}
