package pkcs11

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"math/big"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
)

// publicExponent is the exponent of all RSA keys that Warder generates.
const publicExponent = 65537

// findLimit is the largest number of objects that one search returns.
const findLimit = 1024

func attr(kind uint, value any) *p11.Attribute { return p11.NewAttribute(kind, value) }

// findObjects returns the handles of all objects that match the template, but at most findLimit.
func (e *engine) findObjects(s *session, template ...*p11.Attribute) ([]p11.ObjectHandle, error) {
	e.objects.RLock()
	defer e.objects.RUnlock()
	if err := e.ctx.FindObjectsInit(s.handle, template); err != nil {
		return nil, err
	}
	var found []p11.ObjectHandle
	for len(found) < findLimit {
		some, _, err := e.ctx.FindObjects(s.handle, 64)
		if err != nil {
			return nil, errors.Join(err, e.ctx.FindObjectsFinal(s.handle))
		}
		if len(some) == 0 {
			break
		}
		found = append(found, some...)
	}
	return found, e.ctx.FindObjectsFinal(s.handle)
}

// findOne returns the only object that matches the template. It returns [hsm.ErrKeyNotFound] if there is none, and another error
// if there are several: choosing one could use the wrong key.
func (e *engine) findOne(s *session, what string, template ...*p11.Attribute) (p11.ObjectHandle, error) {
	found, err := e.findObjects(s, template...)
	if err != nil {
		return 0, err
	}
	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		return 0, e.errorf(hsm.ErrKeyNotFound, "has no %s", what)
	}
	return 0, e.errorf(hsm.ErrMechanism, "has %d objects for its %s, but only one can be right: remove the others with the vendor's tool", len(found), what)
}

