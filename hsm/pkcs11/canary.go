package pkcs11

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/subtle"
	"errors"
	"fmt"
	"maps"
	"sync"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
)

// canarySize is the length in bytes of the secret that the canary encrypts.
const canarySize = 32

// canaryBits is the size of the temporary RSA key that the health check uses while the token has no root key.
const canaryBits = 2048

// canary is a ciphertext that the token must be able to decrypt. The health check uses it, because C_GetSessionInfo succeeds on
// some tokens that no longer work.
type canary struct {
	mu              sync.Mutex // guards the fields below; held while the session is in use
	session         *session
	key             p11.ObjectHandle // 0 if the token has neither a root key nor temporary keys
	noTemporaryKeys bool
	ownRoots        keySet // root keys that this node has claimed or created, whatever their label is
	plain           []byte
	sealed          []byte
}

var errCanary = errors.New("the HSM returned the wrong plaintext for the health check's test ciphertext")

// initCanary prepares the health check's first test ciphertext. It also detects which OAEP hash the module supports: SHA-256, or else SHA-1.
func (e *engine) initCanary() error {
	e.canary.mu.Lock()
	defer e.canary.mu.Unlock()
	e.canary.ownRoots = maps.Clone(e.expected) // no request runs yet
	public, err := e.chooseCanaryKey()
	if err != nil {
		return e.startupError("finding or generating an RSA key for the health check", err)
	}
	switch s := e.canary.session; {
	case public != nil:
		err = e.detectOAEP(&e.canary, public)
	case e.isCloudKMS():
		e.info.OAEP = hsm.SHA256 // it is part of the key's algorithm, and a trial would leave a key's name behind
	default:
		err = e.withTrialKey(s, p11.CKK_RSA, func(pair keyPair) error {
			public, err := e.rsaPublic(s, pair.public)
			if err != nil {
				return err
			}
			return e.detectOAEP(&canary{session: s, key: pair.private}, public)
		})
	}
	if err != nil {
		return e.startupError(fmt.Sprintf("generating an RSA-%d key", e.config.rootKeyBits()), err)
	}
	return nil
}

func (e *engine) detectOAEP(c *canary, public *rsa.PublicKey) (err error) {
	for _, h := range []hsm.Hash{hsm.SHA256, hsm.SHA1} {
		if err = c.encrypt(e, public, h); err == nil {
			e.info.OAEP = h
			return nil
		}
	}
	return e.startupError("decrypting with RSA-OAEP (tried SHA-256 and SHA-1)", err)
}

// startupError converts a PKCS#11 error to an error of package hsm during startup, when the health check cannot run yet.
func (e *engine) startupError(what string, err error) error {
	if isTokenError(err) {
		return err
	}
	if permanent := e.permanentError(what, err); permanent != nil {
		return permanent
	}
	return e.errorf(hsm.ErrUnavailable, "%s failed (%s): %s", what, codeName(err), e.advice(err))
}

// closeCanarySession closes the session of the health check, if it has one.
func (e *engine) closeCanarySession() {
	e.canary.mu.Lock()
	defer e.canary.mu.Unlock()
	if e.canary.session != nil {
		e.closeSession(e.canary.session)
		e.canary.session = nil
	}
}

// resetCanary prepares a new test ciphertext for the health check after the engine has replaced all sessions.
func (e *engine) resetCanary() error {
	e.canary.mu.Lock()
	defer e.canary.mu.Unlock()
	public, err := e.chooseCanaryKey()
	if err == nil && public != nil {
		err = e.canary.encrypt(e, public, e.info.OAEP)
	}
	if err != nil {
		return e.errorf(hsm.ErrUnavailable, "the token does not decrypt after logging in again (%s)", codeName(err))
	}
	return nil
}

// chooseCanaryKey selects a root key, so that the health check shows that root keys work. If there is none, it generates a key
// that ends with the session. If the token has no such keys, the result is nil. The caller holds canary.mu.
func (e *engine) chooseCanaryKey() (*rsa.PublicKey, error) {
	if e.canary.session == nil {
		s, err := e.acquireSession()
		if err != nil {
			return nil, err
		}
		e.canary.session = s
	}
	s := e.canary.session
	roots, err := e.findObjects(s, rootKeySearchTemplate()...)
	if err != nil {
		return nil, err
	}
	var public *rsa.PublicKey
	if e.canary.key, public = e.chooseCanaryRoot(s, roots); public != nil {
		return public, nil
	}
	if e.canary.noTemporaryKeys {
		return nil, nil
	}
	pair, err := e.generateRSA(s, canaryBits, e.trialLabel(), p11.CKA_DECRYPT, false)
	if classify(err) == classMechanism {
		e.canary.noTemporaryKeys = true
		return nil, nil
	}
	if err == nil {
		e.canary.noTemporaryKeys, err = e.destroyIfOnToken(s, pair.private, pair.public)
	}
	if err != nil || e.canary.noTemporaryKeys {
		return nil, err
	}
	e.canary.key = pair.private
	public, err = e.rsaPublic(s, pair.public)
	return public, errors.Join(err, e.destroyObjects(s, pair.public))
}

