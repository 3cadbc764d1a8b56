package pkcs11

import (
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
	"warder/internal/signing"
)

// netscapeDB is CKA_NETSCAPE_DB (pkcs11n.h of NSS). NSS needs the public point in this attribute to unwrap an EC key.
const netscapeDB = 0xD5A0DB00

// unwrapTemplateKind says which attributes this module needs to unwrap EC keys. tryWrapping detects this at startup.
type unwrapTemplateKind int

const (
	unwrapNot unwrapTemplateKind = iota
	unwrapPlain
	unwrapWithPoint
)

// The binding has no constants for CKM_AES_KEY_WRAP_KWP of PKCS #11 3.0, and CKM_AES_KEY_WRAP_PKCS7 of 3.1.
const ckmKeyWrapKWP, ckmKeyWrapPKCS7 = 0x210B, 0x210C

// wrapFormat is the first byte of a wrapped device key. CKM_AES_KEY_WRAP_PAD means RFC 5649 in some modules, and another padding
// in others (NSS). The byte lets an HSM of another make refuse the key with a clear error.
type wrapFormat byte

const (
	wrapRFC5649 wrapFormat = 1
	wrapPadded  wrapFormat = 2 // PKCS #7 padding to 8 bytes, then RFC 3394
)

// keyWrapMethod says how this module wraps keys. tryWrapping detects this at startup.
type keyWrapMethod struct {
	mechanism uint
	form      wrapFormat
	kekSize   int // length of a KEK that is wrapped under itself
}

func (w keyWrapMethod) mechanisms() []*p11.Mechanism {
	return []*p11.Mechanism{p11.NewMechanism(w.mechanism, nil)}
}

// wrapFormatBySize infers the format from the length of a wrapped AES-256 key. RFC 5649 adds 8 bytes to the key. The padded format adds 16.
var wrapFormatBySize = map[int]wrapFormat{kekBytes + 8: wrapRFC5649, kekBytes + 16: wrapPadded}

// probeKeyWrapping finds out whether the token can keep device keys. It generates a KEK and a device key, wraps and unwraps the
// device key, and signs with it.
func (e *engine) probeKeyWrapping() error {
	s, err := e.acquireSession()
	if err != nil {
		return e.errorf(hsm.ErrUnavailable, "opening a session failed (%s): check that the HSM has free sessions", codeName(err))
	}
	// Closing the session deletes the keys of the probe.
	defer e.closeSession(s)
	err = e.probeWithNewKeys(s)
	e.info.CustodyCapable, e.probeFoundFull = err == nil, nil
	if classify(err) == classFull {
		e.probeFoundFull = e.permanentError("trying a device key", err)
		e.wasFull = true
	}
	if err != nil {
		// If the token does not work at all, the probe proves nothing.
		if err := e.checkCanary(); err != nil {
			return err
		}
		e.info.Detail = "cannot keep device keys (custody level hsm): " + errorText(err)
		if e.probeFoundFull != nil {
			e.info.Detail = "had no room for a new device key when the node started (" + errorText(err) + "): make room, and restart the node"
		}
	}
	return nil
}

// needsProbe reports whether the token was full, and no probe has succeeded since. The caller holds probing.
func (e *engine) needsProbe() bool { return e.wasFull && !e.info.CustodyCapable }

// errorText returns the shortest useful text of an error: the return code of a failed PKCS#11 call, for example.
func errorText(err error) string {
	if _, hasCode := errors.AsType[p11.Error](err); hasCode && !isTokenError(err) {
		return codeName(err)
	}
	return errorTextForParent(err)
}

func (e *engine) probeWithNewKeys(s *session) error {
	kek, err := e.generateKEK(s, []byte(rand.Text()[:16]), false) // CloudHSM refuses an ID that another node uses
	if err != nil {
		return err
	}
	stored, err := e.destroyIfOnToken(s, kek)
	if err != nil {
		return err
	}
	if stored {
		return errors.New("it stores temporary keys on the token")
	}
	return e.findWrapMechanism(s, kek, func() (wrappedKey, error) { return e.createWrappedKey(s, kek, p256) })
}