// cachedHandle returns the handle of the key with this name (see kekName). The handle stays cached until the sessions are rebuilt.
func (e *engine) cachedHandle(s *session, name string) (p11.ObjectHandle, error) {
	e.mu.Lock()
	handle, ok := e.handles[name]
	e.mu.Unlock()
	if ok {
		return handle, nil
	}
	handle, fp, err := e.findByName(s, name)
	if err == nil && e.isUnclaimedRoot(name) {
		return handle, nil // not cached, because another node may destroy it
	}
	if err = e.checkAgainstExpected(name, fp, err); isNotFound(err) {
		// Unless the token still has all expected keys, "not found" could mean that the token is gone.
		if missing := e.checkExpectedKeys(s); missing != nil {
			err = missing
		}
	}
	if err != nil {
		return 0, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if s.generation == e.generation.Load() && !e.destroyed[name] {
		e.handles[name] = handle
	}
	return handle, nil
}

// forgetKey removes a key from the cache and from the expected keys, because it is about to be destroyed.
func (e *engine) forgetKey(name string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.destroyed[name] = true
	delete(e.handles, name)
	delete(e.expected, name)
}

// lockObjects locks e.objects while a key on the token is stored or destroyed. The caller must call unlock. Keys that exist only
// in a session need no lock.
func (e *engine) lockObjects(onToken bool) (unlock func()) {
	if !onToken {
		return func() {}
	}
	e.objects.Lock()
	return e.objects.Unlock
}

// checkProtection checks the attributes of a new key, because some modules ignore the template. If the key lacks the requested
// protection, it destroys the key and returns an error.
func (e *engine) checkProtection(s *session, what string, key p11.ObjectHandle, extractable bool) error {
	values, err := e.ctx.GetAttributeValue(s.handle, key, []*p11.Attribute{attr(p11.CKA_SENSITIVE, nil), attr(p11.CKA_EXTRACTABLE, nil)})
	if err != nil {
		return errors.Join(err, e.destroyObjects(s, key))
	}
	sensitive, canLeave := isTrue(values[0].Value), isTrue(values[1].Value)
	if sensitive && canLeave == extractable {
		return nil
	}
	if !sensitive && e.isOldOpenSC() {
		return errors.Join(e.errorf(hsm.ErrMechanism, "OpenSC before 0.24 reports new keys as not sensitive, so Warder cannot check the "+
			"protection of a %s: install OpenSC 0.24 or later", what), e.destroyObjects(s, key))
	}
	refusal := e.errorf(hsm.ErrMechanism, "the module ignored the requested protection: it created a %s with sensitive=%t extractable=%t. The key was removed; use a module that applies the template of a new key", what, sensitive, canLeave)
	if err := e.destroyObjects(s, key); err != nil {
		return e.errorf(hsm.ErrMechanism, "the module ignored the requested protection: it created a %s with sensitive=%t extractable=%t. Removing the key failed (%s): remove it with the vendor's tool", what, sensitive, canLeave, codeName(err))
	}
	return refusal
}

func isTrue(value []byte) bool { return len(value) > 0 && value[0] != 0 }

func (e *engine) destroyObjects(s *session, objects ...p11.ObjectHandle) error {
	e.markTPMForReload()
	var errs []error
	for _, o := range objects {
		errs = append(errs, e.ctx.DestroyObject(s.handle, o))
	}
	return errors.Join(errs...)
}

// rsaPublic returns the public key of an RSA key pair. key can be either object of the pair. If the module does not return the
// exponent, rsaPublic assumes publicExponent.
func (e *engine) rsaPublic(s *session, key p11.ObjectHandle) (*rsa.PublicKey, error) {
	values, err := e.ctx.GetAttributeValue(s.handle, key, []*p11.Attribute{attr(p11.CKA_MODULUS, nil)})
	if err != nil {
		return nil, err
	}
	public := &rsa.PublicKey{N: new(big.Int).SetBytes(values[0].Value), E: publicExponent}
	values, err = e.ctx.GetAttributeValue(s.handle, key, []*p11.Attribute{attr(p11.CKA_PUBLIC_EXPONENT, nil)})
	if exponent := new(big.Int); err == nil && exponent.SetBytes(values[0].Value).IsInt64() && exponent.Sign() > 0 {
		public.E = int(exponent.Int64())
	}
	return public, nil
}

// ecPublic returns the public key from CKA_EC_POINT.
func (e *engine) ecPublic(s *session, key p11.ObjectHandle, curve elliptic.Curve) (*ecdsa.PublicKey, error) {
	values, err := e.ctx.GetAttributeValue(s.handle, key, []*p11.Attribute{attr(p11.CKA_EC_POINT, nil)})
	if err != nil {
		return nil, err
	}
	public, err := parseECPoint(curve, values[0].Value)
	if err != nil {
		return nil, e.errorf(hsm.ErrMechanism, "returned an EC key that is not on the curve %s: use another module", curve.Params().Name)
	}
	return public, nil
}

// parseECPoint parses CKA_EC_POINT. The standard wraps the point in a DER OCTET STRING; some modules return the bare point.
// Both begin with the byte 4, so only the length tells them apart.
func parseECPoint(curve elliptic.Curve, point []byte) (*ecdsa.PublicKey, error) {
	coordinateSize := (curve.Params().BitSize + 7) / 8
	if len(point) == 1+2*coordinateSize {
		return ecdsa.ParseUncompressedPublicKey(curve, point)
	}
	var inner []byte
	if _, err := asn1.Unmarshal(point, &inner); err != nil {
		return nil, err
	}
	return ecdsa.ParseUncompressedPublicKey(curve, inner)
}

// encodePublicKey returns the DER-encoded public key. Callers use encodeAndTrackKey for keys that stay on the token.
func (e *engine) encodePublicKey(what string, public crypto.PublicKey) ([][]byte, error) {
	der, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		return nil, e.errorf(hsm.ErrMechanism, "%s: %v", what, err)
	}
	return [][]byte{der}, nil
}

// encodeAndTrackKey returns the DER-encoded public key and adds the key to e.expected. For a root key, pass rootName as name.
func (e *engine) encodeAndTrackKey(name string, public crypto.PublicKey) ([][]byte, error) {
	out, err := e.encodePublicKey(name, public)
	if err != nil {
		return nil, err
	}
	fp := hsm.Fingerprint(sha256.Sum256(out[0]))
	if name == rootName {
		name = fp.String()
	}
	return out, e.checkAgainstExpected(name, fp, nil)
}

// rootName is a placeholder for a root key's name. The real name is the key's fingerprint, which is known only later.
const rootName = "root key"