// rootLabelPrefix begins the labels of a node's root keys.
const rootLabelPrefix = "warder-root-"

// chooseCanaryRoot returns one of this node's root keys, or else one of another node. Another application's key may refuse OAEP, and
// each use of it may be logged or billed. The caller holds canary.mu.
func (e *engine) chooseCanaryRoot(s *session, roots []p11.ObjectHandle) (chosen p11.ObjectHandle, chosenPublic *rsa.PublicKey) {
	for _, root := range roots {
		public, err := e.rsaPublic(s, root)
		if err != nil || public.N.BitLen() < hsm.SmallRSABits {
			continue
		}
		fp, _ := hsm.FingerprintOf(public) // zero after an error, and so no key's
		if _, isOwn := e.canary.ownRoots[fp.String()]; isOwn {
			return root, public
		}
		label, err := e.ctx.GetAttributeValue(s.handle, root, []*p11.Attribute{attr(p11.CKA_LABEL, nil)})
		if err == nil && bytes.HasPrefix(label[0].Value, []byte(rootLabelPrefix)) {
			chosen, chosenPublic = root, public
		}
	}
	return chosen, chosenPublic
}

// encrypt encrypts a new secret and checks that the token decrypts it. The caller holds mu.
func (c *canary) encrypt(e *engine, public *rsa.PublicKey, h hsm.Hash) error {
	plain := make([]byte, canarySize)
	rand.Read(plain)
	sealed, err := hsm.EncryptOAEP(public, h, plain)
	if err != nil {
		return err
	}
	c.plain, c.sealed = plain, sealed
	return c.decrypt(e, h)
}

// decrypt decrypts the canary and compares the result. Without a key, it asks the token for random bytes. The caller holds mu.
func (c *canary) decrypt(e *engine, h hsm.Hash) error {
	if c.key == 0 {
		_, err := e.ctx.GenerateRandom(c.session.handle, canarySize)
		return err
	}
	plain, err := e.decryptOAEP(c.session, c.key, h, c.sealed)
	if err != nil {
		return err
	}
	if subtle.ConstantTimeCompare(plain, c.plain) != 1 {
		return errCanary
	}
	return nil
}

// checkCanary checks that the token decrypts the test ciphertext.
func (e *engine) checkCanary() error {
	return e.useCanarySession("the health check", func(*session) error { return e.canary.decrypt(e, e.info.OAEP) })
}

// useCanarySession runs a check on the canary's session. If the sessions were lost, it logs in again and repeats the check.
func (e *engine) useCanarySession(what string, check func(*session) error) error {
	once := func() (generation uint64, err error) {
		e.canary.mu.Lock()
		defer e.canary.mu.Unlock()
		if e.canary.session == nil {
			return e.generation.Load(), p11.Error(p11.CKR_SESSION_CLOSED)
		}
		return e.canary.session.generation, check(e.canary.session)
	}
	generation, err := once()
	if err != nil && (classify(err) == classSession || classify(err) == classBusy) {
		if err := e.rebuildSessions(generation); err != nil {
			return err
		}
		_, err = once()
	}
	if err == nil || isTokenError(err) {
		return err
	}
	return e.errorf(hsm.ErrUnavailable, "%s failed (%s): %s", what, codeName(err), e.advice(err))
}

// refreshCanary selects the health check's key again after the engine has created or destroyed a root key. If that fails, it closes the
// canary's session, so that the next health check logs in again.
func (e *engine) refreshCanary() {
	e.mu.Lock()
	known := maps.Clone(e.expected)
	e.mu.Unlock()
	e.canary.mu.Lock()
	defer e.canary.mu.Unlock()
	e.canary.ownRoots = known
	if e.canary.session == nil {
		return
	}
	public, err := e.chooseCanaryKey()
	if err == nil && public != nil {
		err = e.canary.encrypt(e, public, e.info.OAEP)
	}
	if err != nil {
		e.closeSession(e.canary.session)
		e.canary.session = nil
	}
}