// probeWithStoredKey repeats a probe that has found the token full. It generates nothing, so it needs no more room than signing does.
// A failure changes nothing, because the stored key may be its cause.
func (e *engine) probeWithStoredKey(id []byte, key hsm.WrappedKey, algorithm signing.Algorithm) {
	e.probing.Lock()
	defer e.probing.Unlock()
	if !e.needsProbe() {
		return
	}
	public, _ := x509.ParsePKIXPublicKey(key.Public)
	if !algorithm.Fits(public) {
		return
	}
	_, _, err := e.runOnSession(func(s *session) ([][]byte, error) {
		kek, err := e.findKEK(s, id)
		if err != nil {
			return nil, err
		}
		return nil, e.findWrapMechanism(s, kek, func() (wrappedKey, error) {
			blob, err := e.parseWrappedKey(key)
			return wrappedKey{algorithm: algorithm, public: public, blob: blob}, err
		})
	})
	if err == nil {
		e.info.CustodyCapable, e.probeFoundFull = true, nil
	}
}

// findWrapMechanism tries all known mechanisms for wrapping keys, and keeps the first one that works. deviceKey returns a key that is
// wrapped with the mechanism in e.wrap.
func (e *engine) findWrapMechanism(s *session, kek p11.ObjectHandle, deviceKey func() (wrappedKey, error)) error {
	var failed error
	for _, mechanism := range []uint{ckmKeyWrapKWP, p11.CKM_AES_KEY_WRAP_PAD, ckmKeyWrapPKCS7} {
		err := e.tryWrapping(s, kek, mechanism, deviceKey)
		if err == nil {
			return nil
		}
		failed = moreSpecific(failed, err)
	}
	return failed
}

// moreSpecific chooses between the errors of two alternatives. A module usually lacks one of them, and that error explains nothing.
func moreSpecific(first, second error) error {
	rank := func(err error) int {
		_, hasCode := errors.AsType[p11.Error](err)
		switch {
		case errors.Is(err, p11.Error(p11.CKR_MECHANISM_INVALID)), errors.Is(err, p11.Error(p11.CKR_ATTRIBUTE_TYPE_INVALID)):
			return 0
		case hasCode && classify(err) != classFull:
			return 1
		}
		return 2
	}
	if first == nil || rank(second) > rank(first) {
		return second
	}
	return first
}

func (e *engine) tryWrapping(s *session, kek p11.ObjectHandle, mechanism uint, deviceKey func() (wrappedKey, error)) error {
	e.wrap = keyWrapMethod{mechanism: mechanism}
	self, err := e.ctx.WrapKey(s.handle, e.wrap.mechanisms(), kek, kek)
	if err != nil {
		return err
	}
	form, ok := wrapFormatBySize[len(self)]
	if !ok {
		return fmt.Errorf("mechanism %#x wraps an AES-256 key in an unknown format of %d bytes", mechanism, len(self))
	}
	e.wrap = keyWrapMethod{mechanism: mechanism, form: form, kekSize: len(self)}
	if form != wrapRFC5649 {
		e.info.Detail = "wraps device keys in a format of its own: the HSMs of all nodes must be of this make"
	}
	key, err := deviceKey()
	if err != nil {
		return err
	}
	forms := []unwrapTemplateKind{unwrapPlain, unwrapWithPoint}
	if key.algorithm.Curve == nil { // NSS unwraps an RSA key with either template, but an EC key only with the point
		slices.Reverse(forms)
	}
	var failed error
	for _, form := range forms {
		e.unwrap = form
		err := e.tryUnwrap(s, kek, key)
		if err == nil {
			return nil
		}
		failed = moreSpecific(failed, err)
	}
	return failed
}
